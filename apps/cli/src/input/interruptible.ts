import { setImmediate as nextTurn } from "node:timers/promises";
import { CliError } from "../cli-error.ts";

/** Yields the chunks, and throws DT_CLI_INTERRUPTED instead of waiting for another one after `signal` has aborted. */
export async function* interruptible(
  chunks: AsyncIterator<Buffer>,
  signal: AbortSignal,
): AsyncGenerator<Buffer> {
  let wake = (): void => {};
  const onAbort = (): void => wake();
  signal.addEventListener("abort", onAbort);
  try {
    while (!signal.aborted) {
      const next = await new Promise<IteratorResult<Buffer> | null>((resolve, reject) => {
        wake = () => resolve(null);
        chunks.next().then(resolve, reject);
      });
      if (next?.done === false) {
        yield next.value;
      } else {
        // Ctrl-C also ends the program that writes the pipe. Its unfinished line must not count as the last one.
        // The event loop may report the signal one poll after the end of the input.
        await nextTurn();
        await nextTurn();
        if (!signal.aborted) {
          return;
        }
      }
    }
    throw new CliError({ code: "DT_CLI_INTERRUPTED" });
  } finally {
    signal.removeEventListener("abort", onAbort);
    // This would wait for a pending read. Errors of an abandoned input do not matter.
    chunks.return?.().catch(() => {});
  }
}
