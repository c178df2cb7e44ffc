import type { KvChange } from "@dt/kv";
import type { Logger } from "pino";
import { failureOf } from "../error-response.ts";
import { nodeOrNull } from "./node-json.ts";
import type { ServedWatch } from "./open-watches.ts";

/** So that proxies and clients know that the connection lives. */
const SILENCE_MS = 15_000;
/** Text that is given at once. */
const PIECE_CHARACTERS = 64 << 10;
const NOTHING = ":\n\n";

/** Rejects when whoever follows the watch is not let in any more. */
export type Admit = () => Promise<void>;

/**
 * What a watch brings as server-sent events. The id of each is its revision, with which a client comes back: it also moves on
 * when nothing has changed that is watched.
 */
export async function* eventStream(
  served: Pick<ServedWatch, "watch" | "refusal">,
  wantsPrevious: boolean,
  admit: Admit,
  logger: Logger,
): AsyncGenerator<string> {
  const { watch } = served;
  yield NOTHING;
  try {
    let next = watch.next();
    let admittedMs = performance.now();
    for (;;) {
      const result = await orNull(next, SILENCE_MS);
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
    yield `event: end\ndata: ${failureOf(error, true, logger).body}\n`;
  } finally {
    watch.close();
  }
}

/** A state may be larger than any text: it comes in pieces. */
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

async function orNull<T>(wanted: Promise<T>, timeoutMs: number): Promise<T | null> {
  let timer: NodeJS.Timeout | undefined;
  const late = new Promise<null>((resolve) => {
    timer = setTimeout(() => resolve(null), timeoutMs);
  });
  try {
    return await Promise.race([wanted, late]);
  } finally {
    clearTimeout(timer);
  }
}
