// A redirect makes the client repeat its call. That is safe only if the handler has written nothing, so its writes are counted.
import { AsyncLocalStorage } from "node:async_hooks";
import type { RaftError } from "../../errors.ts";

interface Request {
  readonly isAnswered: boolean;
}

/** The writes of one request that are pending, or may have been applied. */
export interface HandlerWrites {
  count: number;
  /** Null outside a handler. */
  readonly request: Request | null;
  /** The value of `sharedWrites` when the handler started. */
  readonly sharedBefore: number;
}

/** Null until the promise API is first used, so that other programs pay nothing. */
let storage: AsyncLocalStorage<HandlerWrites> | null = null;
/** Shared by the handlers that started before that. */
const earlier: HandlerWrites = { count: 0, request: null, sharedBefore: 0 };
let sharedWrites = 0;
/** The number of each group's newest shared write that may have been applied. */
const newestShared = new WeakMap<object, number>();

export function currentWrites(): HandlerWrites {
  return storage?.getStore() ?? earlier;
}

export function startCounting(): HandlerWrites {
  storage ??= new AsyncLocalStorage();
  return currentWrites();
}

/**
 * A callback queue runs a handler's write outside any handler, or after another handler's write or response. Such a write is shared:
 * it may belong to any running handler. Returns its number, or 0 for another write.
 */
export function numberIfShared({ request, count }: HandlerWrites): number {
  return request === null || request.isAnswered || count > 0 ? ++sharedWrites : 0;
}

/** Call it if the write with this result of `numberIfShared` may have been applied. */
export function recordShared(group: object, number: number): void {
  if (number > 0 && number > (newestShared.get(group) ?? 0)) {
    newestShared.set(group, number);
  }
}

export function overlapsSharedWrite(group: object, writes: HandlerWrites): boolean {
  return (newestShared.get(group) ?? 0) > writes.sharedBefore;
}

/** Discounts a write that the state machine has rejected. Returns whether the current handler has made another. */
export function discountWrite(): boolean {
  const writes = storage?.getStore();
  return writes !== undefined && --writes.count > 0;
}

/** Gives each run of the handler its own count. */
export function countingWrites<Args extends [Request, ...unknown[]]>(
  handler: (...args: Args) => void,
): (...args: Args) => void {
  return storage === null ? handler : (runCounting<Args>).bind(null, handler);
}

function runCounting<Args extends [Request, ...unknown[]]>(
  handler: (...args: Args) => void,
  ...args: Args
): void {
  return storage?.run({ count: 0, request: args[0], sharedBefore: sharedWrites }, handler, ...args);
}

/** The origin of each error with which `write` or `readBarrier` has rejected. */
export const PROMISE_FAILURES: WeakMap<
  object,
  {
    readonly error: RaftError;
    readonly group: { readonly groupId: number };
    readonly writes: HandlerWrites;
  }
> = new WeakMap();
