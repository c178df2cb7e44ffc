import { InputKind } from "../../core/input.ts";
import { MessageKind, type NodeId, type SnapshotReply } from "../../core/message.ts";
import { Role } from "../../core/output.ts";
import { LOG_START_ID } from "../../core/replication/snapshotting.ts";
import {
  isSnapshotDamaged,
  isSnapshotNotFound,
  type SnapshotMeta,
} from "../../log/snapshot-store.ts";
import { CatchUps } from "./catch-ups.ts";
import type { SnapshotParts } from "./snapshot-parts.ts";
import { SnapshotTransfer } from "./snapshot-transfer.ts";

/** Compaction deletes a store's snapshot, so it waits while an interrupted transfer can resume. */
const STORE_RETRIES = 5;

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
  /** Every intact snapshot would make the follower skip retained entries. */
  isWithheld: boolean;
  /** The commit index while it is withheld, and since when later entries have waited. */
  stalled: { readonly index: number; readonly sinceMs: number } | null;
  /** When a withheld follower is offered the start of the log. */
  offerAtMs: number;
  isOpening: boolean;
  retryAtMs: number;
  transfer: SnapshotTransfer | null;
}

/** Sends snapshots to followers independently, within the host's concurrency limit. */
export class SnapshotSender {
  readonly #parts: SnapshotParts;
  readonly #openedIndex: number;
  readonly #build: () => void;
  readonly #catchUps: CatchUps;
  readonly #deliveries = new Map<NodeId, Delivery>();

  /** `openedIndex` is the applied index at the start. `build` requests a snapshot, and `onSnapshot` must follow it. */
  constructor(parts: SnapshotParts, openedIndex: number, build: () => void) {
    this.#parts = parts;
    this.#openedIndex = openedIndex;
    this.#build = build;
    const retries = parts.syncState === undefined ? 0 : STORE_RETRIES;
    this.#catchUps = new CatchUps(parts.options.snapshotTimeoutMs, retries);
  }

  /** The first index that the log must keep for the followers that are catching up. */
  firstNeeded(): number {
    return this.#catchUps.firstNeeded((id) => this.#matchOf(id), this.#parts.clock.nowMs());
  }

  #matchOf(id: NodeId): number {
    return this.#parts.core.progress().find((peer) => peer.id === id)?.matchIndex ?? 0;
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
      isWithheld: false,
      stalled: null,
      offerAtMs: 0,
      isOpening: false,
      retryAtMs: Infinity,
      transfer: null,
    };
    this.#deliveries.set(to, delivery);
    this.#parts.slots.requestSend(begin);
  }

  onReply(reply: SnapshotReply): void {
    this.#deliveries.get(reply.from)?.transfer?.onReply(reply, this.#parts.clock.nowMs());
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
    const { core, clock } = this.#parts;
    const nowMs = clock.nowMs();
    for (const delivery of this.#deliveries.values()) {
      if (core.role !== Role.leader || !core.progress().some(({ id }) => id === delivery.to)) {
        this.#stop(delivery.to);
        this.#catchUps.end(delivery.to);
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
    this.#catchUps.clear();
  }

  #open(delivery: Delivery): void {
    const { catalog, core, clock, options, send, firstRetainedIndex } = this.#parts;
    if (delivery.isOpening || !this.#isCurrent(delivery)) {
      return;
    }
    const replayable = this.#parts.stateMachine.firstReplayableIndex?.() ?? 0;
    // An older snapshot would leave entries to replay that an earlier process has applied.
    const replayBase = replayable === 0 ? 0 : Math.max(replayable - 1, this.#openedIndex);
    const firstIndex = Math.max(core.firstIndex, this.#parts.integrity?.replicableIndex ?? 0);
    const leastIndex = Math.max(delivery.leastIndex, firstIndex - 1, replayBase);
    const meta = catalog.startFor(leastIndex, firstRetainedIndex());
    if (meta === null) {
      delivery.isWaiting = true;
      delivery.builds++;
      this.#releaseSlot(delivery);
      this.#build();
      return;
    }
    const heldIndex = Math.max(delivery.leastIndex, this.#matchOf(delivery.to));
    const skipsRetained = meta.index >= firstRetainedIndex() && meta.index > heldIndex;
    if (skipsRetained && delivery.leastIndex > 0) {
      // The follower has asked for a snapshot, but this one would replace its log. It gets the entries first, and asks again.
      this.#end(delivery, heldIndex);
      return;
    }
    if (skipsRetained && replayable === 0 && !this.#mustSeed(delivery)) {
      this.#withhold(delivery, firstIndex > firstRetainedIndex());
      if (clock.nowMs() >= delivery.offerAtMs) {
        delivery.offerAtMs = clock.nowMs() + options.electionTimeoutMaxMs;
        this.#offerLogStart(delivery, firstIndex - 1, meta).catch((err: unknown) =>
          this.#onFailed(delivery, meta, err),
        );
      }
      return;
    }
    delivery.isWithheld = false;
    delivery.isOpening = true;
    this.#catchUps.begin(delivery.to, meta.index);
    catalog.read(meta).then(
      (reader) => {
        delivery.isOpening = false;
        if (!this.#isCurrent(delivery) || delivery.transfer !== null) {
          reader.close().catch(() => {
            // Failing to close a reader loses no data.
          });
          return;
        }
        const limits = {
          chunkBytes: options.snapshotChunkBytes,
          windowChunks: options.snapshotWindowChunks,
          timeoutMs: options.snapshotTimeoutMs,
        };
        const level = core.levelAt(meta.index);
        const route = { from: core.id, to: delivery.to, term: core.term, level };
        const events = {
          send,
          done: (index: number) => this.#end(delivery, index),
          postponed: () => this.#postpone(delivery),
          failed: (error: unknown) => this.#onFailed(delivery, meta, error),
        };
        delivery.transfer = new SnapshotTransfer(route, reader, limits, events, clock.nowMs());
        delivery.transfer.begin();
      },
      (error: unknown) => {
        delivery.isOpening = false;
        this.#onFailed(delivery, meta, error);
      },
    );
  }

  /** Lets a follower continue after `index`, although the oldest snapshot is `later`. */
  async #offerLogStart(delivery: Delivery, index: number, later: SnapshotMeta): Promise<void> {
    const { core, firstRetainedIndex, log, send } = this.#parts;
    const { to } = delivery;
    const [first] = index < firstRetainedIndex() ? await log.read(index + 1, index + 1, 1) : [];
    if (
      first === undefined ||
      !this.#isCurrent(delivery) ||
      !delivery.isWithheld ||
      core.termAt(index) <= 0
    ) {
      return;
    }
    const bytes = Buffer.alloc(0);
    // Otherwise the entries have a configuration.
    const { membership, membershipIndex } =
      later.membershipIndex <= index ? later : { membership: bytes, membershipIndex: 0 };
    const route = { kind: MessageKind.snapshotChunk, from: core.id, to, term: core.term };
    const start = { index, indexTerm: core.termAt(index), chain: first.prevChain, timestampMs: 0 };
    const content = { id: LOG_START_ID, byteLength: 0, offset: 0, bytes };
    send({
      ...route,
      ...start,
      ...content,
      membership,
      membershipIndex,
      level: core.levelAt(index),
    });
    this.#end(delivery, index);
  }

  /**
   * A leader that lacks retained entries seeds a voter only if the group cannot commit without it, and only if the voter's log ends
   * before the retained entries, so that the snapshot replaces no copy of them.
   */
  #mustSeed(delivery: Delivery): boolean {
    const { clock, core, firstRetainedIndex, integrity, options } = this.#parts;
    const { commitIndex: index, configuration, lastIndex } = core;
    if (delivery.stalled?.index !== index || index === lastIndex) {
      delivery.stalled = { index, sinceMs: clock.nowMs() };
    }
    return (
      clock.nowMs() - delivery.stalled.sinceMs > options.electionTimeoutMaxMs &&
      !configuration.observers.includes(delivery.to) &&
      Math.max(core.firstIndex, integrity?.replicableIndex ?? 0) > firstRetainedIndex() &&
      core
        .progress()
        .some(({ id, nextIndex }) => id === delivery.to && nextIndex <= firstRetainedIndex())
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

  #withhold(delivery: Delivery, lacksEntries: boolean): void {
    const { groupId, logger } = this.#parts;
    if (!delivery.isWithheld) {
      logger[lacksEntries ? "error" : "info"](
        { groupId, peer: delivery.to },
        "a follower cannot catch up, because no intact snapshot precedes the retained entries",
      );
    }
    delivery.isWithheld = true;
    this.#postpone(delivery);
  }

  #postpone(delivery: Delivery): void {
    delivery.transfer = null;
    this.#releaseSlot(delivery);
    delivery.retryAtMs = this.#parts.clock.nowMs() + this.#parts.options.heartbeatMs;
  }

  #end(delivery: Delivery, index: number): void {
    if (this.#isCurrent(delivery)) {
      const { core, clock } = this.#parts;
      this.#stop(delivery.to);
      if (index > 0) {
        this.#catchUps.follow(delivery.to, core.lastIndex, clock.nowMs());
      } else {
        this.#catchUps.fail(delivery.to, clock.nowMs());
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
