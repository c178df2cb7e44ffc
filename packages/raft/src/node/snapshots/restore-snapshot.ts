import type { SnapshotReader } from "../../log/snapshot-store.ts";
import { KNOWN_LEVEL } from "../../entry/level-payload.ts";
import { EnvelopeFault, EnvelopeReader } from "./envelope.ts";

const READ_BYTES = 256 << 10;

/** A snapshot is of a level that this build does not know; it is good all the same. */
export class LevelFault extends Error {
  override readonly name = "LevelFault" as const;

  constructor(level: number) {
    super(`the snapshot is of level ${level}; this version knows level ${KNOWN_LEVEL}`);
  }
}

/** What is restored from a snapshot; each step leaves everything as it was when it throws. */
export interface RestoreTarget {
  /** `restoreState` is done with a chunk when it asks for the next one. */
  readonly copiesChunks?: boolean;
  restoreState(chunks: AsyncIterable<Buffer>, level: number): Promise<void>;
  /** Takes over; called last. */
  restoreSessions(bytes: Buffer): void;
  /** Throws an `EnvelopeFault` for bytes that are no sessions. */
  checkSessions(bytes: Buffer): void;
}

/**
 * Reads a snapshot into its target; resolves with its level. Rejects with the store's error, an `EnvelopeFault`, the
 * state machine's error, or a `LevelFault`.
 */
export async function restoreSnapshot(
  reader: SnapshotReader,
  target: RestoreTarget,
): Promise<number> {
  const isReusing = target.copiesChunks === true;
  const chunks = chunksOf(reader, isReusing);
  const envelope = new EnvelopeReader(chunks, isReusing);
  try {
    await envelope.begin();
    if (envelope.level > KNOWN_LEVEL) {
      throw new LevelFault(envelope.level);
    }
    target.checkSessions(envelope.sessions);
    await target.restoreState(envelope.stateChunks(), envelope.level);
    if (!envelope.isFinished) {
      throw new EnvelopeFault("the state machine did not read its snapshot to the end");
    }
    target.restoreSessions(envelope.sessions);
    return envelope.level;
  } finally {
    // The reader is closed next: no read may be in flight then.
    await chunks.return(undefined);
  }
}

/** Each chunk is read while the state machine is busy with the one before. With `isReusing` they share the memory of two. */
async function* chunksOf(reader: SnapshotReader, isReusing: boolean): AsyncGenerator<Buffer> {
  const memory = isReusing ? [makeChunk(), makeChunk()] : [];
  const read = (at: number): Promise<Buffer> => {
    const chunk = reader.read(at, READ_BYTES, memory[(at / READ_BYTES) % 2]);
    // It may fail before anybody waits for it.
    chunk.catch(() => {});
    return chunk;
  };
  let next = read(0);
  try {
    for (let at = READ_BYTES; at < reader.meta.byteLength; at += READ_BYTES) {
      const chunk = await next;
      next = read(at);
      yield chunk;
    }
    yield await next;
  } finally {
    await next.catch(() => {});
  }
}

function makeChunk(): Buffer {
  return Buffer.allocUnsafeSlow(READ_BYTES);
}
