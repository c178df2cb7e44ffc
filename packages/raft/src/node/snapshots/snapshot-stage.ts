import { InputKind } from "../../core/input.ts";
import { type NodeId, type SnapshotReply, SnapshotStatus } from "../../core/message.ts";
import type { SnapshotWork } from "../../core/output.ts";
import type { SnapshotMeta } from "../../log/snapshot-store.ts";
import { SnapshotInstaller } from "./snapshot-installer.ts";
import { SnapshotManager, type SnapshotManagerEvents } from "./snapshot-manager.ts";
import type { SnapshotParts } from "./snapshot-parts.ts";
import { SnapshotReceiver } from "./snapshot-receiver.ts";
import { SnapshotSender } from "./snapshot-sender.ts";

/** After this many failed builds in a row, another member should serve the follower. */
const MAX_FAILURES = 3;

/** Coordinates taking, retaining, sending, receiving and installing a group's snapshots. */
export class SnapshotStage implements SnapshotManagerEvents {
  readonly #parts: SnapshotParts;
  readonly #manager: SnapshotManager;
  readonly #installer: SnapshotInstaller;
  /** Most groups never transfer a snapshot, so these are created when they are first needed. */
  #sender: SnapshotSender | null = null;
  #receiver: SnapshotReceiver | null = null;
  readonly #openedIndex: number;

  constructor(parts: SnapshotParts) {
    this.#parts = parts;
    this.#openedIndex = parts.applies.appliedIndex;
    this.#manager = new SnapshotManager(parts, this);
    this.#installer = new SnapshotInstaller(parts);
    this.#limitReplication();
  }

  /** A follower that needs earlier entries gets a snapshot. */
  #limitReplication(): void {
    const { core, integrity, stateMachine } = this.#parts;
    const replayable = stateMachine.firstReplayableIndex?.() ?? 0;
    core.setFirstReplayableIndex(Math.max(replayable, integrity?.replicableIndex ?? 0));
  }

  onBuilt(): void {
    this.#sender?.onSnapshot();
  }

  firstNeeded(): number {
    return this.#sender?.firstNeeded() ?? Infinity;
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

  get wouldReplayOldEntries(): boolean {
    return this.#manager.wouldReplayOldEntries;
  }

  /** Executes the core's snapshot work. `sequence` identifies the write of the same output, or is 0 if it had none. */
  execute(work: Readonly<SnapshotWork>, sequence: number): void {
    for (const to of work.sends) {
      const isWanted = ({ from, status }: SnapshotReply): boolean =>
        from === to && status === SnapshotStatus.wanted;
      this.#sender ??= new SnapshotSender(this.#parts, this.#openedIndex, () =>
        this.#manager.want(),
      );
      this.#sender.start(to, work.replies.find(isWanted)?.index ?? 0);
    }
    for (const chunk of work.chunks) {
      this.#receiver ??= new SnapshotReceiver(this.#parts, (meta) => this.#manager.received(meta));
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
    const { clock, core, log, onInput, stateMachine } = this.#parts;
    const nowMs = clock.nowMs();
    if (this.#sender?.isIdle === false) {
      this.#sender.onTick();
    }
    this.#receiver?.onTick(nowMs);
    this.#limitReplication();
    if (log.firstIndex > core.firstIndex) {
      const { firstIndex } = log;
      onInput({ kind: InputKind.headDropped, firstIndex });
    }
    if (!this.#installer.isBusy) {
      // Without a leader, the replica must be able to campaign, because only its log may be complete.
      const { index = 0, wantsSnapshot = false } = stateMachine.blockedEntry ?? {};
      core.wantSnapshot(wantsSnapshot && core.leaderId !== 0 ? index : 0);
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
    this.#sender?.stopAll();
    this.#receiver?.close();
    this.#installer.close();
    this.#manager.close();
  }
}
