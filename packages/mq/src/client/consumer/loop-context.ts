import { AsyncLocalStorage } from "node:async_hooks";

/** The iterator of the loop whose body is running. */
const context = new AsyncLocalStorage<object>();
/** The iterator of each reader's latest loop. */
const loops = new WeakMap<object, object>();

/**
 * Makes `isInLoop(reader)` true in the body of the `for await` loop over `iterator`.
 *
 * The context is entered when the loop reads the value of its first result, because that happens in the loop's own
 * continuation. Entering it in `next()` would leak it to the caller of the function that contains the loop.
 */
export function markLoop<T, I extends AsyncIterator<T, void, void>>(
  reader: object,
  iterator: I & AsyncIterator<T, void, void>,
): I {
  const next = iterator.next.bind(iterator);
  let isFirst = true;
  const first = async (): Promise<IteratorResult<T, void>> => {
    const result = await next();
    if (result.done === true) {
      return result;
    }
    return {
      done: false,
      get value(): T {
        loops.set(reader, iterator);
        context.enterWith(iterator);
        return result.value;
      },
    };
  };
  iterator.next = () => {
    if (!isFirst) {
      return next();
    }
    isFirst = false;
    return context.run(reader, first);
  };
  return iterator;
}

/** Whether the caller is the body of the reader's loop, or was started by it. */
export function isInLoop(reader: object): boolean {
  return loops.has(reader) && loops.get(reader) === context.getStore();
}
