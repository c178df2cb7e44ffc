// Hot path: per turn. Bench: apps/bench raft.
import { type Clock, type FiberGen, sleepUntilShutdown } from "@dt/fiber";
import { type Input, InputKind, type IoId } from "../core/input.ts";
import {
  type Append,
  type Heartbeat,
  type HeartbeatReply,
  type Message,
  MessageKind,
} from "../core/message.ts";
import { type Output, Role, type SnapshotWork } from "../core/output.ts";
import { type Cruiser, GroupCruise } from "./cruise/group-cruise.ts";
import type { GroupConfig, GroupDeps } from "./group-config.ts";
import { TurnTimes } from "./group-meter.ts";
import type { GroupParts } from "./group-parts.ts";
import { type GroupTicks, LOOK_BYTES, TICK } from "./group-ticks.ts";
import { outsideCalls } from "./sessions/session-call.ts";
import type { GroupSleep } from "./sleep/group-sleep.ts";
import type { StateMachine } from "./state-machine.ts";
import type { TurnTaker } from "./turn-signal.ts";
import type { WriteListener } from "./write-stage.ts";

/** A follower puts off the applying of fewer entries than this. */
const LATER_ENTRIES = 32;

/**
 * Runs a group turn by turn: each steps the core with everything that arrived since the last one, does what it says,
 * applies, answers. Nothing else touches the core or the state machine.
 */
export class GroupLoop<R> implements TurnTaker, WriteListener, Cruiser {
  /** Null for a group that cannot cruise. */
  readonly cruise: GroupCruise<R> | null;
  readonly #parts: GroupParts<R>;
  readonly #sleep: GroupSleep;
  /** Null for a group without a meter. */
  readonly times: TurnTimes | null;
  readonly #clock: Clock;
  readonly #stateMachine: StateMachine<R>;
  #isInTurn = false;
  /** After the last turn nobody waited for more than the other members and the disk. */
  #isPlain = false;
  /** With so many bytes written the group is looked at soon. */
  #lookBytes = 0;
  readonly #config: GroupConfig<R>;
  readonly #deps: GroupDeps;
  readonly #ticks: GroupTicks<R>;
  /** The group cannot go on. */
  readonly onError: (cause: unknown) => void;
  #isRoundTimed = false;
  #isRoundAsked = false;
  #nextRetryMs = 0;
  /** As the log of the program says; 0 for none. */
  #leaderId = 0;
  /** A signal given within a turn is followed by the next one at once: nothing else would run in between. */
  readonly #goOn = (): void => this.#parts.signal.give();

  /** After what arrived in this turn of the event loop, so that all its reads share the round. */
  readonly #defer = (work: () => void): void => this.#clock.defer(work);
  readonly #beginRound = (): void => {
    this.#isRoundAsked = false;
    if (this.#parts.standing.stopped === null) {
      this.#roundTurn();
    }
  };

  readonly #armRoundTimer = (): void => {
    const { core, standing } = this.#parts;
    this.#isRoundTimed = core.roundDueMs !== Infinity && standing.stopped === null;
    if (this.#isRoundTimed) {
      this.#clock.setTimer(core.roundDueMs, this.#onRoundTimer);
    }
  };
  readonly #onRoundTimer = (): void => {
    const { core, onInput } = this.#parts;
    this.#isRoundTimed = false;
    if (this.#clock.nowMs() >= core.roundDueMs) {
      onInput(TICK);
    } else {
      this.#timeRound();
    }
  };

  constructor(
    config: GroupConfig<R>,
    deps: GroupDeps,
    parts: GroupParts<R>,
    ticks: GroupTicks<R>,
    onError: (cause: unknown) => void,
  ) {
    this.#config = config;
    this.#deps = deps;
    this.#parts = parts;
    this.#ticks = ticks;
    this.onError = onError;
    this.#sleep = ticks.sleep;
    this.#clock = deps.clock;
    this.#stateMachine = config.stateMachine;
    parts.writes.listener = this;
    parts.reads.onWaiting = () => this.#askRound();
    const { clock, meter } = deps;
    this.times =
      meter === undefined
        ? null
        : new TurnTimes(config.groupId, meter, parts.core, () => clock.nowMs());
    const { cruising: groups, transport } = deps;
    const log = parts.mayLag ? config.log.bundles : undefined;
    this.cruise =
      groups === undefined || log === undefined
        ? null
        : GroupCruise.of(config, parts, this, { groups, log, transport });
    ticks.cruise = this.cruise;
  }

  /** The group's fiber: there are turns as long as it lives. */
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
    const { hooks, standing } = this.#parts;
    if (standing.stopped === null) {
      this.#isInTurn = true;
      this.cruise?.endCruise();
      this.#turn();
      hooks?.afterTurn();
      this.cruise?.afterTurn();
      this.#isInTurn = false;
    }
  }

  isCalm(): boolean {
    return this.#parts.standing.refusal === null && !this.#ticks.isTimed();
  }

  catchUp(): boolean {
    if (this.#isInTurn) {
      return false;
    }
    this.#sleep.wake();
    this.#parts.signal.takeNow();
    return true;
  }

  look(nowMs: number): void {
    try {
      this.#ticks.lookIfDue(nowMs);
    } catch (cause) {
      this.cruise?.fail(cause);
    }
  }

  onEnded(): void {
    if (this.#isInTurn) {
      this.#parts.arrivals.input(TICK);
      this.#ticks.hurry();
    } else {
      this.#parts.onInput(TICK);
    }
  }

  /** The disk is full: writes are tried again in a while. */
  onNoSpace(): void {
    this.#nextRetryMs = this.#clock.nowMs() + this.#config.options.noSpaceRetryMs;
    this.#ticks.hurry();
  }

  onMessage(message: Message): void {
    const { arrivals, disk, signal } = this.#parts;
    if (message.kind === MessageKind.heartbeatReply) {
      disk.onReply(message);
    }
    try {
      if (this.cruise?.isOn === true && this.cruise.takesAnswer(message)) {
        return;
      }
      this.cruise?.endCruise();
      if (!this.#takeAtOnce(message)) {
        arrivals.message(message);
        signal.give();
      }
    } catch (cause) {
      this.onError(cause);
    }
  }

  onPersisted(io: IoId): void {
    const { arrivals, signal, snapshots, standing } = this.#parts;
    const isBetweenTurns = !this.#isInTurn && standing.stopped === null;
    try {
      snapshots?.onPersisted(io.sequence);
      if (this.cruise?.takesPersisted(io) === true) {
        return;
      }
      if (!isBetweenTurns || !this.#stepAlone({ kind: InputKind.persisted, io })) {
        arrivals.persisted(io);
        signal.give();
      }
    } catch (cause) {
      this.onError(cause);
    }
  }

  /**
   * Takes heartbeats, for which reads wait, and answers between two turns, where it can, and without a turn of their own when
   * nothing else comes of them.
   */
  #takeAtOnce(message: Message): boolean {
    const { core, desk, signal, standing } = this.#parts;
    if (this.#isInTurn || standing.stopped !== null) {
      return false;
    }
    if (this.#sleep.isAsleep) {
      this.#sleep.wake();
    }
    if (message.kind === MessageKind.appendReply) {
      return this.#stepAlone({ kind: InputKind.message, message });
    }
    if (message.kind === MessageKind.append) {
      const isAlone = isSingle(message) || this.#parts.crowd.isThere(this.#clock.nowMs());
      return isAlone && this.#appendAlone(message);
    }
    const isTaken =
      message.kind === MessageKind.heartbeat
        ? this.#answer(message)
        : message.kind === MessageKind.heartbeatReply && this.#confirm(message);
    if (isTaken && core.isRoundDue) {
      this.#askRound();
    } else if (isTaken && (core.hasOutput || desk.isBusy)) {
      signal.give();
    }
    return isTaken;
  }

  /**
   * A leader that sends one entry has no more, so nothing would join it in the write: it gets its turn now, while what the
   * group consists of is in the processor's caches. In a crowd that goes for every append, as groups get few at a time.
   */
  #appendAlone(message: Message): boolean {
    const { core, signal } = this.#parts;
    if (signal.isGiven || !this.#isPlain || message.term !== core.term) {
      return false;
    }
    const isLed = core.leaderId === message.from;
    const nowMs = this.#clock.nowMs();
    core.step({ kind: InputKind.message, message }, nowMs, this.#clock.wallMs());
    if (isLed && this.#mayApplyLater(nowMs)) {
      this.carryAll();
    } else {
      outsideCalls(takeTurn, this);
    }
    return true;
  }

  /** In a crowd, a follower for whose state nobody waits applies several entries at a time: at its next tick at the latest. */
  #mayApplyLater(nowMs: number): boolean {
    const { core, crowd, mayLag } = this.#parts;
    const isFew = core.commitIndex - core.appliedIndex < LATER_ENTRIES;
    const mayWait = core.role === Role.follower && isFew && mayLag && crowd.isThere(nowMs);
    // Who has not applied a configuration cannot take over.
    const mayLead = mayWait && core.configuration.index <= core.appliedIndex;
    return mayLead && this.#stateMachine.isAwaited !== true;
  }

  carryAll(): void {
    const { core } = this.#parts;
    while (core.hasOutput) {
      this.#carryOut(core.take());
    }
  }

  /**
   * Steps the core between two turns, and sends what it says. Of the answers and finished writes of an entry only one commits
   * it: a node with many groups would spend most of its time on turns for the others. False when a turn has to take the input.
   */
  #stepAlone(input: Input): boolean {
    const { core, signal } = this.#parts;
    if (signal.isGiven || !this.#isPlain) {
      return false;
    }
    if (this.#sleep.isAsleep) {
      this.#sleep.wake();
    }
    const { role, term } = core;
    const nowMs = this.#clock.nowMs();
    core.step(input, nowMs, this.#clock.wallMs());
    const committed = this.#mayApplyLater(nowMs) ? 0 : core.commitIndex - core.appliedIndex;
    if (core.role !== role || core.term !== term || core.transferTo !== 0 || committed > 1) {
      signal.give();
    } else if (committed === 1) {
      // As in `#appendAlone`. Of many entries, those that wait to be proposed leave first.
      outsideCalls(takeTurn, this);
    } else {
      this.carryAll();
    }
    return true;
  }

  #askRound(): void {
    this.#isPlain = false;
    this.#ticks.hurry();
    if (!this.#isRoundAsked) {
      this.#isRoundAsked = true;
      outsideCalls(this.#defer, this.#beginRound);
    }
  }

  /** The part of a turn that reads need; whatever else there is to do gets a whole one. */
  #roundTurn(): void {
    this.cruise?.endCruise();
    if (this.#sleep.isAsleep) {
      this.#sleep.wake();
    }
    const { applies, carrier, core, desk, reads, signal } = this.#parts;
    const nowMs = this.#clock.nowMs();
    const wallMs = this.#clock.wallMs();
    reads.step(nowMs, wallMs);
    for (const heartbeat of core.takeRound(nowMs, wallMs)) {
      carrier.send(heartbeat);
    }
    reads.queue.serve(applies.appliedIndex);
    if (core.hasOutput || desk.isBusy) {
      signal.give();
    }
    this.#timeRound();
  }

  /** Nothing of this node has to be durable or applied for the answer. */
  #answer(heartbeat: Heartbeat): boolean {
    const { core, carrier } = this.#parts;
    const clock = this.#clock;
    const reply = core.answerHeartbeat(heartbeat, clock.nowMs(), clock.wallMs());
    if (reply !== null) {
      carrier.send(reply);
    }
    return reply !== null;
  }

  #confirm(reply: HeartbeatReply): boolean {
    const { applies, core, reads } = this.#parts;
    const clock = this.#clock;
    const grants = core.confirmReads(reply, clock.nowMs(), clock.wallMs());
    if (grants === null) {
      return false;
    }
    if (grants.length > 0) {
      for (const { token, index } of grants) {
        reads.queue.grant(token, index);
      }
      reads.queue.serve(applies.appliedIndex);
    }
    return true;
  }

  #turn(): void {
    if (this.#sleep.isAsleep) {
      this.#sleep.wake();
    }
    const { carrier, core, standing, proposals, reads, desk, signal } = this.#parts;
    const nowMs = this.#clock.nowMs();
    const wallMs = this.#clock.wallMs();
    const wasTransferring = core.transferTo !== 0;
    this.#stepArrived(nowMs, wallMs);
    proposals.step(core.role === Role.leader, this.cruise, nowMs, wallMs);
    carrier.isAwaited = core.role !== Role.leader && this.#stateMachine.isAwaited === true;
    reads.step(nowMs, wallMs);
    while (standing.stopped === null && core.hasOutput) {
      const output = core.take();
      if (output.leadershipLost) {
        // Whose entry is committed already gets its answer.
        this.#apply(nowMs, wallMs, true);
        proposals.loseLeadership(wasTransferring, nowMs);
      }
      this.#carryOut(output);
    }
    carrier.endTurn();
    this.#apply(nowMs, wallMs, reads.queue.count > 0);
    if (reads.queue.count > 0 && (core.isRemoved || core.isForsaken(nowMs))) {
      // What they wait for is applied elsewhere, and not here any more.
      reads.queue.failAll(standing.notLeader);
    }
    proposals.releaseHeld(nowMs);
    if (desk.isBusy) {
      desk.onTurn();
    }
    this.times?.afterTurn(nowMs);
    const isAwaited = desk.isBusy || reads.queue.count > 0;
    this.#isPlain = !isAwaited && proposals.isFlowing && core.transferTo === 0;
    if (!this.#isPlain) {
      this.#ticks.hurry();
    }
    if (core.hasOutput) {
      signal.give();
    }
    this.#timeRound();
  }

  /**
   * Reads whose confirmation is late do not wait for the next tick. One timer serves many rounds; it is set when the
   * heartbeats have left, while the answer is on its way.
   */
  #timeRound(): void {
    if (!this.#isRoundTimed && this.#parts.core.roundDueMs !== Infinity) {
      this.#isRoundTimed = true;
      this.#clock.defer(this.#armRoundTimer);
    }
  }

  #stepArrived(nowMs: number, wallMs: number): void {
    const { arrivals, core, writes } = this.#parts;
    arrivals.stepInto(core, nowMs, wallMs);
    if (writes.isFull && nowMs >= this.#nextRetryMs) {
      this.#nextRetryMs = nowMs + this.#config.options.noSpaceRetryMs;
      writes.retry();
    }
  }

  #carryOut(output: Output): void {
    const { carrier, writes } = this.#parts;
    const { answers, configuration, level, roleChange, snapshots, witnessCalls, write } = output;
    if (level !== null || roleChange !== null || configuration !== null || output.leadershipLost) {
      this.#noteChanges(output);
    }
    if (answers.length > 0) {
      this.#parts.desk.onAnswers(answers);
    }
    carrier.carry(output);
    for (const call of witnessCalls) {
      this.#parts.witnesses.call(call);
    }
    if (snapshots !== null) {
      this.#ticks.hurry();
      this.#carrySnapshots(snapshots, write?.io.sequence ?? 0);
    }
    if (write !== null && writes.totalBytes >= this.#lookBytes) {
      this.#lookBytes = writes.totalBytes + LOOK_BYTES;
      this.#ticks.hurry();
    }
  }

  #noteChanges(output: Output): void {
    const { groupId, nodeId } = this.#config;
    const { levels, snapshots, standing } = this.#parts;
    this.#ticks.hurry();
    if (output.level !== null) {
      this.#deps.logger.info({ groupId, level: output.level }, "the log reaches a level");
      levels.raise(output.level);
      this.#deps.transport.setLevel?.(groupId, output.level);
    }
    if (output.leadershipLost) {
      snapshots?.onLeadershipLost();
    }
    if (output.roleChange !== null || output.configuration !== null) {
      standing.onLeaderChange();
    }
    if (output.roleChange !== null) {
      // Groups that find no leader try for ever, and a node may have thousands of them.
      const { leaderId } = output.roleChange;
      const level = leaderId === 0 && this.#leaderId === 0 ? "debug" : "info";
      this.#leaderId = leaderId;
      this.#deps.logger[level]({ groupId, nodeId, ...output.roleChange }, "role changed");
    }
    if (output.configuration !== null) {
      this.#deps.transport.setMembers(groupId, output.configuration.members);
    }
  }

  #carrySnapshots(work: Readonly<SnapshotWork>, sequence: number): void {
    const { snapshots, onInput } = this.#parts;
    if (snapshots !== null) {
      snapshots.carry(work, sequence);
      return;
    }
    for (const to of work.sends) {
      onInput({ kind: InputKind.snapshotSent, to, index: 0 });
    }
  }

  #apply(nowMs: number, wallMs: number, isHurried: boolean): void {
    const { applies, core, reads } = this.#parts;
    const hasMore =
      this.times === null ? applies.run(isHurried) : this.times.run(applies, isHurried);
    const index = applies.appliedIndex;
    if (index > core.appliedIndex) {
      core.step({ kind: InputKind.applied, index }, nowMs, wallMs);
    }
    reads.queue.serve(index);
    if (hasMore) {
      this.#clock.defer(this.#goOn);
    }
  }
}

function takeTurn(taker: TurnTaker): void {
  taker.turn();
}

function isSingle({ batches, prevIndex }: Append): boolean {
  return batches.length === 1 && batches[0]?.lastIndex === prevIndex + 1;
}
