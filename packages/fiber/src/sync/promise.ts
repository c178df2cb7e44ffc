import { FiberFuture } from "./fiber-future.ts";

/** Converts a promise to a future. In a fiber, use `yield* fromPromise(promise)`. */
export function fromPromise<T>(promise: PromiseLike<T>, name = "promise"): FiberFuture<T> {
  const future = new FiberFuture<T>(name);
  promise.then(
    (value) => future.complete(value),
    (error: unknown) => future.fail(error),
  );
  return future;
}

/** Converts a future to a promise, for code outside fibers. */
export function toPromise<T>(future: FiberFuture<T>): Promise<T> {
  return new Promise<T>((resolve, reject) => {
    future.listen({ onValue: resolve, onError: reject });
  });
}
