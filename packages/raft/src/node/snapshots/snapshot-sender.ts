import { InputKind, type Input } from "../../core/input.ts";
import type { NodeId, SnapshotChunk, SnapshotReply } from "../../core/message.ts";
import {
  isSnapshotDamaged,
  isSnapshotNotFound,
  type SnapshotMeta,
} from "../../log/snapshot-store.ts";
import type { ResolvedGroupOptions } from "../group-options.ts";
import type { Logger } from "../logger.ts";
import type { CatchUps } from "./catch-ups.ts";
import type { SnapshotCatalog } from "./snapshot-catalog.ts";
import type { SnapshotSlots } from "./snapshot-slots.ts";
import { SnapshotTransfer } from "./snapshot-transfer.ts";

export interface SenderParts {
  readonly groupId: number;
  readonly nodeId: NodeId;
  readonly catalog: SnapshotCatalog;
  readonly slots: SnapshotSlots;
  readonly catchUps: CatchUps;
  /** A busy follower is retried after `heartbeatMs`. */
  readonly options: ResolvedGroupOptions;
  readonly logger: Logger;
  readonly nowMs: () => number;
  readonly term: () => number;
  readonly lastIndex: () => number;
  /** The group's feature level at an index, or a later level. */
  readonly levelAt: (index: number) => number;
  /** Chooses the snapshot to send, at or after `leastIndex`. Returns null if there is none. */
  readonly startFor: (leastIndex: number) => SnapshotMeta | null;
  /** Whether this node is the leader and `id` is a member. */
  readonly isFollower: (id: NodeId) => boolean;
  /** Requests a new snapshot. `onSnapshot` is called when the build has ended. */
  readonly build: () => void;
  readonly send: (chunk: SnapshotChunk) => boolean;
  readonly onInput: (input: Input) => void;
}

/** The state of sending to one follower: waiting for a slot, a snapshot or a retry, or transferring. */
interface Delivery {
  readonly to: NodeId;
  /** The oldest snapshot index from which the follower's log can continue. */
  readonly leastIndex: number;
  readonly begin: () => void;
  hasSlot: boolean;
  /**
   * Waiting for a snapshot to be built. It holds no slot, because the build may be slow and others
   * may be ready to send.
   */
  isWaiting: boolean;
  /** How often it has requested a build. */
  builds: number;
  isOpening: boolean;
  retryAtMs: number;
  transfer: SnapshotTransfer | null;
}

/** Sends snapshots to followers independently, within the host's concurrency limit. */
export class SnapshotSender {
  readonly #parts: SenderParts;
  readonly #deliveries = new Map<NodeId, Delivery>();

  constructor(parts: SenderParts) {
    this.#parts = parts;
  }

  get isIdle(): boolean {
    return this.#deliveries.size === 0;
  }

  /** A follower still waits for a snapshot after a build has ended. */
  get isStarved(): boolean {
    return [...this.#deliveries.values()].some(({ isWaiting, builds }) => isWaiting && builds > 1);
  }

  /** Starts sending `to` a snapshot at or after `leastIndex`. */
  start(to: NodeId, leastIndex = 0): void {
    this.#stop(to);
    const begin = (): void => {
      delivery.hasSlot = true;
      this.#open(delivery);
    };
    const delivery: Delivery = {
      to,
      leastIndex,
      begin,
      hasSlot: false,
      isWaiting: false,
      builds: 0,
      isOpening: false,
      retryAtMs: Infinity,
      transfer: null,
    };
    this.#deliveries.set(to, delivery);
    this.#parts.slots.requestSend(begin);
  }

  onReply(reply: SnapshotReply): void {
    this.#deliveries.get(reply.from)?.transfer?.onReply(reply, this.#parts.nowMs());
  }

  /** A snapshot build has finished or failed. */
  onSnapshot(): void {
    for (const delivery of this.#deliveries.values()) {
      if (delivery.isWaiting) {
        delivery.isWaiting = false;
        this.#parts.slots.requestSend(delivery.begin);
      }
    }
  }

  onTick(): void {
    const nowMs = this.#parts.nowMs();
    for (const delivery of this.#deliveries.values()) {
      if (!this.#parts.isFollower(delivery.to)) {
        this.#stop(delivery.to);
        this.#parts.catchUps.end(delivery.to);
      } else if (nowMs >= delivery.retryAtMs) {
        delivery.retryAtMs = Infinity;
        this.#parts.slots.requestSend(delivery.begin);
      } else {
        delivery.transfer?.onTick(nowMs);
      }
    }
  }

  onUnreachable(peer: NodeId): void {
    const delivery = this.#deliveries.get(peer);
    if (delivery === undefined) {
      return;
    }
    if (delivery.transfer === null) {
      this.#end(delivery, 0);
    } else {
      delivery.transfer.onUnreachable();
    }
  }

  /** Called when this node loses leadership or stops. */
  stopAll(): void {
    for (const to of this.#deliveries.keys()) {
      this.#stop(to);
    }
    this.#parts.catchUps.clear();
  }

  #open(delivery: Delivery): void {
    const { catalog, catchUps, startFor, build } = this.#parts;
    if (delivery.isOpening || !this.#isCurrent(delivery)) {
      return;
    }
    const meta = startFor(delivery.leastIndex);
    if (meta === null) {
      delivery.isWaiting = true;
      delivery.builds++;
      this.#releaseSlot(delivery);
      build();
      return;
    }
    delivery.isOpening = true;
    catchUps.begin(delivery.to, meta.index);
    catalog.read(meta).then(
      (reader) => {
        delivery.isOpening = false;
        if (!this.#isCurrent(delivery) || delivery.transfer !== null) {
          reader.close().catch(() => {
            // Failing to close a reader loses no data.
          });
          return;
        }
        const { nodeId, term, levelAt, options, nowMs, send } = this.#parts;
        const limits = {
          chunkBytes: options.snapshotChunkBytes,
          windowChunks: options.snapshotWindowChunks,
          timeoutMs: options.snapshotTimeoutMs,
        };
        const level = levelAt(meta.index);
        const route = { from: nodeId, to: delivery.to, term: term(), level };
        const events = {
          send,
          done: (index: number) => this.#end(delivery, index),
          postponed: () => this.#postpone(delivery),
          failed: (error: unknown) => this.#onFailed(delivery, meta, error),
        };
        delivery.transfer = new SnapshotTransfer(route, reader, limits, events, nowMs());
        delivery.transfer.begin();
      },
      (error: unknown) => {
        delivery.isOpening = false;
        this.#onFailed(delivery, meta, error);
      },
    );
  }

  #onFailed(delivery: Delivery, meta: SnapshotMeta, error: unknown): void {
    const { groupId, logger, catalog } = this.#parts;
    if (isSnapshotDamaged(error) || isSnapshotNotFound(error)) {
      catalog.discard(meta, error);
    } else {
      const { to } = delivery;
      logger.info({ groupId, peer: to, id: meta.id, err: error }, "failed to send a snapshot");
    }
    this.#end(delivery, 0);
  }

  #postpone(delivery: Delivery): void {
    delivery.transfer = null;
    this.#releaseSlot(delivery);
    delivery.retryAtMs = this.#parts.nowMs() + this.#parts.options.heartbeatMs;
  }

  #end(delivery: Delivery, index: number): void {
    if (this.#isCurrent(delivery)) {
      const { catchUps, lastIndex, nowMs } = this.#parts;
      this.#stop(delivery.to);
      if (index > 0) {
        catchUps.follow(delivery.to, lastIndex(), nowMs());
      } else {
        catchUps.fail(delivery.to, nowMs());
      }
      this.#parts.onInput({ kind: InputKind.snapshotSent, to: delivery.to, index });
    }
  }

  #stop(to: NodeId): void {
    const delivery = this.#deliveries.get(to);
    if (delivery === undefined) {
      return;
    }
    this.#deliveries.delete(to);
    delivery.transfer?.close();
    if (!this.#parts.slots.cancelSend(delivery.begin)) {
      this.#releaseSlot(delivery);
    }
  }

  #releaseSlot(delivery: Delivery): void {
    if (delivery.hasSlot) {
      delivery.hasSlot = false;
      this.#parts.slots.releaseSend();
    }
  }

  #isCurrent(delivery: Delivery): boolean {
    return this.#deliveries.get(delivery.to) === delivery;
  }
}
