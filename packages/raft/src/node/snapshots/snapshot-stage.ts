import { InputKind } from "../../core/input.ts";
import {
  MessageKind,
  type NodeId,
  type SnapshotChunk,
  type SnapshotReply,
  SnapshotStatus,
} from "../../core/message.ts";
import { Role, type SnapshotBase, type SnapshotWork } from "../../core/output.ts";
import { KNOWN_LEVEL } from "../../entry/level-payload.ts";
import { RaftError } from "../../errors.ts";
import type { SnapshotMeta } from "../../log/snapshot-store.ts";
import { CatchUps } from "./catch-ups.ts";
import { SnapshotInstaller } from "./snapshot-installer.ts";
import { SnapshotManager, type SnapshotManagerEvents } from "./snapshot-manager.ts";
import type { SnapshotParts } from "./snapshot-parts.ts";
import { SnapshotReceiver } from "./snapshot-receiver.ts";
import { SnapshotSender } from "./snapshot-sender.ts";

/** Compaction deletes a store's snapshot, so it waits while an interrupted transfer can resume. */
const STORE_RETRIES = 5;
/** After this many failed builds in a row, another member should serve the follower. */
const MAX_FAILURES = 3;

/** Coordinates taking, retaining, sending, receiving and installing a group's snapshots. */
export class SnapshotStage implements SnapshotManagerEvents {
  readonly #parts: SnapshotParts;
  readonly #manager: SnapshotManager;
  readonly #installer: SnapshotInstaller;
  /** Most groups never transfer a snapshot, so these are created when they are first needed. */
  #sender: SnapshotSender | null = null;
  #catchUps: CatchUps | null = null;
  #receiver: SnapshotReceiver | null = null;
  /** The applied index at the start. An older snapshot would leave entries to replay that an earlier process has applied. */
  readonly #openedIndex: number;
  #isClosed = false;

  constructor(parts: SnapshotParts) {
    this.#parts = parts;
    this.#openedIndex = parts.applies.appliedIndex;
    this.#manager = new SnapshotManager(parts, this);
    this.#installer = new SnapshotInstaller(parts);
    parts.core.setFirstReplayableIndex(parts.firstReplayableIndex?.() ?? 0);
  }

  onBuilt(): void {
    this.#sender?.onSnapshot();
  }

  firstNeeded(): number {
    const { core, clock } = this.#parts;
    const matchOf = (id: NodeId): number =>
      core.progress().find((peer) => peer.id === id)?.matchIndex ?? 0;
    return this.#catchUps?.firstNeeded(matchOf, clock.nowMs()) ?? Infinity;
  }

  #createSender(): SnapshotSender {
    const parts = this.#parts;
    const { core, catalog, slots, options, clock, logger, groupId } = parts;
    const retries = parts.syncState === undefined ? 0 : STORE_RETRIES;
    this.#catchUps = new CatchUps(options.snapshotTimeoutMs, retries);
    const leastReplayBase = (): number => {
      const first = parts.firstReplayableIndex?.() ?? 0;
      return first === 0 ? 0 : Math.max(first - 1, this.#openedIndex);
    };
    return new SnapshotSender({
      groupId,
      nodeId: core.id,
      catalog,
      slots,
      catchUps: this.#catchUps,
      options,
      logger,
      nowMs: () => clock.nowMs(),
      term: () => core.term,
      lastIndex: () => core.lastIndex,
      levelAt: (index) => core.levelAt(index),
      startFor: (leastIndex) =>
        catalog.startFor(
          Math.max(leastIndex, core.firstIndex - 1, leastReplayBase()),
          parts.firstRetainedIndex(),
        ),
      isFollower: (id) => core.role === Role.leader && core.progress().some((p) => p.id === id),
      build: () => this.#manager.want(),
      send: parts.send,
      onInput: parts.onInput,
    });
  }

  #createReceiver(): SnapshotReceiver {
    const { catalog, slots, options, logger, groupId } = this.#parts;
    return new SnapshotReceiver(catalog.store, slots, options, {
      respond: (chunk, status, offset) => this.#respond(chunk, status, offset),
      prepare: ({ level = 0 }) => this.#prepare(level),
      received: (meta, level) => this.#onReceived(meta, level),
      failed: (error) =>
        logger.error({ groupId, err: error }, "failed to store a received snapshot"),
    });
  }

  /** The newest local snapshot. */
  get newest(): SnapshotMeta | null {
    return this.#parts.catalog.newest;
  }

  /** A snapshot is being transferred or built, or has been requested. */
  get isBusy(): boolean {
    return (
      this.#sender?.isIdle === false || this.#receiver?.isActive === true || this.#manager.isBusy
    );
  }

  /** A follower needs a snapshot, and this node keeps failing to build one. */
  get isFailing(): boolean {
    return this.#manager.failures >= MAX_FAILURES && this.#sender?.isStarved === true;
  }

  /** Executes the core's snapshot work. `sequence` identifies the write of the same output, or is 0 if it had none. */
  execute(work: Readonly<SnapshotWork>, sequence: number): void {
    for (const to of work.sends) {
      const isWanted = ({ from, status }: SnapshotReply): boolean =>
        from === to && status === SnapshotStatus.wanted;
      this.#sender ??= this.#createSender();
      this.#sender.start(to, work.replies.find(isWanted)?.index ?? 0);
    }
    for (const chunk of work.chunks) {
      this.#receiver ??= this.#createReceiver();
      this.#receiver.onChunk(chunk, this.#parts.clock.nowMs());
    }
    for (const reply of work.replies) {
      this.#sender?.onReply(reply);
    }
    if (work.install !== null) {
      this.#installer.install(work.install, sequence);
    }
  }

  onPersisted(sequence: number): void {
    this.#installer.onPersisted(sequence);
  }

  onUnreachable(peer: NodeId): void {
    this.#sender?.onUnreachable(peer);
  }

  onLeadershipLost(): void {
    this.#sender?.stopAll();
  }

  /** Runs between turns, when the state machine is at the applied index. */
  onTick(): void {
    const { clock, core, log, onInput } = this.#parts;
    const nowMs = clock.nowMs();
    if (this.#sender?.isIdle === false) {
      this.#sender.onTick();
    }
    this.#receiver?.onTick(nowMs);
    core.setFirstReplayableIndex(this.#parts.firstReplayableIndex?.() ?? 0);
    if (log.firstIndex > core.firstIndex) {
      const { firstIndex } = log;
      onInput({ kind: InputKind.headDropped, firstIndex });
    }
    if (core.isStateMissing) {
      this.#installer.askForOne(nowMs, this.#receiver?.isActive === true);
      this.#manager.expire(
        nowMs,
        "the replica has no state and is waiting for a snapshot from the leader",
      );
    } else {
      this.#manager.onTick(nowMs);
    }
  }

  /** Takes a snapshot at the next tick, regardless of the policy. Resolves when it is durable. */
  take(): Promise<SnapshotMeta> {
    return this.#manager.take();
  }

  close(): void {
    this.#isClosed = true;
    this.#sender?.stopAll();
    this.#receiver?.close();
    this.#installer.close();
    this.#manager.close();
  }

  #respond(chunk: SnapshotChunk, status: SnapshotStatus, offset: number): void {
    const { core, send } = this.#parts;
    if (!this.#isClosed) {
      send({
        kind: MessageKind.snapshotReply,
        from: core.id,
        to: chunk.from,
        term: core.term,
        status,
        id: chunk.id,
        offset,
        index: status === SnapshotStatus.installed ? chunk.index : core.commitIndex,
      });
    }
  }

  /** Records the snapshot's feature level before storing it, so that older versions do not open the data. */
  async #prepare(level: number): Promise<void> {
    const { groupId, log } = this.#parts;
    if (level > KNOWN_LEVEL) {
      throw new RaftError({ code: "DT_RAFT_LEVEL", groupId, level, version: "", nodeIds: [] });
    }
    if (level > 0) {
      await log.raiseLevel?.(level);
    }
  }

  #onReceived(meta: SnapshotMeta, level: number): void {
    this.#manager.received(meta);
    const { byteLength: _, id: __, ...of } = meta;
    const base: SnapshotBase = { ...of, level };
    this.#parts.onInput({ kind: InputKind.snapshotReceived, base });
  }
}
