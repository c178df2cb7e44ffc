import type { UnderlyingDefaultSource } from "node:stream/web";
import { describeFailure, UNAVAILABLE_STATUS } from "./failures.ts";

/** A comment keeps proxies from closing an idle response. The caller is checked again at the same time. */
const KEEP_ALIVE_MS = 25_000;
const HEADERS = {
  "content-type": "text/event-stream",
  "cache-control": "no-store, no-transform",
  "x-accel-buffering": "no",
};

/**
 * Responds with the results of a live read as server-sent events. A failure is the last event, and `EventSource` then reconnects. It
 * gives up after an error status, so this rejects instead if the first result fails for a lasting reason.
 */
export async function eventStream(
  request: Request,
  watch: (signal: AbortSignal) => AsyncGenerator<unknown, void>,
  isAdmitted: () => Promise<boolean>,
): Promise<Response> {
  const ending = new AbortController();
  const results = watch(ending.signal);
  let timer: NodeJS.Timeout | undefined;
  const end = (): void => {
    clearInterval(timer);
    request.signal.removeEventListener("abort", end);
    ending.abort();
  };
  request.signal.addEventListener("abort", end);
  if (request.signal.aborted) {
    end();
  }
  const nextEvent = async (): Promise<Buffer> =>
    Buffer.from(`data: ${JSON.stringify((await results.next()).value ?? null)}\n\n`);
  let first: Buffer;
  try {
    first = await nextEvent();
  } catch (error) {
    end();
    if (describeFailure(error).status !== UNAVAILABLE_STATUS) {
      throw error;
    }
    return new Response(failureEvent(error), { headers: HEADERS });
  }
  let isCancelled = false;
  const source: UnderlyingDefaultSource<Uint8Array> = {
    start(controller) {
      controller.enqueue(first);
      const keepAlive = (): void => {
        if (controller.desiredSize === 0 && !ending.signal.aborted) {
          controller.enqueue(Buffer.from(":\n\n"));
        }
        isAdmitted().then((isStill) => isStill || end(), end);
      };
      timer = ending.signal.aborted ? undefined : setInterval(keepAlive, KEEP_ALIVE_MS).unref();
    },
    async pull(controller) {
      try {
        controller.enqueue(await nextEvent());
      } catch (error) {
        end();
        if (!isCancelled) {
          controller.enqueue(Buffer.from(failureEvent(error)));
          controller.close();
        }
      }
    },
    cancel() {
      isCancelled = true;
      end();
    },
  };
  // Without a queue, a slow client skips results.
  return new Response(new ReadableStream(source, { highWaterMark: 0 }), { headers: HEADERS });
}

function failureEvent(error: unknown): string {
  return `event: failure\ndata: ${JSON.stringify(describeFailure(error).body)}\n\n`;
}
