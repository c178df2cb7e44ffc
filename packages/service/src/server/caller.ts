// Hot path: per call. Bench: apps/bench service.
import { IDENTITIES, identitySet } from "@dt/cluster/internal";
import { type IncomingRequest, ServiceError, Status } from "@dt/rpc";
import { CALLER_MARK, MAX_CALLER_LENGTH } from "../definition/description.ts";
import { checker, INPUT, Rejection } from "../errors.ts";

const MARK = CALLER_MARK.codePointAt(0);

/** Decides who may name the caller of a method. */
export interface GatewayOptions {
  /**
   * The logins, as `kind:name`, that may pass the option `caller`, as `fetchHandler` does. Methods trust what they pass. Default:
   * none, or every client if `serve` has no logins.
   *
   * `serviceKind` takes `{ gateways }` as its third argument, and has none by default.
   */
  readonly gateways?: readonly string[] | undefined;
}

/** The login of a request's connection as `kind:name`. */
export function callerOf({ connection }: Pick<IncomingRequest, "connection">): string {
  const { kind, name } = connection.peer.identity;
  return `${kind}:${name}`;
}

/** Reads the caller that a gateway has put before an input. */
export class Gateways {
  readonly #logins: ReadonlySet<string>;

  /** Throws DT_RPC_OPTIONS. */
  constructor(gateways: readonly string[]) {
    checker.check({ gateways }, { gateways: IDENTITIES });
    this.#logins = identitySet(gateways);
  }

  /** Where the input in body[start, end) begins. */
  inputStart(body: Buffer, start: number, end: number): number {
    return start < end && body[start] === MARK
      ? start + body.subarray(start, end).indexOf("\n") + 1
      : start;
  }

  /** The caller in body[start, inputStart), or the login if that is empty. Throws DT_RPC_DENIED or DT_SERVICE_INPUT. */
  callerOf(request: IncomingRequest, body: Buffer, start: number, inputStart: number): string {
    const login = callerOf(request);
    if (start === inputStart) {
      return login;
    }
    if (!this.#logins.has(login)) {
      const message = `${login} is not permitted to name a caller; add it to the server's option gateways`;
      throw new ServiceError(Status.denied, "DT_RPC_DENIED", message);
    }
    const caller = parse(body.toString("utf8", start + 1, inputStart));
    if (typeof caller !== "string" || caller === "" || caller.length > MAX_CALLER_LENGTH) {
      throw new Rejection(INPUT, `the caller must have 1 to ${MAX_CALLER_LENGTH} characters`);
    }
    return caller;
  }
}

function parse(json: string): unknown {
  try {
    return JSON.parse(json);
  } catch (cause) {
    throw new Rejection(INPUT, "the caller is not JSON", { cause });
  }
}
