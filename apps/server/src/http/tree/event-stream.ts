import { within } from "@dt/cluster/internal";
import type { KvChange } from "@dt/kv";
import { failureOf } from "../error-response.ts";
import { nodeOrNull } from "./node-json.ts";
import type { ServedWatch } from "./open-watches.ts";

/** Keepalive interval, for proxies and clients. */
const SILENCE_MS = 15_000;
/** Size of one chunk. */
const PIECE_CHARACTERS = 64 << 10;
const NOTHING = ":\n\n";

/** Rejects if the watcher is no longer authenticated. */
export type Admit = () => Promise<void>;

/**
 * Streams a watch as server-sent events. An event's id is its revision, from which a client can
 * resume. The id also advances when no watched key has changed.
 */
export async function* eventStream(
  served: Pick<ServedWatch, "watch" | "refusal">,
  wantsPrevious: boolean,
  admit: Admit,
  report: (error: unknown) => void,
): AsyncGenerator<string> {
  const { watch } = served;
  yield NOTHING;
  try {
    let next = watch.next();
    let admittedMs = performance.now();
    for (;;) {
      const result = await within(next, SILENCE_MS, null);
      if (result === null || performance.now() - admittedMs >= SILENCE_MS) {
        await admit();
        admittedMs = performance.now();
      }
      if (result === null) {
        yield NOTHING;
      } else if (result.done === true) {
        if (served.refusal !== null) {
          throw served.refusal;
        }
        return;
      } else {
        yield* eventText(result.value, wantsPrevious);
        next = watch.next();
      }
    }
  } catch (error) {
    yield `event: end\ndata: ${failureOf(error, true, report).body}\n`;
  } finally {
    watch.close();
  }
}

/** Yields chunks, because an initial state may exceed the maximum string length. */
function* eventText(
  { kind, revision, events }: KvChange,
  wantsPrevious: boolean,
): Generator<string> {
  if (kind === "bookmark") {
    yield `id: ${revision}\n\n`;
    return;
  }
  let piece = `id: ${revision}\ndata: {"kind":"${kind}","revision":${revision},"events":[`;
  let separator = "";
  for (const { key, node, previous } of events) {
    const event = {
      key,
      node: nodeOrNull(key, node),
      ...(wantsPrevious ? { previous: nodeOrNull(key, previous) } : {}),
    };
    piece += separator + JSON.stringify(event);
    separator = ",";
    if (piece.length > PIECE_CHARACTERS) {
      yield piece;
      piece = "";
    }
  }
  yield `${piece}]}\n\n`;
}
