import { KNOWN_LEVEL } from "../../entry/level-payload.ts";
import { decodeSessions, encodeSessions } from "../sessions/session-codec.ts";
import type { SnapshotSource } from "../state-machine.ts";
import { EnvelopeReader, EnvelopeSource } from "../snapshots/envelope.ts";
import { LevelFault } from "../snapshots/restore-snapshot.ts";

/** Transforms a snapshot's state into the initial state of a new group. `level` is the snapshot's feature level. */
export type RenewState = (
  chunks: AsyncIterable<Buffer>,
  level: number,
) => AsyncIterable<Buffer> | Iterable<Buffer>;

/**
 * Rewrites a snapshot for a new group. `renew` transforms the state. Sessions are dropped, because
 * their clients' later calls are not in the snapshot. Rejects if the snapshot is incomplete or has
 * an unsupported feature level, or if `renew` throws.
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
    throw new Error("the snapshot state was not read to the end");
  }
}

/** Keeps the session clock. */
function withoutSessions(bytes: Buffer): Buffer {
  return bytes.length === 0 ? bytes : encodeSessions(decodeSessions(bytes), new Map(), 0);
}

/** A snapshot source that is fed one chunk at a time. */
class GivenState implements SnapshotSource {
  chunk: Buffer | null = null;

  next(): Buffer | null {
    return this.chunk;
  }

  close(): void {}
}
