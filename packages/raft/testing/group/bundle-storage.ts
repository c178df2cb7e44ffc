import { continuing, ItemCursor } from "../../src/entry/bundle.ts";
import type { EntryBatch } from "../../src/entry/entry-batch.ts";
import type { BundleHold, BundleLog } from "../../src/log/bundle-log.ts";
import type { RaftLog } from "../../src/log/raft-log.ts";
import { FAST_DISK, SimDisk } from "../sim/sim-disk.ts";
import { ensure } from "../sim/sim-failure.ts";
import { StoredLog } from "../sim/stored-log.ts";
import { type MemberStorage, SimDiskStorage, type StorageParts } from "./member-storage.ts";
import type { ProcessClock } from "./process-clock.ts";

interface StoredBundle {
  readonly number: number;
  readonly batches: readonly EntryBatch[];
}

interface BundleWrite extends StoredBundle {
  readonly done: (error: Error | null) => void;
}

/**
 * A simulated disk with a log of bundles beside the group's. That one syncs at a pace of its own, and either drops what is not
 * held at once or keeps everything, also what the group's log has cut away since.
 */
export class BundleStorage implements MemberStorage {
  readonly #parts: StorageParts;
  readonly #disk: SimDisk;
  readonly #storage: SimDiskStorage;
  readonly #keepsAll: boolean;
  #syncMaxMs: number;
  #stored: StoredBundle[] = [];
  /** Not durable yet; a sync is under way for the first ones. */
  #writes: BundleWrite[] = [];
  #holds: { readonly number: number }[] = [];
  #nextNumber = 0;
  /** The newest batch that was reported durable in this process. */
  #promised: EntryBatch | null = null;
  #isSyncFailing = false;
  #failure: Error | null = null;
  /** Entries that starts found in bundles only. */
  recovered = 0;

  constructor(parts: StorageParts) {
    const { queue, random, syncMaxMs } = parts;
    const timing = { ...FAST_DISK, syncMaxMs, readMaxMs: syncMaxMs };
    this.#parts = parts;
    this.#disk = new SimDisk(queue, random, new StoredLog(), timing);
    this.#storage = new SimDiskStorage(this.#disk);
    this.#keepsAll = random.chance(0.5);
    this.#syncMaxMs = syncMaxMs;
  }

  get isBehindRemoved(): boolean {
    return this.#storage.isBehindRemoved;
  }

  openLog(clock: ProcessClock): RaftLog {
    const bundles: BundleLog = {
      hasRoom: () => this.#failure === null,
      write: (bundle, start, end, done) => this.#write(clock, bundle.subarray(start, end), done),
      hold: () => this.#hold(),
    };
    return Object.assign(this.#storage.openLog(clock), { bundles });
  }

  /** What the next start does with the bundles is done at once. */
  crash(): void {
    this.#storage.crash();
    const kept = this.#writes.slice(0, this.#parts.random.int(0, this.#writes.length));
    this.#stored.push(...kept);
    const batches = this.#continuing();
    const io = { term: 0, sequence: 0 };
    this.#disk.write({ io, hardState: null, reset: null, truncateFrom: 0, batches }, () => {});
    this.#disk.flush();
    this.recovered += batches.length;
    this.#stored = [];
    this.#writes = [];
    this.#holds = [];
    this.#promised = null;
    this.#failure = null;
  }

  removeLog(): void {
    this.#storage.removeLog();
  }

  setSyncMaxMs(syncMaxMs: number): void {
    const { random } = this.#parts;
    const isLong = syncMaxMs > this.#parts.syncMaxMs;
    // One of both may be fast all the same.
    this.#syncMaxMs = isLong && random.chance(0.5) ? 1 : syncMaxMs;
    this.#storage.setSyncMaxMs(this.#syncMaxMs > 1 && random.chance(0.3) ? 1 : syncMaxMs);
  }

  failNextSync(): void {
    if (this.#parts.random.chance(0.3)) {
      this.#isSyncFailing = true;
    } else {
      this.#storage.failNextSync();
    }
  }

  heal(): void {
    this.#isSyncFailing = false;
    this.#syncMaxMs = 1;
    this.#storage.heal();
  }

  #write(clock: ProcessClock, bundle: Buffer, done: BundleWrite["done"]): void {
    const batches: EntryBatch[] = [];
    for (const item = new ItemCursor(Buffer.from(bundle), 0, bundle.length); item.next();) {
      batches.push(item.batch());
    }
    if (this.#writes.push({ number: this.#nextNumber++, batches, done }) === 1) {
      this.#sync(clock);
    }
  }

  #sync(clock: ProcessClock): void {
    const { queue, random } = this.#parts;
    const count = this.#writes.length;
    queue.after(random.between(0, this.#syncMaxMs), () =>
      clock.run(() => this.#finish(clock, count)),
    );
  }

  #finish(clock: ProcessClock, count: number): void {
    if (this.#isSyncFailing) {
      this.#isSyncFailing = false;
      this.#failure = Object.assign(new Error("the disk failed a sync"), { code: "EIO" });
    }
    const finished = this.#writes.splice(0, count);
    if (this.#writes.length > 0) {
      this.#sync(clock);
    }
    for (const { number, batches, done } of finished) {
      if (this.#failure === null) {
        this.#stored.push({ number, batches });
        this.#promised = batches.at(-1) ?? null;
        this.#checkPromise();
      }
      done(this.#failure);
    }
  }

  #hold(): BundleHold {
    const hold = { number: this.#nextNumber };
    this.#holds.push(hold);
    const release = (): void => {
      this.#holds = this.#holds.filter((each) => each !== hold);
      const oldest = this.#keepsAll ? 0 : (this.#holds[0]?.number ?? Infinity);
      this.#stored = this.#stored.filter(({ number }) => number >= oldest);
      this.#checkPromise();
    };
    return { fill: 0, release };
  }

  /** A start would find what was reported durable, unless the leader of a later term has had it cut away. */
  #checkPromise(): void {
    const { durable, issued } = this.#disk;
    const { lastIndex = 0, term = 0 } = this.#promised ?? {};
    const found = this.#continuing().at(-1)?.lastIndex ?? durable.lastIndex;
    const isCut = issued.hardState.term > term && issued.lastTerm > term;
    ensure(
      found >= lastIndex || isCut,
      "bundle",
      () =>
        `node ${this.#parts.nodeId} has stored ${term}:${lastIndex}, and would start with ${found}`,
    );
  }

  #continuing(): EntryBatch[] {
    const { lastIndex, lastChain } = this.#disk.durable;
    const bundled = this.#stored.flatMap(({ batches }) => batches);
    return continuing(bundled, lastIndex, lastChain);
  }
}
