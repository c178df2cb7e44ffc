// A redirect makes the client repeat its call. That is safe only if the handler has written nothing, so its writes are counted.
import { AsyncLocalStorage } from "node:async_hooks";
import type { RaftError } from "../../errors.ts";

/** The writes of one request that are pending, or may have been applied. */
export interface HandlerWrites {
  count: number;
}

/** Null until the promise API is first used, so that other programs pay nothing. */
let storage: AsyncLocalStorage<HandlerWrites> | null = null;
/** Shared by the handlers that started before that. */
const earlier: HandlerWrites = { count: 0 };

export function currentWrites(): HandlerWrites {
  return storage?.getStore() ?? earlier;
}

export function startCounting(): HandlerWrites {
  storage ??= new AsyncLocalStorage();
  return currentWrites();
}

/** Discounts a write that the state machine has rejected. Returns whether the current handler has made another. */
export function discountWrite(): boolean {
  const writes = storage?.getStore();
  return writes !== undefined && --writes.count > 0;
}

/** Gives each run of the handler its own count. */
export function countingWrites<Args extends unknown[]>(
  handler: (...args: Args) => void,
): (...args: Args) => void {
  return storage === null ? handler : (runCounting<Args>).bind(null, handler);
}

function runCounting<Args extends unknown[]>(
  handler: (...args: Args) => void,
  ...args: Args
): void {
  return storage?.run({ count: 0 }, handler, ...args);
}

/** The origin of each error with which `write` or `readBarrier` has rejected. */
export const PROMISE_FAILURES: WeakMap<
  object,
  { readonly error: RaftError; readonly groupId: number; readonly writes: HandlerWrites }
> = new WeakMap();
