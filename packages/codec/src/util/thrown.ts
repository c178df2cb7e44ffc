/**
 * Use this instead of `instanceof Error`. Jest runs a program in a context of its own, where the errors of Node's
 * built-in modules have another prototype.
 */
export function isError(value: unknown): value is Error {
  if (value instanceof Error) {
    return true;
  }
  const tag = Object.prototype.toString.call(value);
  return tag === "[object Error]" || tag === "[object DOMException]";
}

/** The message of a thrown value, which need not be an Error. */
export function messageOf(error: unknown): string {
  return isError(error) ? error.message : String(error);
}

/** The code of an error, such as ENOENT or DT_LOG_GAP; empty if it has none. */
export function errorCodeOf(error: unknown): string {
  return isError(error) && "code" in error && typeof error.code === "string" ? error.code : "";
}

/** Wraps a thrown value that is not an Error, and keeps it as the cause. */
export function asError(error: unknown): Error {
  return isError(error) ? error : new Error(String(error), { cause: error });
}

/**
 * Rejects once the caller's `await` is attached, so the error's stack leads to the line that made the call.
 * Responses arrive without a caller on the stack, and capturing one at the start would slow down every call.
 */
export async function rejectAtCaller(error: Error): Promise<never> {
  // One microtask until the call's promise follows this one, and one until the caller sees that.
  await Promise.resolve();
  await Promise.resolve();
  Error.captureStackTrace(error, rejectAtCaller);
  throw error;
}

/** The result of a file operation, or null if it fails with ENOENT. */
export async function unlessMissing<T>(operation: () => Promise<T>): Promise<T | null> {
  try {
    return await operation();
  } catch (error) {
    if (errorCodeOf(error) === "ENOENT") {
      return null;
    }
    throw error;
  }
}

/** A promise for an operation that reports its outcome to an error-first callback. */
export function settled<T = void>(
  start: (done: (error?: Error | null, result?: T) => void) => void,
): Promise<T> {
  return new Promise((resolve, reject) => {
    start((error, result) => (error ? reject(error) : resolve(result as T)));
  });
}
