import type { Responses } from "@dt/rpc";
import { MethodError, UNAVAILABLE } from "../errors.ts";

/**
 * Yields the newest result of a live read's stream whenever it differs from the last one. The stream is read meanwhile, so a slow
 * reader gets no backlog. A failure takes precedence over a result that the reader has not taken.
 */
export async function* latestResults(
  open: () => Promise<Responses<string>>,
  convert: (error: unknown) => unknown,
): AsyncGenerator<unknown, void> {
  const stream = await open().catch((error: unknown) => Promise.reject(convert(error)));
  const inbox: { json?: string; failure?: { readonly error: unknown }; wake?: () => void } = {};
  const receive = async (): Promise<never> => {
    for await (const json of stream) {
      inbox.json = json;
      inbox.wake?.();
    }
    throw new MethodError(UNAVAILABLE, "the server has ended the live read");
  };
  receive().catch((error: unknown) => {
    inbox.failure = { error: convert(error) };
    inbox.wake?.();
  });
  try {
    for (let last: string | undefined; ;) {
      if (inbox.failure !== undefined) {
        throw inbox.failure.error;
      }
      if (inbox.json === last) {
        await new Promise<void>((resolve) => (inbox.wake = resolve));
      } else {
        last = inbox.json;
        yield last ? JSON.parse(last) : undefined;
      }
    }
  } finally {
    await stream.return?.();
  }
}
