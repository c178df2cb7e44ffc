import { RaftError } from "@dt/raft";
import { BatchField, readInt64 } from "../../batch/layout.ts";
import { CHUNK_HEADER_BYTES, readChunkHeader, type Chunk } from "../../partition/compacted-log.ts";
import type { PartitionState } from "../../partition/partition-state.ts";
import type { PartitionReader, ReadBatches } from "../fetch/partition-reader.ts";
import type { PartitionGroup } from "../partition-group.ts";
import { reserve } from "../resources.ts";
import { SparseBatch } from "./sparse-batch.ts";
import { endOffsetOf, StoredRecords, type StampedBatch } from "./stored-records.ts";

const SCAN_BYTES = 256 << 10;

/** Reads all of a partition: its chunks, and the producers' batches after them. */
export class CompactedReader {
  readonly #group: Pick<PartitionGroup, "entries">;
  readonly #state: PartitionState;
  readonly #tail: PartitionReader;

  constructor(
    group: Pick<PartitionGroup, "entries">,
    state: PartitionState,
    tail: PartitionReader,
  ) {
    this.#group = group;
    this.#state = state;
    this.#tail = tail;
  }

  /** Like `PartitionReader.read`. A read of compacted messages returns one batch. */
  read(offset: number, maxBytes: number): Promise<ReadBatches> {
    return this.#state.compacted.lastIndex === 0
      ? this.#tail.read(offset, maxBytes)
      : this.#retryMoved(() => {
          const chunk = this.#chunkAt(offset);
          return chunk === undefined
            ? this.#tail.read(offset, maxBytes)
            : this.#readFrom(chunk, offset);
        });
  }

  /** Like `PartitionReader.find`. */
  find(timestampMs: number): Promise<number> {
    return this.#retryMoved(async () => {
      const state = this.#state;
      for (let offset = 0; ;) {
        offset = Math.max(offset, state.startOffset);
        const chunk = this.#chunkAt(offset);
        if (chunk === undefined) {
          return this.#tail.find(timestampMs);
        }
        if (chunk.timestampMs >= timestampMs) {
          for await (const records of this.scan(offset, chunk.endOffset)) {
            while (records.next()) {
              if (records.timestampMs >= timestampMs) {
                return records.offset;
              }
            }
          }
        }
        offset = chunk.endOffset;
      }
    });
  }

  /** Yields a range of offsets like `StoredRecords.of`. Throws DT_RAFT_NOT_READY if a trim overtakes it. */
  async *scan(fromOffset: number, endOffset: number): AsyncGenerator<StoredRecords> {
    for (let offset = fromOffset; offset < endOffset;) {
      using memory = await reserve(SCAN_BYTES);
      const chunk = this.#chunkAt(offset);
      const read = await (chunk === undefined
        ? this.#tail.read(offset, SCAN_BYTES)
        : this.#readChunk(chunk));
      memory.resize(read.heldBytes);
      try {
        if (offset < this.#state.startOffset || read.batches.length === 0) {
          const cause = new Error(`offset ${offset} was deleted during a scan`);
          throw new RaftError({ code: "DT_RAFT_NOT_READY" }, { cause });
        }
        for (const batch of read.batches) {
          if (offset < endOffset) {
            yield* StoredRecords.of(batch, offset, endOffset);
            offset = endOffsetOf(batch);
          }
        }
      } finally {
        read.release();
      }
    }
  }

  #chunkAt(offset: number): Chunk | undefined {
    return offset < this.#state.startOffset ? undefined : this.#state.compacted.at(offset);
  }

  async #readChunk({ index }: Chunk): Promise<ReadBatches> {
    const read = await this.#group.entries(index, 1);
    const batches = read.entries.slice(0, 1).map(({ payload }) => {
      const { firstStampMs, stampMs } = readChunkHeader(payload, 0);
      const bytes = payload.subarray(CHUNK_HEADER_BYTES);
      const term = bytes.readUInt32BE(BatchField.leaderEpoch);
      return { offset: readInt64(bytes, 0), term, bytes, firstStampMs, stampMs };
    });
    const heldBytes = read.entries.reduce((sum, { payload }) => sum + payload.length, 0);
    return { batches, heldBytes, release: () => read.release() };
  }

  /** Leaves out the records before `offset`. Clients of earlier versions skip a batch by its record count. */
  async #readFrom(chunk: Chunk, offset: number): Promise<ReadBatches> {
    const read = await this.#readChunk(chunk);
    const whole = read.batches[0] as StampedBatch;
    if (whole.offset >= offset) {
      return read;
    }
    let rest: SparseBatch | undefined;
    try {
      for await (const records of StoredRecords.of(whole, offset)) {
        while (records.next()) {
          (rest ??= new SparseBatch(records)).add(records);
        }
      }
    } finally {
      read.release();
    }
    const bytes = (rest as SparseBatch).seal();
    const batches = [{ ...whole, offset: readInt64(bytes, 0), bytes }];
    return { batches, heldBytes: bytes.length, release: () => {} };
  }

  /** Compaction can move messages, and drop their log entries, during a read. */
  async #retryMoved<T>(read: () => Promise<T>): Promise<T> {
    for (;;) {
      const { lastIndex } = this.#state.compacted;
      try {
        return await read();
      } catch (error) {
        const isDropped = error instanceof RaftError && error.code === "DT_RAFT_COMPACTED";
        if (!isDropped || lastIndex === this.#state.compacted.lastIndex) {
          throw error;
        }
      }
    }
  }
}
