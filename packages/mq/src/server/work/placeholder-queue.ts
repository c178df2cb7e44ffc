import { EntryKind } from "../../command/numbers.ts";
import { MAX_PAUSE_MS } from "../../command/work.ts";
import type { PartitionState } from "../../partition/partition-state.ts";
import { encodeWorkChange } from "../../partition/work-change.ts";
import { isReserved, PLACEHOLDER_QUEUE } from "../../partition/work-queues.ts";
import type { PartitionGroup } from "../partition-group.ts";
import type { PartitionOptions } from "../partition-options.ts";
import { firstHeldOffset, holdMs } from "../retention.ts";
import { timeOf } from "../../group-time.ts";

/** A proposed change of the placeholder, with the version and the latest due time that it results in. */
interface PendingChange {
  readonly version: number;
  readonly offset: number;
  readonly dueMs: number;
}

/**
 * A delayed job may arrive before the first worker, so the leader then creates a queue without workers. Replicas apply it like any
 * other queue. Each of its open jobs is a hold: retention keeps all messages from that offset on until `holdMs` after that due time.
 */
export class PlaceholderQueue {
  readonly #group: PartitionGroup;
  readonly #state: PartitionState;
  readonly #options: () => PartitionOptions;
  readonly #pending = new Set<PendingChange>();

  constructor(group: PartitionGroup, state: PartitionState, options: () => PartitionOptions) {
    this.#group = group;
    this.#state = state;
    this.#options = options;
  }

  /** Retention must not pass a hold that is proposed but not applied yet. Infinity without one. */
  get firstPendingOffset(): number {
    return this.#pending.values().next().value?.offset ?? Infinity;
  }

  /** Call it right before a batch with a job that is due at `dueMs` is proposed. If the hold fails, that batch fails too. */
  hold(dueMs: number): void {
    const nowMs = timeOf(this.#group);
    const delayMs = Math.min(dueMs - nowMs, MAX_PAUSE_MS);
    const stored = this.#state.queues.all.get(PLACEHOLDER_QUEUE);
    const last = [...this.#pending].at(-1);
    const holds = last === undefined ? [...(stored?.open.values() ?? [])] : [last];
    if (holds.some((hold) => hold.dueMs >= nowMs + delayMs)) {
      return;
    }
    // A margin of 1 % lets a steady stream of delayed jobs share about 100 holds.
    const heldMs = nowMs + delayMs + Math.ceil((delayMs + holdMs(this.#options())) / 100);
    const version = (last ?? stored)?.version ?? 0;
    const offset = this.#state.nextOffset;
    const payload = encodeWorkChange({
      queue: PLACEHOLDER_QUEUE,
      tags: [],
      version,
      nextOffset: stored?.nextOffset ?? Math.min(offset, this.firstPendingOffset),
      jobs: new Map([[offset, { tries: 0, dueMs: heldMs }]]),
      ids: new Map(),
    });
    this.#propose(EntryKind.work, payload, { version: version + 1, offset, dueMs: heldMs });
  }

  isExpired(nowMs: number): boolean {
    return (
      this.#pending.size === 0 &&
      this.#state.queues.all.has(PLACEHOLDER_QUEUE) &&
      firstHeldOffset(this.#state, this.#options(), nowMs) === Infinity
    );
  }

  /**
   * Call it right before the deletion of the queue `name` is proposed. A placeholder that this queue has replaced stays stored until
   * the next retention check. It must return only if the queue leaves a delayed job unfinished.
   */
  beforeDelete(name: string): void {
    const { queues, startOffset } = this.#state;
    const queue = queues.all.get(name);
    if (
      queue === undefined ||
      isReserved(name) ||
      this.#pending.size > 0 ||
      !queues.hasObsoletePlaceholder(startOffset)
    ) {
      return;
    }
    const holds = [...(queues.all.get(PLACEHOLDER_QUEUE)?.open.keys() ?? [])];
    const hasDelayedJob =
      holds.some((offset) => offset >= queue.nextOffset) ||
      queue.ranges.size > 0 ||
      [...queue.open.values()].some(({ tries }) => tries === 0);
    if (!hasDelayedJob) {
      this.remove();
    }
  }

  /** A failed removal is retried by the next retention check. */
  remove(): void {
    const removal = { version: 0, offset: this.#state.nextOffset, dueMs: 0 };
    this.#propose(EntryKind.deleteQueue, Buffer.from(PLACEHOLDER_QUEUE), removal);
  }

  #propose(kind: number, payload: Buffer, change: PendingChange): void {
    const settle = (): void => void this.#pending.delete(change);
    this.#pending.add(change);
    this.#group.propose(kind, payload, 0, payload.length, { succeed: settle, fail: settle });
  }
}
