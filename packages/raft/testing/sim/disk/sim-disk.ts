import type { IoId, LogState, HardState } from "../../../src/core/log/log-state.ts";
import type { Write } from "../../../src/core/output.ts";
import type { EntryBatch } from "../../../src/entry/entry-batch.ts";
import { recordLength } from "../../../src/entry/record.ts";
import type { EventQueue } from "../runtime/event-queue.ts";
import { ensure } from "../runtime/sim-failure.ts";
import type { SimRandom } from "../runtime/sim-random.ts";
import { StoredLog, writeSteps } from "./stored-log.ts";

/** The latency and behavior of a `SimDisk`. */
export interface DiskTiming {
  /** Minimum and maximum duration of a sync. */
  readonly syncMinMs: number;
  readonly syncMaxMs: number;
  /** Minimum and maximum duration of a read. */
  readonly readMinMs: number;
  readonly readMaxMs: number;
  /** If true, a sync covers all writes queued when it starts. Otherwise it covers one write. */
  readonly gather: boolean;
  /** Reports only the last write of a sync, which implies the earlier ones. */
  readonly reportLast: boolean;
  /** The fraction of reads that fail. */
  readonly readErrorRate: number;
}

/** A disk without read errors whose syncs and reads take up to 3 ms. */
export const FAST_DISK: DiskTiming = {
  syncMinMs: 0,
  syncMaxMs: 3,
  readMinMs: 0,
  readMaxMs: 3,
  gather: true,
  reportLast: false,
  readErrorRate: 0,
};

interface QueuedWrite {
  readonly write: Write;
  readonly done: (io: IoId) => void;
}

/**
 * The simulated disk of one node. Writes become durable in order after a virtual delay. A crash
 * loses the unsynced writes, except for a random prefix.
 */
export class SimDisk {
  timing: DiskTiming;
  /** Everything written so far, as the page cache would return it. */
  issued: StoredLog;
  /** The contents that would survive a crash now. */
  durable: StoredLog;
  readonly #queue: EventQueue;
  readonly #random: SimRandom;
  /** Oldest first. The first `#syncing` writes are in the current sync. */
  #writes: QueuedWrite[] = [];
  #syncing = 0;
  #syncId = 0;
  #isHeld = false;
  #isSyncFailing = false;
  #isMisdirecting = false;
  /** Incremented when the process dies, so that its in-flight operations are never reported. */
  #epoch = 0;
  /** Called when a sync fails. Unsynced data is unreliable after that. */
  onFailure: (() => void) | null = null;
  /** How often a read or an open encountered corrupt entries. */
  damageMet = 0;
  /** The vote that became durable in each term. */
  readonly #votes = new Map<number, number>();
  /** The first durable vote of each term, including wiped votes. */
  readonly #firstVotes = new Map<number, number>();
  /** The chain checksums of all entries that were ever durable. */
  readonly #chains = new Set<number>();
  /** The contents at the last process start. */
  #atStart: StoredLog | null = null;
  /** The contents before each wipe. */
  readonly #wiped: StoredLog[] = [];

  constructor(queue: EventQueue, random: SimRandom, content: StoredLog, timing: DiskTiming) {
    this.#queue = queue;
    this.#random = random;
    this.timing = timing;
    this.durable = content;
    this.issued = content.clone();
    this.#noteContent(content);
  }

  /** Writes that are not durable yet. */
  get pendingWrites(): number {
    return this.#writes.length;
  }

  /** Whether a write with a truncation is pending. */
  get isTruncating(): boolean {
    return this.#writes.some(({ write }) => write.truncateFrom > 0);
  }

  /** Returns the vote for `term` that became durable since the last wipe; 0 = none. */
  durableVote(term: number): number {
    return this.#votes.get(term) ?? 0;
  }

  /** Returns the vote that others may rely on in `term`, even if it was wiped; 0 = none. */
  firstVote(term: number): number {
    return this.#firstVotes.get(term) ?? 0;
  }

  /** Whether the entry is durable, or was before a wipe. A leader may still count its acknowledgement. */
  holds(index: number, chain: number): boolean {
    return [this.durable, ...this.#wiped].some(
      (log) => log.lastIndex >= index && log.chainAt(index) === chain,
    );
  }

  /** Whether the entry with this chain checksum was ever durable here. */
  everHeld(chain: number): boolean {
    return this.#chains.has(chain);
  }

  /** Compacts the log immediately. Nothing waits for compaction, and its timing does not affect a crash. */
  dropHead(beforeIndex: number): void {
    this.issued.dropHead(beforeIndex);
    this.durable.dropHead(Math.min(beforeIndex, this.issued.firstIndex));
  }

  /** Queues a write. `done` is called when it is durable, unless the process dies first. */
  write(write: Write, done: (io: IoId) => void): void {
    this.issued.apply(write);
    this.#writes.push({ write, done });
    this.#startSync();
  }

  /** Reads the page cache, either now or at the end of the delay. The result is empty if the read fails. */
  read(
    firstIndex: number,
    lastIndex: number,
    maxBytes: number,
    done: (batches: readonly EntryBatch[]) => void,
  ): void {
    ensure(
      firstIndex <= lastIndex && lastIndex <= this.durable.lastIndex,
      "log",
      () => `read of ${firstIndex}..${lastIndex} while ${this.durable.lastIndex} is durable`,
    );
    const epoch = this.#epoch;
    const { readMinMs, readMaxMs, readErrorRate } = this.timing;
    const fails = this.#random.chance(readErrorRate);
    const early = this.#random.chance(0.5) ? this.#readNow(firstIndex, lastIndex, maxBytes) : null;
    this.#queue.after(this.#random.between(readMinMs, readMaxMs), () => {
      if (epoch === this.#epoch) {
        const batches = early ?? this.#readNow(firstIndex, lastIndex, maxBytes);
        done(fails ? [] : batches);
      }
    });
  }

  /** Suspends syncs, including the current one. Only `flush` makes writes durable then. */
  hold(): void {
    this.#isHeld = true;
    this.#stopSync();
  }

  /** Resumes automatic syncs after `hold`. */
  unhold(): void {
    this.#isHeld = false;
    this.#startSync();
  }

  /** Makes the next sync fail. Part of its data may still be stored. */
  failNextSync(): void {
    this.#isSyncFailing = true;
  }

  /** Flips one bit of the stored entry at `index`. The next read of it detects that. */
  flipBit(index: number): void {
    const record = this.durable.recordAt(index);
    const bytes = Buffer.from(record);
    const at = this.#random.int(0, recordLength(record, 0) - 1);
    bytes[at] = (bytes[at] ?? 0) ^ (1 << this.#random.int(0, 7));
    this.#damage(index, bytes);
  }

  /** Makes the next write overwrite another entry and leave its own position empty. */
  misdirectNextWrite(): void {
    this.#isMisdirecting = true;
  }

  /** Returns the log state for a new process, or null if the stored bytes are corrupt. */
  open(): LogState | null {
    const state = this.durable.open();
    this.#atStart = this.durable.clone();
    if (state === null) {
      this.damageMet++;
    }
    return state;
  }

  /** Replaces corrupt data with good copies, as an operator would. */
  repair(): void {
    this.durable.repair();
    this.issued.repair();
    this.#isMisdirecting = false;
    this.#isSyncFailing = false;
  }

  /** Makes the first `count` queued writes durable immediately and reports them. */
  flush(count = Infinity): void {
    this.#finish(Math.min(count, this.#writes.length));
  }

  /** Simulates a power failure. Returns the number of writes lost in whole or in part. */
  crash(): number {
    let steps = 0;
    for (const { write } of this.#writes) {
      steps += writeSteps(write);
    }
    let kept = this.#random.chance(0.5) ? 0 : this.#random.int(0, steps);
    let lost = 0;
    for (const { write } of this.#writes) {
      const size = writeSteps(write);
      if (kept < size) {
        lost++;
      }
      this.#persist(write, kept);
      kept = Math.max(0, kept - size);
    }
    this.#forgetProcess();
    return lost;
  }

  /** Simulates a process exit. Everything written is kept. */
  stop(): void {
    for (const { write } of this.#writes) {
      this.#persist(write, Infinity);
    }
    this.#forgetProcess();
  }

  /** Replaces the disk with an empty one. No process may be running. */
  wipe(): void {
    this.#wiped.push(this.durable);
    this.durable = new StoredLog();
    this.#votes.clear();
    this.#chains.clear();
    this.#isMisdirecting = false;
    this.#isSyncFailing = false;
    this.#forgetProcess();
  }

  /** Deletes the log. No process may be running. The previous contents still count as acknowledged. */
  removeLog(): void {
    this.#wiped.push(this.durable.clone());
    this.durable.remove();
    this.#forgetProcess();
  }

  /** After `wipe`: restores the contents from the last process start. */
  putBack(): void {
    if (this.#atStart !== null) {
      this.durable = this.#atStart.clone();
      this.issued = this.durable.clone();
      this.#noteContent(this.durable);
    }
  }

  /** After a crash: restores an older copy. The previous contents still count as acknowledged. */
  rollBack(copy: StoredLog): void {
    this.#wiped.push(this.durable);
    this.durable = copy;
    this.issued = copy.clone();
  }

  #forgetProcess(): void {
    this.#writes = [];
    this.#stopSync();
    this.#isHeld = false;
    this.#epoch++;
    this.issued = this.durable.clone();
  }

  #startSync(): void {
    if (this.#isHeld || this.#syncing > 0 || this.#writes.length === 0) {
      return;
    }
    const count = this.timing.gather ? this.#writes.length : 1;
    this.#syncing = count;
    const id = ++this.#syncId;
    this.#queue.after(this.#random.between(this.timing.syncMinMs, this.timing.syncMaxMs), () => {
      if (id !== this.#syncId) {
        return;
      }
      if (this.#isSyncFailing) {
        this.#isSyncFailing = false;
        this.onFailure?.();
        return;
      }
      this.#finish(count);
      this.#startSync();
    });
  }

  #stopSync(): void {
    this.#syncing = 0;
    this.#syncId++;
  }

  #finish(count: number): void {
    this.#stopSync();
    const finished = this.#writes.splice(0, count);
    for (const { write } of finished) {
      this.#persist(write, Infinity);
    }
    const reported = this.timing.reportLast ? finished.slice(-1) : finished;
    for (const { write, done } of reported) {
      done(write.io);
    }
  }

  #persist(write: Write, steps: number): void {
    const { reset, truncateFrom } = write;
    const lastIndex = reset === null ? this.durable.lastIndex : reset.index;
    const from = truncateFrom > 0 ? Math.max(0, Math.min(lastIndex, truncateFrom - 1)) : lastIndex;
    this.durable.applyPart(write, steps);
    this.#noteVote(this.durable.hardState);
    if (reset !== null && this.durable.firstIndex === reset.index + 1) {
      this.#chains.add(reset.chain);
    }
    for (let i = Math.max(from + 1, this.durable.firstIndex); i <= this.durable.lastIndex; i++) {
      this.#chains.add(this.durable.chainAt(i));
    }
    if (this.#isMisdirecting && from > 0 && this.durable.lastIndex > from) {
      this.#isMisdirecting = false;
      const record = this.durable.recordAt(from + 1);
      this.#damage(this.#random.int(1, from), record);
      this.#damage(from + 1, Buffer.alloc(record.length));
    }
  }

  /** Also corrupts the cached copy, because readers see the disk once the cache is evicted. */
  #damage(index: number, bytes: Buffer): void {
    for (const log of [this.durable, this.issued]) {
      if (index <= log.lastIndex && log.chainAt(index) === this.durable.chainAt(index)) {
        log.damage(index, bytes);
      }
    }
  }

  #noteContent(content: StoredLog): void {
    this.#noteVote(content.hardState);
    for (let i = content.firstIndex; i <= content.lastIndex; i++) {
      this.#chains.add(content.chainAt(i));
    }
  }

  #noteVote(state: HardState): void {
    if (state.vote !== 0) {
      this.#votes.set(state.term, state.vote);
      if (!this.#firstVotes.has(state.term)) {
        this.#firstVotes.set(state.term, state.vote);
      }
    }
  }

  #readNow(firstIndex: number, lastIndex: number, maxBytes: number): readonly EntryBatch[] {
    if (firstIndex > this.issued.lastIndex || firstIndex < this.issued.firstIndex) {
      return [];
    }
    const batches = this.issued.read(firstIndex, lastIndex, maxBytes);
    if (batches === null) {
      this.damageMet++;
    }
    return batches ?? [];
  }
}
