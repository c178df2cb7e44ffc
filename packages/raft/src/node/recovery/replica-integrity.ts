import type { RaftCore } from "../../core/raft-core.ts";
import { type DamagedRange, isUnreadable } from "../../log/raft-log.ts";
import { isSnapshotDamaged, verifyContent } from "../../log/snapshot-store.ts";
import type { BaseGroupConfig, GroupDeps } from "../group-config.ts";
import type { SnapshotCatalog } from "../snapshots/snapshot-catalog.ts";

/** What a replica lacks of the retained range. Higher is worse. */
export const Lack = {
  nothing: 0,
  /** A snapshot from which a new member could replay the retained entries. The replica is fully usable without it. */
  snapshot: 1,
  entries: 2,
} as const;
export type Lack = (typeof Lack)[keyof typeof Lack];

/** `readableIndex` is the first entry after the log's head and after all its gaps. */
function lackOf(
  retainedIndex: number,
  readableIndex: number,
  snapshotIndexes: readonly number[],
): Lack {
  if (readableIndex > retainedIndex) {
    return Lack.entries;
  }
  const isBase = (index: number): boolean => index + 1 >= readableIndex && index < retainedIndex;
  return isBase(0) || snapshotIndexes.some(isBase) ? Lack.nothing : Lack.snapshot;
}

interface IntegrityParts {
  readonly config: Pick<BaseGroupConfig<unknown>, "groupId" | "log"> & {
    readonly stateMachine: { firstRetainedIndex?(): number };
  };
  readonly deps: GroupDeps;
  readonly core: RaftCore;
  readonly catalog: SnapshotCatalog | null;
}

/** Finds and records what a running replica cannot read. It never wakes the group. */
export class ReplicaIntegrity {
  readonly #parts: IntegrityParts;
  #gaps: readonly DamagedRange[];
  /** The replica is judged once it has applied this entry; 0 once it has. */
  #judgedIndex = Infinity;
  /** A corrupt snapshot was discarded, and no new one has replaced it. */
  needsSnapshot = false;
  /** The host reopens the replica after `onFailed`, so a repair may stop it. */
  isReopened: (() => boolean) | null = null;
  /** The snapshot whose last check ended with an I/O error. */
  #suspectId = "";

  constructor(parts: IntegrityParts) {
    this.#parts = parts;
    this.#gaps = parts.config.log.skippedDamage ?? [];
  }

  /** The corrupt ranges of applied entries, ascending. */
  get gaps(): readonly DamagedRange[] {
    if (this.#gaps.length > 0) {
      const { firstIndex } = this.#parts.config.log;
      this.#gaps = this.#gaps.filter(({ lastIndex }) => lastIndex >= firstIndex);
    }
    return this.#gaps;
  }

  /** The first index after all gaps that follows an entry of a known term, so that replication can start there; 0 without gaps. */
  get replicableIndex(): number {
    const gap = this.gaps.at(-1);
    return gap === undefined
      ? 0
      : gap.lastIndex + (this.#parts.core.termAt(gap.lastIndex + 1) > gap.prevTerm ? 2 : 1);
  }

  get isFaulty(): boolean {
    return this.needsSnapshot || this.gaps.length > 0 || this.lack() === Lack.entries;
  }

  get retainedIndex(): number {
    return this.#parts.config.stateMachine.firstRetainedIndex?.() ?? Infinity;
  }

  /** The first entry after the head and after all gaps. */
  get readableIndex(): number {
    return Math.max(this.#parts.core.firstIndex, (this.gaps.at(-1)?.lastIndex ?? 0) + 1);
  }

  /** `lack` reports nothing only because the replica has not caught up yet. */
  get isUndecided(): boolean {
    return this.lack() !== this.#lackOfState();
  }

  #lackOfState(): Lack {
    const { core, catalog } = this.#parts;
    const { retainedIndex, readableIndex } = this;
    return readableIndex === 1 || retainedIndex > core.appliedIndex || core.isStateMissing
      ? Lack.nothing
      : lackOf(retainedIndex, readableIndex, catalog?.all.map(({ index }) => index) ?? []);
  }

  /** An old state retains entries that were deleted later, so a replica lacks nothing until it has caught up with a leader. */
  lack(): Lack {
    const { core } = this.#parts;
    const lack = this.#lackOfState();
    if (lack === Lack.nothing) {
      this.#judgedIndex = Infinity;
    } else if (core.leaderId !== 0 && core.termAt(core.appliedIndex) === core.term) {
      const { index, term } = core.heardCommit;
      const committed = Math.max(core.commitIndex, term === core.term ? index : 0);
      const judged = Math.min(this.#judgedIndex, committed);
      this.#judgedIndex = core.appliedIndex >= judged ? 0 : judged;
    }
    return this.#judgedIndex === 0 ? lack : Lack.nothing;
  }

  /** Reads all snapshots and the whole log from disk, and yields the size of each read. Rejects with their I/O errors. */
  async *scrub(): AsyncGenerator<number> {
    const { catalog } = this.#parts;
    for (const meta of catalog?.all ?? []) {
      try {
        if (catalog?.all.includes(meta) === true) {
          await catalog.store.verifyMeta?.(meta.id);
          yield* verifyContent(catalog.store, meta);
          this.#suspectId = this.#suspectId === meta.id ? "" : this.#suspectId;
        }
      } catch (error) {
        if (catalog?.all.includes(meta) !== true) {
          continue; // Retention has deleted it.
        }
        // A cause is an I/O error, which may pass before the next scrub.
        const isLasting = isUnreadable(error) && this.#suspectId === meta.id;
        if (!isLasting && (!isSnapshotDamaged(error) || (error as Error).cause !== undefined)) {
          this.#suspectId = meta.id;
          throw error;
        }
        catalog.discard(meta, error);
        this.needsSnapshot = true;
      }
    }
    yield* this.rescan(1, Infinity);
  }

  /** Like `scrubLog`, and forgets the gaps in that range that it does not find again. Those were I/O errors that have passed. */
  async *rescan(firstIndex: number, lastIndex: number): AsyncGenerator<number> {
    // A log that opened with gaps has not indexed their entries.
    const earlier = (this.#parts.config.log.skippedDamage?.length === 0 ? this.#gaps : []).filter(
      (gap) => gap.firstIndex >= firstIndex && gap.lastIndex <= lastIndex,
    );
    yield* this.scrubLog(firstIndex, lastIndex);
    this.#gaps = this.#gaps.filter((gap) => !earlier.includes(gap));
  }

  /** Corruption of an entry that is not applied yet is left to the apply stage, or to the next scrub. */
  async *scrubLog(firstIndex: number, lastIndex: number): AsyncGenerator<number> {
    const { config, core, deps } = this.#parts;
    const onRepaired = (file: string): void =>
      deps.logger.warn({ groupId: config.groupId, file }, "repaired a corrupt segment header");
    for await (const found of config.log.scrub?.(firstIndex, lastIndex, onRepaired) ?? []) {
      if (typeof found === "number") {
        yield found;
      } else if (found.lastIndex <= Math.min(core.appliedIndex, core.durableIndex)) {
        const others = this.gaps.filter(
          (gap) => gap.lastIndex < found.firstIndex || gap.firstIndex > found.lastIndex,
        );
        if (others.length === this.#gaps.length) {
          deps.logger.error({ groupId: config.groupId, ...found }, "log entries are corrupt");
        }
        this.#gaps = [...others, found].toSorted((a, b) => a.firstIndex - b.firstIndex);
      }
    }
  }
}
