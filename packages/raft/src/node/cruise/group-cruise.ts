// Hot path: per bundled batch, and per turn. Bench: dt bench groups. No promises.
import type { Clock } from "@dt/fiber";
import { InputKind, type IoId } from "../../core/input.ts";
import { FIRST_INCARNATION } from "../../core/log-state.ts";
import { type Message, MessageKind, type NodeId } from "../../core/message.ts";
import { Role } from "../../core/output.ts";
import type { RaftCore } from "../../core/raft-core.ts";
import type { ItemCursor } from "../../entry/bundle.ts";
import type { BundleHold, BundleLog } from "../../log/bundle-log.ts";
import type { GroupConfig } from "../group-config.ts";
import type { TurnTimes } from "../group-meter.ts";
import { type GroupParts, reusesMemory } from "../group-parts.ts";
import type { GroupStatus } from "../group-status.ts";
import type { RaftTransport } from "../transport.ts";
import type { Chunk } from "./chunks.ts";
import { CruisePause } from "./cruise-pause.ts";
import { type Cruise, type CruisingMember, MAX_ITEM_BYTES } from "./cruise.ts";
import type { CruisingGroups, ItemTaker } from "./cruising-groups.ts";
import { FollowerCruise, needsLeader } from "./follower-cruise.ts";
import { LeaderCruise } from "./leader-cruise.ts";
import type { RoutePeers } from "./route.ts";

/** The group, as its cruises need it. */
export interface Cruiser {
  readonly times: TurnTimes | null;
  /** Nothing waits, and nothing is under way, but writes. */
  isCalm(): boolean;
  /** Wakes it, and takes the turn that is due; false within a turn. */
  catchUp(): boolean;
  /** Does what is due by time and is not the core's, such as snapshots: from one cruise to the next it gets no tick. */
  look(nowMs: number): void;
  /** Does what the core says, at once. */
  carryAll(): void;
  /** A cruise has ended between two turns: the group needs one, and a tick. */
  onEnded(): void;
  onError(cause: unknown): void;
}

export interface CruiseDeps {
  readonly groups: CruisingGroups;
  readonly log: BundleLog;
  readonly transport: RaftTransport;
}

/**
 * One member of a group that cruises while many groups of its node write: its entries travel and are stored in bundles, with
 * those of the others, and its core is not stepped for them. Whatever else happens to the member ends its cruise first: the core
 * gets the entries, and the group's own log gets them in one write. SPEC.md has the rules.
 */
export class GroupCruise<R> implements CruisingMember, ItemTaker {
  #present: Cruise | null = null;
  readonly groupId: number;
  readonly incarnation: number;
  readonly core: RaftCore;
  readonly options: GroupConfig<R>["options"];
  readonly applies: GroupParts<R>["applies"];
  readonly times: TurnTimes | null;
  readonly #reusesMemory: boolean;
  readonly #config: GroupConfig<R>;
  readonly #parts: GroupParts<R>;
  readonly #cruiser: Cruiser;
  readonly #groups: CruisingGroups;
  readonly #log: BundleLog;
  readonly #clock: Clock;
  readonly #pause = new CruisePause();
  #hold: BundleHold | null = null;
  /** Of cruises that have ended, each until the write with this sequence is durable; oldest first. */
  readonly #holds: { readonly sequence: number; readonly hold: BundleHold }[] = [];
  /** The last entry of the last cruise: every member that took it has what is before it, or has it in an earlier bundle. */
  #bundledIndex = 0;
  #bundledChain = 0;
  /** The core may have entries from before the cruise in memory. */
  #hasTail = false;
  /** It lasted as long as it may. */
  #wasComplete = false;
  /** Writes wait in this turn for a cruise to begin. */
  #isAwaited = false;
  /** They wait for members that commits do not need, until then; Infinity = they do not. */
  #lastCallMs = Infinity;

  /** Null for a member that cannot cruise. */
  static of<R>(
    config: GroupConfig<R>,
    parts: GroupParts<R>,
    cruiser: Cruiser,
    deps: CruiseDeps,
  ): GroupCruise<R> | null {
    const cruise = new GroupCruise(config, parts, cruiser, deps);
    return deps.groups.register(cruise, deps.log) ? cruise : null;
  }

  private constructor(
    config: GroupConfig<R>,
    parts: GroupParts<R>,
    cruiser: Cruiser,
    { groups, log, transport }: CruiseDeps,
  ) {
    this.groupId = config.groupId;
    this.incarnation = config.incarnation ?? FIRST_INCARNATION;
    this.core = parts.core;
    this.options = config.options;
    this.applies = parts.applies;
    this.times = cruiser.times;
    this.#reusesMemory = reusesMemory(config.log, transport);
    this.#config = config;
    this.#parts = parts;
    this.#cruiser = cruiser;
    this.#groups = groups;
    this.#log = log;
    this.#clock = groups.clock;
  }

  get isOn(): boolean {
    return this.#present !== null;
  }

  describe(status: GroupStatus): GroupStatus {
    return this.#present?.describe(status) ?? status;
  }

  /** Writes wait for a time to come. */
  get isTimed(): boolean {
    return this.#lastCallMs !== Infinity;
  }

  /** Leader, in a turn with writes: whether they wait for a cruise to begin. */
  keepsWrites(nowMs: number): boolean {
    this.#isAwaited = this.#isWanted(nowMs);
    return this.#isAwaited;
  }

  /** They wait until those before them are committed, which they would have to in any case, and a little for the other members. */
  afterTurn(): void {
    const { signal, standing } = this.#parts;
    const isAwaited = this.#isAwaited;
    const lastCallMs = this.#lastCallMs;
    this.#isAwaited = false;
    this.#lastCallMs = Infinity;
    if (!isAwaited || standing.stopped !== null) {
      return;
    }
    const nowMs = this.#clock.nowMs();
    const { heartbeatMs } = this.options;
    this.#cruiser.look(nowMs);
    if (signal.isGiven || this.core.appliedIndex < this.core.lastIndex) {
      this.#lastCallMs = lastCallMs;
    } else if (!this.#isWanted(nowMs)) {
      signal.give();
    } else if (this.#standsAtOneEntry()) {
      this.#lead(nowMs);
    } else if (nowMs < lastCallMs) {
      this.#lastCallMs = Math.min(lastCallMs, nowMs + heartbeatMs / 2);
    } else {
      this.#pause.missed(nowMs, heartbeatMs);
      signal.give();
    }
  }

  /** The first one of a cruise. */
  takeItem(from: NodeId, item: ItemCursor, nowMs: number): boolean {
    try {
      return this.#follow(from, item, nowMs)?.takeItem(from, item, nowMs) === true;
    } catch (cause) {
      this.fail(cause);
      return false;
    }
  }

  takeChunk(): Chunk {
    return this.#groups.chunks.take(this.#reusesMemory);
  }

  /** Leader: steps an answer to what the core had sent before the cruise, which goes on. False for any other message. */
  takesAnswer(message: Message): boolean {
    const { core } = this;
    const isAnswer =
      message.kind === MessageKind.heartbeatReply ||
      (message.kind === MessageKind.appendReply && message.accepted);
    if (!isAnswer || core.role !== Role.leader || message.term !== core.term) {
      return false;
    }
    core.stepAside({ kind: InputKind.message, message }, this.#clock.nowMs(), this.#clock.wallMs());
    if (!core.areAllFed) {
      this.endCruise();
    }
    return true;
  }

  /** Returns the time until which it needs no other tick; 0 when it has ended. */
  onTick(nowMs: number): number {
    const cruise = this.#present;
    if (cruise === null) {
      return 0;
    }
    const dueMs = cruise.dueMs(nowMs, this.#hold?.fill ?? 0);
    if (dueMs <= nowMs || !cruise.isOn) {
      this.endCruise();
      return 0;
    }
    cruise.tickedMs = nowMs;
    if (this.#hasTail) {
      this.#hasTail = this.core.trimAside(this.applies.appliedIndex);
    }
    // All are looked at together, so that those end together that end at about one time: the code for it is seldom run.
    const { heartbeatMs } = this.options;
    return Math.min(dueMs, (Math.floor(nowMs / heartbeatMs) + 1) * heartbeatMs);
  }

  /** A write of the group's own log is durable, and all before it. True when the core has heard of it, and the cruise goes on. */
  takesPersisted(io: IoId): boolean {
    while (this.#holds[0] !== undefined && this.#holds[0].sequence <= io.sequence) {
      this.#holds.shift()?.hold.release();
    }
    if (this.isOn) {
      this.core.stepAside(
        { kind: InputKind.persisted, io },
        this.#clock.nowMs(),
        this.#clock.wallMs(),
      );
    }
    return this.isOn;
  }

  /** Before anything else is done with the core. */
  endCruise(): void {
    const cruise = this.#present;
    if (cruise !== null) {
      try {
        this.#end(cruise);
      } catch (cause) {
        this.fail(cause);
      }
    }
  }

  fail(cause: unknown): void {
    try {
      this.#cruiser.onError(cause);
    } catch (err) {
      this.#groups.logger.error({ groupId: this.groupId, err }, "onFailed of the group failed");
    }
  }

  /** The program asks how fresh the state is: heartbeats say that, and bundles do not. */
  shun(): void {
    this.endCruise();
    this.#pause.shun(this.#clock.nowMs(), this.options.heartbeatMs);
  }

  /** The group ends here. */
  close(): void {
    this.endCruise();
    this.#groups.unregister(this);
  }

  #isWanted(nowMs: number): boolean {
    const { crowd, proposals } = this.#parts;
    return (
      crowd.isThere(nowMs) &&
      this.#pause.isOver(nowMs) &&
      proposals.queue.pendingBytes <= MAX_ITEM_BYTES &&
      this.core.isSteadyLeader &&
      this.#cruiser.isCalm() &&
      this.#groups.reaches(this.#peers())
    );
  }

  #lead(nowMs: number): void {
    const { proposals } = this.#parts;
    const route = this.#groups.routeTo(this.#peers());
    const share = this.#wasComplete ? 1 : this.#groups.nextShare();
    const stampMs = this.core.stampMs(nowMs, this.#clock.wallMs());
    const cruise = new LeaderCruise(this, route, proposals.queue, stampMs, share);
    this.#begin(cruise, this);
    proposals.cruise = cruise;
    cruise.begin();
  }

  #follow(from: NodeId, item: ItemCursor, nowMs: number): FollowerCruise | null {
    const { core } = this;
    const { stateMachine } = this.#config;
    const isOwn = item.incarnation === this.incarnation && from === core.leaderId;
    if (!isOwn || !this.#pause.isOver(nowMs) || !this.#cruiser.catchUp()) {
      return null;
    }
    this.#cruiser.look(nowMs);
    const isNext = item.firstIndex === core.lastIndex + 1 && item.prevChain === core.lastChain;
    const isStored = core.durableIndex === core.lastIndex || this.#endsWithBundled();
    const isCalm = this.#cruiser.isCalm() && !core.hasOutput && !needsLeader(stateMachine);
    if (!isNext || !isStored || !isCalm || !core.isSteadyFollowerOf(from, item.term)) {
      return null;
    }
    const cruise = new FollowerCruise(this, stateMachine, nowMs);
    this.#begin(cruise, cruise);
    return cruise;
  }

  #begin(cruise: Cruise, taker: ItemTaker): void {
    this.#present = cruise;
    this.#hasTail = true;
    this.#hold = this.#log.hold(this.groupId);
    this.#groups.began(taker);
    this.core.lend();
  }

  #end(cruise: Cruise): void {
    const { applies, core } = this;
    const hold = this.#hold as BundleHold;
    const nowMs = this.#clock.nowMs();
    const wallMs = this.#clock.wallMs();
    this.#present = null;
    this.#hold = null;
    this.#parts.proposals.cruise = null;
    this.#groups.ended(this);
    core.step({ kind: InputKind.cruised, report: cruise.finish() }, nowMs, wallMs);
    core.step({ kind: InputKind.applied, index: applies.appliedIndex }, nowMs, wallMs);
    this.times?.passOver();
    this.#wasComplete = cruise.isComplete;
    if (cruise.items > 0) {
      this.#holds.push({ sequence: core.nextWriteSequence, hold });
      this.#parts.writes.bundledSequence = core.nextWriteSequence;
      this.#bundledIndex = cruise.lastIndex;
      this.#bundledChain = cruise.lastChain;
    } else {
      hold.release();
    }
    if (core.role === Role.leader) {
      this.#pause.ended(cruise.items, nowMs, this.options.heartbeatMs);
    }
    this.#cruiser.carryAll();
    this.#cruiser.onEnded();
  }

  /** Leader: the next entry would continue the log of every member, and what is before it would be durable no later than it. */
  #standsAtOneEntry(): boolean {
    const { core } = this;
    const { lastIndex } = core;
    return this.#endsWithBundled()
      ? core.progress().every(({ nextIndex }) => nextIndex > lastIndex)
      : core.durableIndex === lastIndex &&
          core.progress().every(({ matchIndex }) => matchIndex === lastIndex);
  }

  #endsWithBundled(): boolean {
    return this.core.lastIndex === this.#bundledIndex && this.core.lastChain === this.#bundledChain;
  }

  #peers(): RoutePeers {
    const { configuration, id } = this.core;
    const voters = configuration.voters.filter((voter) => voter !== id);
    return { voters, observers: configuration.observers };
  }
}
