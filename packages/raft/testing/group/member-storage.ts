import type { LogState } from "../../src/core/log/log-state.ts";
import type { Write } from "../../src/core/output.ts";
import type { EntryBatch } from "../../src/entry/entry-batch.ts";
import { COMPACTED_CODE, type RaftLog } from "../../src/log/raft-log.ts";
import type { SnapshotStore } from "../../src/log/snapshot-store.ts";
import type { EventQueue } from "../sim/runtime/event-queue.ts";
import { FAST_DISK, SimDisk } from "../sim/disk/sim-disk.ts";
import type { SimRandom } from "../sim/runtime/sim-random.ts";
import { StoredLog } from "../sim/disk/stored-log.ts";
import type { ProcessClock } from "./process-clock.ts";

/** The storage of a member's log. It persists across the member's processes. */
export interface MemberStorage {
  /** Returns the log for a new process. `clock` runs no callbacks once that process is dead. */
  openLog(clock: ProcessClock): RaftLog;
  /** Returns the snapshot store for a new process, if the storage supports snapshots. */
  openSnapshots?(clock: ProcessClock): SnapshotStore;
  /** Simulates a power failure. Unsynced data is lost in whole or in part. */
  crash(): void;
  /** Deletes the log like `RaftLog.remove`. No process is running. */
  removeLog?(): void;
  /** Whether the log lacks entries that it had when it was deleted. */
  readonly isBehindRemoved?: boolean;
  /** Sets the maximum duration of a sync, in simulation milliseconds. */
  setSyncMaxMs(syncMaxMs: number): void;
  /** Makes the next sync fail permanently. Has no effect if the storage does not support this fault. */
  failNextSync(): void;
  /** Ends all faults, including slow syncs. */
  heal(): void;
}

/** The arguments of a storage factory. */
export interface StorageParts {
  readonly nodeId: number;
  readonly queue: EventQueue;
  readonly random: SimRandom;
  readonly syncMaxMs: number;
}

/** Creates a storage on a new `SimDisk`. */
export function onSimDisk({ queue, random, syncMaxMs }: StorageParts): MemberStorage {
  const timing = { ...FAST_DISK, syncMaxMs, readMaxMs: syncMaxMs, gather: random.chance(0.7) };
  return new SimDiskStorage(new SimDisk(queue, random, new StoredLog(), timing));
}

/** A `SimDisk` as a member's storage. */
class SimDiskStorage implements MemberStorage {
  readonly #disk: SimDisk;

  constructor(disk: SimDisk) {
    this.#disk = disk;
  }

  openLog(clock: ProcessClock): RaftLog {
    return new SimDiskLog(this.#disk, clock);
  }

  crash(): void {
    this.#disk.crash();
  }

  removeLog(): void {
    this.#disk.removeLog();
  }

  get isBehindRemoved(): boolean {
    return this.#disk.durable.isBehindRemoved;
  }

  setSyncMaxMs(syncMaxMs: number): void {
    this.#disk.timing = { ...this.#disk.timing, syncMaxMs, readMaxMs: syncMaxMs };
  }

  failNextSync(): void {
    this.#disk.failNextSync();
  }

  heal(): void {
    this.#disk.repair();
    this.setSyncMaxMs(1);
  }
}

/** A `RaftLog` on a simulated disk. It is strict about which entries may be read. */
class SimDiskLog implements RaftLog {
  readonly #disk: SimDisk;
  readonly #clock: ProcessClock;
  /** The callbacks of pending writes, oldest first. */
  readonly #waiting: ((error: Error | null) => void)[] = [];
  #failure: Error | null = null;

  constructor(disk: SimDisk, clock: ProcessClock) {
    this.#disk = disk;
    this.#clock = clock;
    disk.onFailure = () => this.#clock.run(() => this.#fail());
  }

  open(): Promise<LogState> {
    return Promise.resolve(this.#disk.durable.state());
  }

  get firstIndex(): number {
    return this.#disk.durable.firstIndex;
  }

  termAt(index: number): number | null {
    const { durable } = this.#disk;
    const isHere = index >= durable.firstIndex - 1 && index <= durable.lastIndex;
    return isHere ? durable.termAt(index) : null;
  }

  firstIndexAtOrAfter(timestampMs: number): Promise<number> {
    return Promise.resolve(this.#disk.durable.firstIndexAtOrAfter(timestampMs));
  }

  dropHead(beforeIndex: number): void {
    this.#disk.dropHead(beforeIndex);
  }

  write(write: Write, done: (error: Error | null) => void): void {
    if (this.#failure !== null) {
      const failure = this.#failure;
      this.#clock.defer(() => done(failure));
      return;
    }
    this.#waiting.push(done);
    this.#disk.write(write, () => this.#clock.run(() => this.#succeed(done)));
  }

  read(firstIndex: number, lastIndex: number, maxBytes: number): Promise<EntryBatch[]> {
    if (firstIndex < this.firstIndex) {
      const compacted = new Error(
        `cannot read entry ${firstIndex}: the log starts at ${this.firstIndex}`,
      );
      return Promise.reject(Object.assign(compacted, { code: COMPACTED_CODE }));
    }
    return new Promise((resolve) => {
      this.#disk.read(firstIndex, lastIndex, maxBytes, (batches) =>
        this.#clock.run(() => resolve([...batches])),
      );
    });
  }

  close(): Promise<void> {
    return Promise.resolve();
  }

  #succeed(done: (error: Error | null) => void): void {
    if (this.#failure === null) {
      this.#waiting.splice(this.#waiting.indexOf(done), 1);
      done(null);
    }
  }

  #fail(): void {
    const failure = Object.assign(new Error("the disk failed a sync"), { code: "EIO" });
    this.#failure = failure;
    for (const done of this.#waiting.splice(0)) {
      done(failure);
    }
  }
}
