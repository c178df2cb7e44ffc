// Hot path: per turn. Bench: apps/bench raft.
import { type Clock, type FiberGen, sleepUntilShutdown } from "@dt/fiber";
import { InputKind } from "../core/input.ts";
import type { IoId } from "../core/log/log-state.ts";
import { type Message, MessageKind } from "../core/message.ts";
import { type Output, Role, type SnapshotWork } from "../core/output.ts";
import { emptyOutput } from "../core/take.ts";
import type { BaseGroupConfig, GroupDeps } from "./group-config.ts";
import { TurnTimes } from "./scheduler/group-meter.ts";
import type { GroupParts } from "./group-parts.ts";
import { type GroupTicks, MAINTENANCE_BYTES } from "./scheduler/group-ticks.ts";
import { ReadFastPath } from "./pipeline/read-fast-path.ts";
import type { GroupQuiescence } from "./quiesce/group-quiescence.ts";
import type { StateMachine } from "./state-machine.ts";
import type { TurnTaker } from "./scheduler/turn-signal.ts";
import type { WriteListener } from "./pipeline/write-stage.ts";

/** Turns never overlap, and the core keeps no input, so all groups share these. */
const OUTPUT = emptyOutput();
const APPLIED = { kind: InputKind.applied, index: 0 };

/**
 * Runs a group in turns. A turn steps the core with everything that arrived since the last turn, executes the core's output, applies
 * the committed entries and responds. Only `ReadFastPath` handles messages outside a turn.
 */
export class GroupLoop<R> implements TurnTaker, WriteListener {
  readonly #parts: GroupParts<R>;
  readonly #quiescence: GroupQuiescence;
  /** Null for a group without a meter. */
  readonly #times: TurnTimes | null;
  readonly #clock: Clock;
  readonly #stateMachine: StateMachine<R>;
  #isInTurn = false;
  /** When the total of written bytes reaches this, the group requests an early tick. */
  #maintenanceBytes = 0;
  readonly #config: BaseGroupConfig<R>;
  readonly #deps: GroupDeps;
  readonly #ticks: GroupTicks<R>;
  /** Stops the group after a fatal error. */
  readonly #onError: (cause: unknown) => void;
  readonly #readFastPath: ReadFastPath<R>;
  #nextRetryMs = 0;
  /** The last leader that was logged; 0 for none. */
  #leaderId = 0;
  /** The last other node that this one has followed; 0 for none. */
  followedId = 0;
  /** Run deferred, because a signal given within a turn starts the next turn without letting other work run. */
  readonly #resume = (): void => this.#parts.signal.give();

  constructor(
    config: BaseGroupConfig<R>,
    deps: GroupDeps,
    parts: GroupParts<R>,
    ticks: GroupTicks<R>,
    onError: (cause: unknown) => void,
  ) {
    this.#config = config;
    this.#deps = deps;
    this.#parts = parts;
    this.#ticks = ticks;
    this.#onError = onError;
    this.#quiescence = ticks.quiescence;
    this.#clock = deps.clock;
    this.#stateMachine = config.stateMachine;
    parts.writes.listener = this;
    this.#readFastPath = new ReadFastPath(parts, ticks, deps.clock);
    const { clock, meter } = deps;
    this.#times =
      meter === undefined
        ? null
        : new TurnTimes(config.groupId, meter, parts.core, () => clock.nowMs());
  }

  /** The group's fiber. Turns run for as long as it is alive. */
  *run(): FiberGen<void> {
    const { hooks, signal } = this.#parts;
    signal.start(this);
    try {
      yield* sleepUntilShutdown();
    } finally {
      signal.stop();
      hooks?.stop();
    }
  }

  turn(): void {
    const { hooks, availability } = this.#parts;
    if (availability.stopped === null) {
      this.#isInTurn = true;
      this.#turn();
      hooks?.afterTurn();
      this.#isInTurn = false;
    }
  }

  /** Schedules a retry of the writes after the disk was full. */
  onNoSpace(): void {
    this.#nextRetryMs = this.#clock.nowMs() + this.#config.options.noSpaceRetryMs;
    this.#ticks.hurry();
  }

  onMessage(message: Message): void {
    const { inbox, disk, signal, availability } = this.#parts;
    const { kind } = message;
    if (kind === MessageKind.heartbeatReply) {
      disk.onReply(message);
    } else if (kind === MessageKind.heartbeat) {
      disk.onHeartbeat(message);
    }
    try {
      if (!this.#isInTurn && availability.stopped === null) {
        if (this.#quiescence.isQuiescent) {
          this.#quiescence.wake();
        }
        const isHeartbeat = kind === MessageKind.heartbeat || kind === MessageKind.heartbeatReply;
        if (isHeartbeat && this.#readFastPath.tryHandle(message)) {
          return;
        }
      }
      inbox.message(message);
      signal.give();
    } catch (cause) {
      this.#onError(cause);
    }
  }

  onPersisted(io: IoId): void {
    const { inbox, signal, snapshots } = this.#parts;
    try {
      snapshots?.onPersisted(io.sequence);
      inbox.persisted(io);
      signal.give();
    } catch (cause) {
      this.#onError(cause);
    }
  }

  #turn(): void {
    if (this.#quiescence.isQuiescent) {
      this.#quiescence.wake();
    }
    const { executor, core, availability, proposals, reads, adminRequests, signal } = this.#parts;
    const nowMs = this.#clock.nowMs();
    const wallMs = this.#clock.wallMs();
    const wasTransferring = core.transferTo !== 0;
    this.#stepArrived(nowMs, wallMs);
    proposals.step(core.role === Role.leader, nowMs, wallMs);
    executor.isAwaited = core.role !== Role.leader && this.#stateMachine.isAwaited === true;
    if (reads.queue.count > 0) {
      reads.step(nowMs, wallMs);
    }
    while (availability.stopped === null && core.hasOutput) {
      const output = core.takeInto(OUTPUT);
      if (output.leadershipLost) {
        // Respond to the proposals that are already committed.
        this.#apply(nowMs, wallMs, true);
        proposals.loseLeadership(wasTransferring, nowMs);
      }
      this.#execute(output);
    }
    executor.endTurn();
    this.#apply(nowMs, wallMs, reads.queue.count > 0);
    if (reads.queue.count > 0 && (core.isRemoved || core.isForsaken(nowMs))) {
      // This node will never apply the entries that these reads are waiting for.
      reads.queue.failAll(availability.notLeader);
    }
    availability.followMembership();
    proposals.releaseHeld(nowMs);
    if (adminRequests.isBusy) {
      adminRequests.onTurn();
    }
    this.#times?.afterTurn(nowMs);
    const isAwaited = adminRequests.isBusy || reads.queue.count > 0;
    if (isAwaited || !proposals.isFlowing || core.transferTo !== 0) {
      this.#ticks.hurry();
    }
    if (core.hasOutput) {
      signal.give();
    }
    this.#readFastPath.watchRound();
  }

  #stepArrived(nowMs: number, wallMs: number): void {
    const { inbox, core, writes } = this.#parts;
    inbox.stepInto(core, nowMs, wallMs);
    if (writes.isFull && nowMs >= this.#nextRetryMs) {
      this.#nextRetryMs = nowMs + this.#config.options.noSpaceRetryMs;
      writes.retry();
    }
  }

  #execute(output: Output): void {
    const { executor, writes } = this.#parts;
    const { answers, configuration, level, roleChange, snapshots, witnessCalls, write } = output;
    if (level !== null || roleChange !== null || configuration !== null || output.leadershipLost) {
      this.#noteChanges(output);
    }
    if (answers.length > 0) {
      this.#parts.adminRequests.onResponses(answers);
    }
    executor.execute(output);
    for (const call of witnessCalls) {
      this.#parts.witnesses().call(call);
    }
    if (snapshots !== null) {
      this.#ticks.hurry();
      this.#executeSnapshotWork(snapshots, write?.io.sequence ?? 0);
    }
    if (write !== null && writes.totalBytes >= this.#maintenanceBytes) {
      this.#maintenanceBytes = writes.totalBytes + MAINTENANCE_BYTES;
      this.#ticks.hurry();
    }
  }

  #noteChanges(output: Output): void {
    const { groupId, nodeId } = this.#config;
    const { writes, snapshots, availability } = this.#parts;
    this.#ticks.hurry();
    if (output.level !== null) {
      this.#deps.logger.info(
        { groupId, featureLevel: output.level },
        "log reached a new feature level",
      );
      writes.level = Math.max(writes.level, output.level);
      this.#deps.transport.setLevel?.(groupId, output.level);
    }
    if (output.leadershipLost) {
      snapshots?.onLeadershipLost();
    }
    if (output.roleChange !== null || output.configuration !== null) {
      availability.onLeaderChange();
    }
    if (output.roleChange !== null) {
      // Log leaderless rounds at debug level. They repeat indefinitely, possibly in thousands of groups.
      const { leaderId } = output.roleChange;
      const level = leaderId === 0 && this.#leaderId === 0 ? "debug" : "info";
      this.#leaderId = leaderId;
      if (leaderId !== 0 && leaderId !== nodeId) {
        this.followedId = leaderId;
      }
      if (leaderId === nodeId) {
        this.#parts.ownCommit.onElected();
      }
      this.#deps.logger[level]({ groupId, nodeId, ...output.roleChange }, "role changed");
    }
    if (output.configuration !== null) {
      this.#deps.transport.setMembers(groupId, output.configuration.members);
    }
  }

  #executeSnapshotWork(work: Readonly<SnapshotWork>, sequence: number): void {
    const { snapshots, onInput } = this.#parts;
    if (snapshots !== null) {
      snapshots.execute(work, sequence);
      return;
    }
    for (const to of work.sends) {
      onInput({ kind: InputKind.snapshotSent, to, index: 0 });
    }
  }

  #apply(nowMs: number, wallMs: number, isHurried: boolean): void {
    const { applies, core, reads } = this.#parts;
    const before = applies.appliedIndex;
    const hasMore =
      this.#times === null ? applies.run(isHurried) : this.#times.run(applies, isHurried);
    const index = applies.appliedIndex;
    if (index > before) {
      APPLIED.index = index;
      core.step(APPLIED, nowMs, wallMs);
    }
    // A snapshot also moves the applied index, possibly past the entry whose digest is awaited.
    if (index >= applies.holdIndex) {
      this.#parts.inspector.afterApply();
    }
    reads.queue.serve(applies.readableIndex);
    if (hasMore) {
      this.#clock.defer(this.#resume);
    }
  }
}
