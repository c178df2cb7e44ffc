// Hot path: per request of a typed service. Bench: bench/echo.bench.ts. No closures or promises, unless methods share a command.
import { ignore } from "@dt/codec/internal";
import type { Handler, IncomingRequest } from "../api.ts";
import { isPromise } from "../util/is-promise.ts";
import { FIRST_METHOD_COMMAND, METHOD_BITS } from "../wire/method-id.ts";
import { Status } from "../wire/status.ts";

export interface MethodHandler {
  readonly id: number;
  readonly name: string;
  readonly handler: Handler;
}

/** The methods whose names give one command; almost always one. The method id of a request selects among them. */
export class MethodHandlers {
  readonly methods: MethodHandler[] = [];

  /** A request without an id, which is 0, selects a method only if that is the only one. */
  find(id: number): MethodHandler | null {
    const { methods } = this;
    for (const method of methods) {
      if (method.id === id || (id === 0 && methods.length === 1)) {
        return method;
      }
    }
    return null;
  }

  withoutHandlers(): MethodHandlers {
    const names = new MethodHandlers();
    names.methods.push(...this.methods.map((method) => ({ ...method, handler: ignore })));
    return names;
  }

  readonly handle: Handler = (request, body, start, end) => {
    const method = this.find(request.methodId);
    if (method === null) {
      const message =
        request.methodId === 0
          ? `several methods have command ${request.command}, and this client does not say which it calls`
          : `no such method with command ${request.command}`;
      return request.fail(Status.notSupported, "DT_RPC_UNKNOWN_COMMAND", message);
    }
    return this.methods.length === 1
      ? method.handler(request, body, start, end)
      : handleShared(method, request, body, start, end);
  };
}

/**
 * `authorize` sees only commands, so the permission for one method would cover the others with its command. It must
 * therefore also allow a second command, which a list of permitted methods does not have.
 */
function handleShared(
  { id, name, handler }: MethodHandler,
  request: IncomingRequest,
  body: Buffer,
  start: number,
  end: number,
): void {
  const second = FIRST_METHOD_COMMAND + (id & METHOD_BITS);
  const proceed = (isAllowed: boolean, bytes: Buffer, from: number, to: number): void => {
    if (isAllowed) {
      request.handleBy(handler, bytes, from, to);
    } else {
      const message = `${name} shares its command with another method, so authorize must also allow command ${second}`;
      request.fail(Status.denied, "DT_RPC_DENIED", message);
    }
  };
  const decision = request.connection.allowsLater(second, request.groupId);
  if (isPromise(decision)) {
    // The body is valid only until this handler returns.
    const copy = Buffer.from(body.subarray(start, end));
    decision.then(
      (isAllowed) => proceed(isAllowed, copy, 0, copy.length),
      (error: unknown) => request.reject(error),
    );
  } else {
    proceed(decision, body, start, end);
  }
}
