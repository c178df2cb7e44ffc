import { setImmediate } from "node:timers/promises";
import { expect, it } from "vitest";
import type { SnapshotReader } from "../../log/snapshot-store.ts";
import { EnvelopeSource } from "./envelope.ts";
import { restoreSnapshot, type RestoreTarget } from "./restore-snapshot.ts";

const PIECE_BYTES = 100 << 10;
const PIECES = 8;

const SESSIONS: Buffer = Buffer.from("the sessions");

/** A snapshot that takes several reads. */
function snapshotBytes(): Buffer {
  let left = PIECES;
  const next = (): Buffer | null => (left-- > 0 ? Buffer.alloc(PIECE_BYTES, left) : null);
  const source = new EnvelopeSource(SESSIONS, { next, close: () => {} });
  const parts: Buffer[] = [];
  for (let some = source.next(PIECE_BYTES); some !== null; some = source.next(PIECE_BYTES)) {
    parts.push(...some);
  }
  return Buffer.concat(parts);
}

/** Takes one turn per read and fails reads after `goodBytes`. */
class SlowReader implements SnapshotReader {
  readonly meta: SnapshotReader["meta"];
  readonly #bytes: Buffer = snapshotBytes();
  readonly #goodBytes: number;
  isReading = false;

  constructor(goodBytes = Infinity) {
    this.#goodBytes = goodBytes;
    const { length: byteLength } = this.#bytes;
    this.meta = { byteLength } as SnapshotReader["meta"];
  }

  async read(offset: number, length: number, memory?: Buffer): Promise<Buffer> {
    expect(this.isReading).toBe(false);
    this.isReading = true;
    await setImmediate();
    this.isReading = false;
    if (offset >= this.#goodBytes) {
      throw new Error("the disk is bad");
    }
    const bytes = this.#bytes.subarray(offset, offset + length);
    return memory === undefined ? bytes : memory.subarray(0, bytes.copy(memory));
  }

  close(): Promise<void> {
    return Promise.resolve();
  }
}

function targetOf(restoreState: RestoreTarget["restoreState"]): RestoreTarget {
  return { restoreState, restoreSessions: () => {}, checkSessions: () => {} };
}

it("reads ahead while the state machine processes earlier chunks", async () => {
  const reader = new SlowReader();
  let count = 0;
  let isReadingFirst = false;
  await restoreSnapshot(
    reader,
    targetOf(async (chunks) => {
      for await (const chunk of chunks) {
        isReadingFirst ||= count === 0 && reader.isReading;
        expect(chunk.equals(Buffer.alloc(PIECE_BYTES, PIECES - 1 - count++))).toBe(true);
      }
    }),
  );
  expect(isReadingFirst).toBe(true);
  expect(count).toBe(PIECES);
});

it("a state machine that copies its chunks gets the same bytes through two reused buffers", async () => {
  const copies: Buffer[] = [];
  const memory = new Set<ArrayBufferLike>();
  let sessions = "";
  await restoreSnapshot(new SlowReader(), {
    copiesChunks: true,
    restoreState: async (chunks) => {
      for await (const chunk of chunks) {
        copies.push(Buffer.from(chunk));
        memory.add(chunk.buffer);
      }
    },
    checkSessions: () => {},
    restoreSessions: (bytes) => void (sessions = bytes.toString()),
  });
  const expected = Array.from({ length: PIECES }, (_, i) =>
    Buffer.alloc(PIECE_BYTES, PIECES - 1 - i),
  );
  expect(Buffer.concat(copies).equals(Buffer.concat(expected))).toBe(true);
  expect([memory.size, sessions]).toEqual([2, String(SESSIONS)]);
});

it("a failed read-ahead fails the restore", async () => {
  const busy = targetOf(async (chunks) => {
    for await (const _ of chunks) {
      await setImmediate();
      await setImmediate();
    }
  });
  await expect(restoreSnapshot(new SlowReader(1), busy)).rejects.toThrow("the disk is bad");
});

it("no read is in flight after a failed restore", async () => {
  const reader = new SlowReader();
  const failing = targetOf(async (chunks) => {
    for await (const _ of chunks) {
      expect(reader.isReading).toBe(true);
      throw new Error("not a state of mine");
    }
  });
  await expect(restoreSnapshot(reader, failing)).rejects.toThrow("not a state of mine");
  expect(reader.isReading).toBe(false);
});
