import { crc32 } from "@dt/codec";
import type { ClientHistory } from "../check/client-history.ts";
import type { Ledger } from "../check/ledger.ts";
import type { EntryCursor } from "../../src/node/pipeline/entry-cursor.ts";
import type { SnapshotSource, StateMachine } from "../../src/node/state-machine.ts";

const WORD_BYTES = 8;

/** Registers that hold the id of their last write. */
export class RegisterGroupMachine implements StateMachine<number> {
  readonly values = new Map<number, number>();
  appliedIndex = 0;
  /** The number of snapshots restored. */
  restores = 0;
  #digest = 0;
  readonly #nodeId: number;
  readonly #history: ClientHistory;
  readonly #ledger: Ledger;
  /** Set for a state machine that retains log entries as its data. */
  readonly firstRetainedIndex?: () => number;

  /** The last `retainedEntries` entries stay in the log; 0 = a snapshot allows full compaction. */
  constructor(nodeId: number, history: ClientHistory, ledger: Ledger, retainedEntries = 0) {
    this.#nodeId = nodeId;
    this.#history = history;
    this.#ledger = ledger;
    if (retainedEntries > 0) {
      this.firstRetainedIndex = () => Math.max(1, this.appliedIndex - retainedEntries);
    }
  }

  encodeResult(id: number): Buffer {
    const bytes = Buffer.alloc(WORD_BYTES);
    bytes.writeDoubleBE(id);
    return bytes;
  }

  decodeResult(bytes: Buffer): number {
    return bytes.readDoubleBE();
  }

  save(): Buffer {
    const words = [this.appliedIndex, this.#digest, ...[...this.values].flat()];
    const bytes = Buffer.alloc(words.length * WORD_BYTES);
    words.forEach((word, i) => bytes.writeDoubleBE(word, i * WORD_BYTES));
    return bytes;
  }

  takeSnapshot(): SnapshotSource {
    const bytes = this.save();
    let at = 0;
    return {
      // Small chunks let other events interleave.
      next: () => {
        const part = bytes.subarray(at, at + WORD_BYTES);
        at += WORD_BYTES;
        return part.length === 0 ? null : part;
      },
      close: () => {},
    };
  }

  async restoreSnapshot(chunks: AsyncIterable<Buffer>): Promise<void> {
    const parts: Buffer[] = [];
    for await (const chunk of chunks) {
      parts.push(Buffer.from(chunk));
    }
    this.load(Buffer.concat(parts));
    this.restores++;
  }

  /** Replaces the state with the result of `save`. */
  load(bytes: Buffer): void {
    const words = Array.from({ length: bytes.length / WORD_BYTES }, (_, i) =>
      bytes.readDoubleBE(i * WORD_BYTES),
    );
    const [appliedIndex = 0, digest = 0, ...pairs] = words;
    this.values.clear();
    for (let i = 0; i < pairs.length; i += 2) {
      this.values.set(pairs[i] ?? 0, pairs[i + 1] ?? 0);
    }
    this.appliedIndex = appliedIndex;
    this.#digest = digest;
    if (appliedIndex > 0) {
      this.#ledger.noteDigest(this.#nodeId, appliedIndex, digest);
    }
  }

  applyBatch(entries: EntryCursor, results: number[]): void {
    while (entries.next()) {
      const { buf, start, end, index } = entries;
      const id = buf.readUInt32BE(start);
      const command = { id, client: buf.readUInt16BE(start + 4), key: buf.readUInt16BE(start + 6) };
      this.values.set(command.key, id);
      this.#digest = crc32(buf, start, end, this.#digest);
      this.appliedIndex = index;
      this.#ledger.noteDigest(this.#nodeId, index, this.#digest);
      this.#history.noteApplied(command, index);
      results.push(id);
    }
  }
}
