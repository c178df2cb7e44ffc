import type { SnapshotMeta, SnapshotReader } from "../../log/snapshot-store.ts";
import { KNOWN_LEVEL } from "../../entry/level-payload.ts";
import { EnvelopeFault, EnvelopeReader } from "./envelope.ts";

const READ_BYTES = 256 << 10;

/** Thrown for an intact snapshot whose feature level this version does not support. */
export class LevelFault extends Error {
  override readonly name = "LevelFault" as const;

  constructor(level: number) {
    super(
      `the snapshot requires feature level ${level}, but this version supports only level ${KNOWN_LEVEL}`,
    );
  }
}

/** The destination of a restore. A step that throws must leave the state unchanged. */
export interface RestoreTarget {
  /** `restoreState` no longer uses a chunk once it requests the next. */
  readonly copiesChunks?: boolean;
  /** Wraps the whole restore, which resolves with the feature level. */
  readonly around?:
    | ((meta: SnapshotMeta, restore: () => Promise<number>) => Promise<number>)
    | undefined;
  restoreState(chunks: AsyncIterable<Buffer>, level: number): Promise<void>;
  /** Replaces the sessions. Called last. */
  restoreSessions(bytes: Buffer): void;
  /** Throws an `EnvelopeFault` if the session table is malformed. */
  checkSessions(bytes: Buffer): void;
}

/**
 * Restores a snapshot and resolves with its feature level. Rejects with an `EnvelopeFault`, a
 * `LevelFault`, or the store's or state machine's error.
 */
export function restoreSnapshot(reader: SnapshotReader, target: RestoreTarget): Promise<number> {
  return target.around?.(reader.meta, () => readInto(reader, target)) ?? readInto(reader, target);
}

async function readInto(reader: SnapshotReader, target: RestoreTarget): Promise<number> {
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
    // No read may be in flight when the caller closes the reader.
    await chunks.return(undefined);
  }
}

/** Reads one chunk ahead of the state machine. With `isReusing`, the chunks alternate between two buffers. */
async function* chunksOf(reader: SnapshotReader, isReusing: boolean): AsyncGenerator<Buffer> {
  const memory = isReusing ? [makeChunk(), makeChunk()] : [];
  const read = (at: number): Promise<Buffer> => {
    const chunk = reader.read(at, READ_BYTES, memory[(at / READ_BYTES) % 2]);
    // Avoid an unhandled rejection before the promise is awaited.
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
