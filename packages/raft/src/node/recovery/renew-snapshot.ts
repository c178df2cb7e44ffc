import { KNOWN_LEVEL } from "../../entry/level-payload.ts";
import { decodeSessions, encodeSessions } from "../sessions/session-codec.ts";
import type { SnapshotSource } from "../state-machine.ts";
import { EnvelopeReader, EnvelopeSource } from "../snapshots/envelope.ts";
import { LevelFault } from "../snapshots/restore-snapshot.ts";

/** Makes the state of a new group out of the one that a snapshot holds, whose group worked at `level`. */
export type RenewState = (
  chunks: AsyncIterable<Buffer>,
  level: number,
) => AsyncIterable<Buffer> | Iterable<Buffer>;

/**
 * The bytes of a snapshot for a group that begins with it: the state as `renew` makes it, and no sessions, since what
 * their clients did later is not in the snapshot. Rejects for bytes that are no whole snapshot, or one of a level that this build
 * does not know, and with what `renew` throws.
 */
export async function* renewSnapshot(
  chunks: AsyncIterable<Buffer>,
  renew: RenewState,
): AsyncGenerator<Buffer> {
  const before = new EnvelopeReader(chunks);
  await before.begin();
  const { level } = before;
  if (level > KNOWN_LEVEL) {
    throw new LevelFault(level);
  }
  const state = new GivenState();
  const after = new EnvelopeSource(withoutSessions(before.sessions), state, level);
  yield* after.next(0) ?? []; // The header.
  yield* after.next(0) ?? []; // The sessions.
  for await (const chunk of renew(before.stateChunks(), level)) {
    state.chunk = chunk;
    yield* after.next(0) ?? [];
  }
  state.chunk = null;
  yield* after.next(0) ?? [];
  if (!before.isFinished) {
    throw new Error("the state was not read to its end");
  }
}

/** The time of the log goes on. */
function withoutSessions(bytes: Buffer): Buffer {
  return bytes.length === 0 ? bytes : encodeSessions(decodeSessions(bytes), new Map(), 0);
}

/** A state that comes from outside, chunk by chunk. */
class GivenState implements SnapshotSource {
  chunk: Buffer | null = null;

  next(): Buffer | null {
    return this.chunk;
  }

  close(): void {}
}
