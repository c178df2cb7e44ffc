import type { RaftLog } from "../../log/raft-log.ts";
import {
  isSnapshotNotFound,
  type SnapshotMeta,
  type SnapshotReader,
  type SnapshotStore,
} from "../../log/snapshot-store.ts";
import type { Logger } from "../logger.ts";

/** The completed snapshots in a group's store, newest first. */
export class SnapshotCatalog {
  readonly store: SnapshotStore;
  readonly #logger: Logger;
  readonly #groupId: number;
  #metas: SnapshotMeta[] = [];

  constructor(store: SnapshotStore, groupId: number, logger: Logger) {
    this.store = store;
    this.#groupId = groupId;
    this.#logger = logger;
  }

  async open(): Promise<void> {
    this.#metas = [...(await this.store.open())];
  }

  get all(): readonly SnapshotMeta[] {
    return this.#metas;
  }

  get newest(): SnapshotMeta | null {
    return this.#metas[0] ?? null;
  }

  /** The oldest retained snapshot. The log must be kept from there on. */
  get oldest(): SnapshotMeta | null {
    return this.#metas.at(-1) ?? null;
  }

  /**
   * Chooses a snapshot at or after `leastIndex` to send to a member: the newest one before
   * `firstRetained`, or else the oldest. Returns null if there is none.
   */
  startFor(leastIndex: number, firstRetained: number): SnapshotMeta | null {
    const usable = this.#metas.filter(({ index }) => index >= leastIndex);
    return usable.find(({ index }) => index < firstRetained) ?? usable.at(-1) ?? null;
  }

  find(index: number): SnapshotMeta | null {
    return this.#metas.find((meta) => meta.index === index) ?? null;
  }

  add(meta: SnapshotMeta): void {
    const others = this.#metas.filter(({ id }) => id !== meta.id);
    this.#metas = [meta, ...others].toSorted((a, b) => b.index - a.index);
  }

  /**
   * Keeps the newest `count` snapshots before `firstRetained` and the newest `count` of all. In between, it keeps the first
   * `count` in each segment of `log`, because they will allow the segment before it to be dropped. Deletes the rest,
   * and any snapshot before `logBaseIndex`, from which the log no longer continues.
   */
  retain(
    count: number,
    firstRetained: number,
    logBaseIndex: number,
    log: Pick<RaftLog, "segmentStart"> = {},
  ): void {
    const isLater = ({ index }: SnapshotMeta): boolean => index >= firstRetained;
    const end = count + this.#metas.filter(isLater).length;
    const isRedundant = (meta: SnapshotMeta, at: number): boolean => {
      const start = log.segmentStart?.(meta.index + 1) ?? Infinity;
      const earlier = this.#metas[at + count]?.index ?? -1;
      return at >= count && isLater(meta) && earlier >= Math.max(start - 1, logBaseIndex);
    };
    const isKept = (meta: SnapshotMeta, at: number): boolean =>
      at < end && meta.index >= logBaseIndex && !isRedundant(meta, at);
    const dropped = this.#metas.filter((meta, at) => !isKept(meta, at));
    this.#metas = this.#metas.filter(isKept);
    for (const { id } of dropped) {
      this.#remove(id);
    }
  }

  read(meta: SnapshotMeta): Promise<SnapshotReader> {
    return this.store.read(meta.id);
  }

  /** Drops a snapshot that is corrupt or missing. */
  discard(meta: SnapshotMeta, error: unknown): void {
    if (!this.#metas.includes(meta)) {
      return;
    }
    const { id, index } = meta;
    this.#logger.error({ groupId: this.#groupId, id, index, err: error }, "snapshot is corrupt");
    this.#metas = this.#metas.filter((each) => each !== meta);
    if (!isSnapshotNotFound(error)) {
      this.#remove(id);
    }
  }

  #remove(id: string): void {
    this.store.remove(id).catch((error: unknown) => {
      // The next startup lists the snapshot again and retries.
      this.#logger.error(
        { groupId: this.#groupId, id, err: error },
        "failed to remove an old snapshot",
      );
    });
  }
}
