import { AsyncResource } from "node:async_hooks";
import { failRequest } from "../incoming/async-handler.ts";
import { isPromise } from "../util/is-promise.ts";
import type { Handler, IncomingRequest } from "../api.ts";
import type { Interceptor } from "./interceptor.ts";

/** Runs `handler` inside the `wrapHandler` hooks of `wrappers`, from `index` on. Never throws. */
export function handleWrapped(
  wrappers: readonly Interceptor[],
  index: number,
  request: IncomingRequest,
  handler: Handler,
  body: Buffer,
  start: number,
  end: number,
): void {
  const wrapper = wrappers[index];
  if (wrapper === undefined) {
    request.scope = new AsyncResource("DT_RPC_REQUEST");
    request.handleBy(handler, body, start, end);
    return;
  }
  let mayRun = true;
  const next = (): void => {
    if (mayRun && !request.isAnswered) {
      mayRun = false;
      handleWrapped(wrappers, index + 1, request, handler, body, start, end);
    }
  };
  try {
    const result: unknown = wrapper.wrapHandler?.(request, next);
    if (isPromise(result)) {
      result.then(undefined, (error: unknown) => failRequest(request, error));
    }
    if (mayRun && !request.isAnswered) {
      throw new Error("wrapHandler must call next, or respond, before it returns");
    }
  } catch (error) {
    failRequest(request, error);
  }
  mayRun = false;
}
