import { type FiberGroup, toPromise } from "@dt/fiber";
import type { ConfigRequest, MemberTarget } from "../core/membership/config-request.ts";
import { FIRST_INCARNATION } from "../core/log/log-state.ts";
import type { Message, NodeId } from "../core/message.ts";
import { RaftCore } from "../core/raft-core.ts";
import type { SessionCallId } from "../entry/session-prefix.ts";
import { type LeaderHint, RaftError } from "../errors.ts";
import type { SnapshotMeta } from "../log/snapshot-store.ts";
import { DONE } from "./admin/pending-admin-requests.ts";
import {
  type EntrySource,
  type GroupBatches,
  type GroupEntries,
  readBatches,
  readCommitted,
} from "./pipeline/committed-entries.ts";
import { serveFetch, type EntryResponse, type EntryRequest } from "./recovery/entry-fetch.ts";
import type { ChangeOptions } from "./admin/group-admin.ts";
import type { BaseGroupConfig, GroupDeps } from "./group-config.ts";
import { type GroupParts, makeGroupParts, reusesMemory } from "./group-parts.ts";
import { describeStatus, type GroupStatus } from "./group-status.ts";
import { GroupLoop } from "./group-loop.ts";
import { GroupTicks } from "./scheduler/group-ticks.ts";
import type { GroupOptions, ResolvedGroupOptions } from "./group-options.ts";
import { LiveOptions } from "./live-options.ts";
import { NewMembers } from "./admin/new-members.ts";
import { softwareVersion } from "./software-version.ts";
import { configOf } from "./recovery/recover-state.ts";
import { openState, type OpenedState } from "./recovery/open-state.ts";
import type {
  Freshness,
  Proposal,
  ReadWaiter,
  SessionWaiter,
  StateMachine,
} from "./state-machine.ts";
import type { TransportReceiver } from "./transport.ts";
import { nodeIdOf, type Configuration } from "../core/membership/membership.ts";

export interface GroupConfig<R> extends BaseGroupConfig<R> {
  /** Called when the group has its data, before the first message or request to it can arrive. */
  onOpened?(group: RaftGroup<R>): void;
}

/**
 * One member of one group: drives the pure core with what arrives, and does what it says. All state is touched
 * only by the turns of `GroupLoop`; everything else hands in and gives the signal, so whatever arrives in one
 * turn of the event loop becomes one batch.
 */
export class RaftGroup<R = unknown> implements TransportReceiver {
  readonly groupId: number;
  /** Which life of its id the group is. */
  readonly incarnation: number;
  readonly nodeId: NodeId;
  readonly stateMachine: StateMachine<R>;
  readonly reusesMemory: boolean;
  readonly #entrySource: EntrySource;
  readonly #config: GroupConfig<R>;
  readonly #deps: GroupDeps;
  readonly #parts: GroupParts<R>;
  readonly #ticks: GroupTicks<R>;
  readonly #loop: GroupLoop<R>;
  readonly #fibers: FiberGroup;
  readonly #newMembers: NewMembers;
  readonly #options: LiveOptions;
  #isRegistered = false;
  #stopping: Promise<void> | null = null;

  /**
   * Recovers the log, has the other members repair what is damaged in it, and starts taking part. Rejects with
   * the log's error when it cannot be opened, with DT_RAFT_LOG_DAMAGED when nobody has what is missing.
   */
  static async open<R>(config: GroupConfig<R>, deps: GroupDeps): Promise<RaftGroup<R>> {
    const opened = await openState(config, deps);
    let group: RaftGroup<R> | null = null;
    try {
      group = RaftGroup.#make(config, deps, opened);
      group.#start();
      return group;
    } catch (error) {
      await (group?.close() ?? release(config));
      throw error;
    }
  }

  static #make<R>(given: GroupConfig<R>, deps: GroupDeps, opened: OpenedState): RaftGroup<R> {
    const { state, snapshot, end } = opened;
    const options = new LiveOptions(given.options);
    const config = { ...given, options: options.current };
    const { nodeId: witness } = config.witness ?? {};
    const witnesses = witness === undefined || config.members.length === 0 ? [] : [witness];
    const core = new RaftCore(
      {
        id: config.nodeId,
        voters: [...config.members.map((member) => member.nodeId), ...witnesses],
        witnesses,
        ...(config.storeRun === undefined ? {} : { storeRun: config.storeRun }),
        members: config.members,
        options: config.options,
        state,
        snapshotConfig: configOf(snapshot),
        appliedIndex: snapshot?.index ?? 0,
        level: end.level,
        lastStampMs: end.stampMs,
        version: softwareVersion(),
        seed: config.seed,
        firstLeader: config.firstLeader ?? 0,
        assumedLevel: config.assumedLevel,
      },
      deps.clock.nowMs(),
    );
    return new RaftGroup(config, deps, core, opened, options);
  }

  private constructor(
    config: GroupConfig<R>,
    deps: GroupDeps,
    core: RaftCore,
    opened: OpenedState,
    options: LiveOptions,
  ) {
    const { groupId } = config;
    this.groupId = groupId;
    this.incarnation = config.incarnation ?? FIRST_INCARNATION;
    this.nodeId = config.nodeId;
    this.stateMachine = config.stateMachine;
    this.reusesMemory = reusesMemory(config.log, deps.transport);
    this.#entrySource = { groupId, core, log: config.log };
    this.#config = config;
    this.#deps = deps;
    const onError = (cause: unknown): void => this.#failInside(cause);
    this.#fibers = deps.dispatcher.group(`raft-${groupId}`, { onError });
    this.#parts = makeGroupParts(config, deps, core, opened, this.#fibers, {
      onFailed: (error) => this.#fail(error),
      onNoSpace: () => this.#loop.onNoSpace(),
      onHurry: () => this.#ticks.hurry(),
    });
    this.#options = options;
    this.#ticks = new GroupTicks(config, deps, this.#parts, options, onError);
    this.#loop = new GroupLoop(config, deps, this.#parts, this.#ticks, onError);
    this.#newMembers = new NewMembers(groupId, core, deps.transport);
  }

  /** From now on messages and requests arrive. */
  #start(): void {
    const { groupId } = this;
    const { transport } = this.#deps;
    const { core } = this.#parts;
    this.#config.onOpened?.(this);
    transport.register(groupId, this);
    this.#isRegistered = true;
    transport.setMembers(groupId, core.configuration.members);
    if (core.level > 0) {
      transport.setLevel?.(groupId, core.level);
    }
    this.#fibers.start("loop", () => this.#loop.run(), { daemon: true });
    this.#ticks.start();
  }

  /**
   * Proposes an entry with this payload; copies the bytes before it returns. A rejection calls `proposal.fail`
   * before it returns: DT_RAFT_NOT_LEADER, DT_RAFT_PROPOSALS_FULL, DT_RAFT_ENTRY_TOO_LARGE, DT_RAFT_NO_SPACE,
   * DT_RAFT_GROUP_STOPPED. Entries of one caller are applied in the order of the calls.
   */
  propose(
    bizType: number,
    payload: Buffer,
    start: number,
    end: number,
    proposal: Proposal<R>,
  ): void {
    this.#parts.proposals.propose(bizType, payload, start, end, proposal);
  }

  /**
   * Opens a session for `owner`, 64 bits that stand for whoever it is. Calls in it are applied once, however often
   * they are proposed. Fails with DT_RAFT_NO_SESSIONS, and like `propose`.
   */
  openSession(owner: bigint, opening: SessionWaiter): void {
    this.#parts.proposals.openSession(owner, opening);
  }

  /**
   * Whatever `handIn` proposes, one entry at most, is the call `call` of its session: applied the first time, later only
   * answered with the first result. That holds however late it proposes, after everything that it awaits, until the entry
   * is applied, or `isAnswered` says that the call needs none any more. Work that it hands to a queue or a fiber is of the
   * call when it is bound to it, by `AsyncLocalStorage.bind` of Node. Besides what `propose` fails with: DT_RAFT_SESSION_EXPIRED, also for a secret that
   * is not the session's, and DT_RAFT_SESSION_SEQUENCE, also for a second entry.
   */
  inSession(
    call: SessionCallId,
    handIn: () => void,
    refused: Pick<Proposal<R>, "fail">,
    isAnswered: () => boolean = () => false,
  ): void {
    this.#parts.proposals.inSession(call, handIn, refused, isAnswered);
  }

  /**
   * True when the state machine may be read at this very moment as a linearizable read: this node leads, its
   * lease holds by the clock now, and everything committed is applied. The answer ends with the current call.
   */
  canReadNow(): boolean {
    return this.#parts.reads.canReadNow();
  }

  /**
   * Waits until a linearizable read may be served; by the lease, else by one round of heartbeats. A node that does
   * not lead refuses, or with `mayAskLeader` asks who does up to where it has to apply: observers may serve too.
   */
  read(waiter: ReadWaiter, mayAskLeader = false): void {
    this.#parts.reads.read(waiter, mayAskLeader);
  }

  /** How old what a stale read sees may be. */
  freshness(): Freshness {
    return this.#parts.reads.freshness();
  }

  /**
   * Committed entries from `firstIndex` on, as the state machine gets them, about `maxBytes` of them: from memory, or from
   * the log. Rejects with DT_RAFT_COMPACTED when a snapshot stands for the first of them, with DT_RAFT_GROUP_STOPPED, and
   * with the log's error.
   */
  entries(firstIndex: number, maxBytes: number): Promise<GroupEntries> {
    return this.stopped === null
      ? readCommitted(this.#entrySource, firstIndex, maxBytes)
      : Promise.reject(this.stopped);
  }

  /** As `entries`, for those who read much and look into the records themselves. */
  batches(firstIndex: number, maxBytes: number): Promise<GroupBatches> {
    return this.stopped === null
      ? readBatches(this.#entrySource, firstIndex, maxBytes)
      : Promise.reject(this.stopped);
  }

  /**
   * The state machine of this node `lacksSpace`, or that of a follower that this node leads and hears; so does a follower whose
   * disk is full.
   */
  get lacksSpace(): boolean {
    return this.stateMachine.lacksSpace === true || this.#parts.disk.isFollowerLow;
  }

  /** The leader as this node knows it, or null. */
  leader(): LeaderHint | null {
    return this.#parts.availability.leader();
  }

  /** The members as this node's log has them, the newest entry counts. */
  get configuration(): Configuration {
    return this.#parts.core.configuration;
  }

  /**
   * Hands leadership to a voter, 0 = the one that has most of the log; writes wait meanwhile and are then refused
   * with where to go. Resolves with who leads. Rejects with DT_RAFT_NOT_LEADER, DT_RAFT_TRANSFER_TARGET or
   * DT_RAFT_TRANSFER_FAILED, and this node goes on leading.
   */
  transferLeadership(to: NodeId = 0): Promise<NodeId> {
    return this.#parts.admin.transfer(to);
  }

  /**
   * Makes this replica of a group with a witness the leader although another one may have acknowledged entries that it lacks:
   * these are lost forever. Only for an operator who knows that the other one is stopped and does not come back. Remove it
   * from the members afterwards. Resolves when this node leads. Rejects with DT_RAFT_MEMBERS_INVALID where there is no
   * witness, with DT_RAFT_CANNOT_CAMPAIGN where somebody leads, and with the error of the store.
   */
  async takeOver(): Promise<void> {
    const { admin, core, witnesses } = this.#parts;
    const [witness] = core.configuration.witnesses ?? [];
    if (witness === undefined) {
      const problems = ["the group has no witness that could take this node for the only one"];
      throw new RaftError({ code: "DT_RAFT_MEMBERS_INVALID", problems });
    }
    if (core.leaderId !== 0) {
      throw new RaftError({ code: "DT_RAFT_CANNOT_CAMPAIGN" });
    }
    await witnesses.force(witness, core.term, this.#config.storeRun);
    await admin.takeOver();
  }

  /** One step of a change of members by hand; resolves with the configuration's index when it is committed. */
  async changeConfiguration(request: ConfigRequest): Promise<number> {
    if (request.action === "prepare") {
      const { next, isForced } = request;
      // Voters that do not follow yet are refused for that.
      const ids = isForced ? [...next.voters, ...next.observers] : next.observers;
      await this.#newMembers.check(request, ids);
    }
    return this.#parts.admin.step(request);
  }

  /**
   * The whole way to other members: new voters follow first, vote when they have caught up, and the old ones leave.
   * Safe to repeat; rejects with DT_RAFT_NOT_LEADER when another node has to go on.
   */
  async changeMembers(target: MemberTarget, options?: ChangeOptions): Promise<void> {
    const { voters, observers } = target;
    const next = { voters: voters.map(nodeIdOf), observers: observers.map(nodeIdOf) };
    const members = [...voters, ...observers];
    const beganMs = this.#deps.clock.nowMs();
    const { mayReturn = false } = options ?? {};
    await this.#newMembers.check({ next, members, mayReturn }, members.map(nodeIdOf));
    return this.#parts.admin.change(target, beganMs, options);
  }

  /** As they were asked for last. A change of heartbeats and election timeouts takes one election timeout to be in force. */
  get options(): ResolvedGroupOptions {
    return this.#options.wanted;
  }

  /**
   * Changes timing and limits; those that are left out stay. Throws DT_RAFT_OPTIONS with every problem, and then nothing
   * has changed: also for `electionTimeoutMinMs` while `leaseReads` is true, and with what `check` throws.
   */
  updateOptions(
    change: GroupOptions,
    check: (next: ResolvedGroupOptions) => void = () => {},
  ): void {
    const next = this.#options.resolve(change);
    check(next);
    this.#options.change(next, this.#deps.clock.nowMs());
    this.#ticks.hurry();
    this.#parts.signal.give();
  }

  /**
   * Refuses new writes and reads with DT_RAFT_GROUP_STOPPED, and resolves when those that wait are answered, or after
   * `maxMs`. The group goes on as a member until it is closed.
   */
  async drain(maxMs: number): Promise<void> {
    const { adminRequests, proposals, reads, availability } = this.#parts;
    const { clock } = this.#deps;
    const { groupId } = this;
    availability.drain(new RaftError({ code: "DT_RAFT_GROUP_STOPPED", groupId, taken: false }));
    const endMs = clock.nowMs() + maxMs;
    const isOver = (): boolean =>
      (proposals.count === 0 && reads.queue.count === 0) || clock.nowMs() >= endMs;
    await adminRequests.until(() => (isOver() ? DONE : null)).catch(() => {}); // It has stopped: nothing waits.
  }

  /** The error that stopped this group, or null while it runs. */
  get stopped(): RaftError | null {
    return this.#parts.availability.stopped;
  }

  status(): GroupStatus {
    const { core, applies, hooks, proposals, reads, snapshots, availability, witnesses } =
      this.#parts;
    const newest = snapshots?.newest ?? null;
    const { leaderlessMs } = availability;
    return describeStatus(
      this.groupId,
      core,
      applies.appliedIndex,
      proposals.count,
      this.stopped,
      applies.level,
      hooks?.failures,
      reads.queue.count,
      newest === null ? null : { index: newest.index, timestampMs: newest.timestampMs },
      { leaderlessMs, witnessFault: leaderlessMs === 0 ? "" : witnesses.faultFor(core) },
    );
  }

  onMessage(message: Message): void {
    this.#loop.onMessage(message);
  }

  onFetch(request: EntryRequest): Promise<EntryResponse> {
    return serveFetch(this.#config.log, this.#parts.core.lastIndex, request);
  }

  onUnreachable(peer: NodeId): void {
    // Nothing is on its way to a group that sleeps, and node heartbeats say whether the node is there.
    if (!this.#ticks.quiescence.isQuiescent) {
      this.#parts.onUnreachable(peer);
    }
  }

  /** Refuses new work, fails what waits, finishes what is queued for the disk and releases the log. */
  close(): Promise<void> {
    this.#stop(
      new RaftError({ code: "DT_RAFT_GROUP_STOPPED", groupId: this.groupId, taken: false }),
    );
    this.#stopping ??= this.#release();
    return this.#stopping;
  }

  /**
   * Takes a snapshot now, whatever the policy says; resolves when it is durable, with what it stands for. Rejects
   * with DT_RAFT_NO_SNAPSHOTS, DT_RAFT_SNAPSHOT_FAILED, DT_RAFT_GROUP_STOPPED.
   */
  takeSnapshot(): Promise<SnapshotMeta> {
    if (this.stopped !== null) {
      return Promise.reject(this.stopped);
    }
    this.#ticks.hurry();
    this.#parts.signal.give();
    return (
      this.#parts.snapshots?.take() ??
      Promise.reject(new RaftError({ code: "DT_RAFT_NO_SNAPSHOTS", groupId: this.groupId }))
    );
  }

  async #release(): Promise<void> {
    try {
      await toPromise(this.#fibers.shutdownFuture);
    } finally {
      await release(this.#config).finally(() => this.#config.onClosed?.());
    }
  }

  #failInside(cause: unknown): void {
    this.#fail(new RaftError({ code: "DT_RAFT_INTERNAL", groupId: this.groupId }, { cause }));
  }

  #fail(error: RaftError): void {
    if (this.stopped !== null) {
      return;
    }
    this.#deps.logger.error({ groupId: this.groupId, err: error }, "group stopped");
    this.#deps.meter?.failed(this.groupId, error.code);
    this.#stop(error);
    this.#config.onFailed?.(error);
  }

  #stop(error: RaftError): void {
    const { availability, proposals, reads, adminRequests, snapshots } = this.#parts;
    if (availability.stopped !== null) {
      return;
    }
    availability.stop(error);
    if (this.#isRegistered) {
      this.#deps.transport.unregister(this.groupId);
    }
    proposals.stop(error);
    reads.queue.failAll(error);
    adminRequests.stop(error);
    snapshots?.close();
    this.#ticks.close();
    this.#fibers.requestShutdown();
  }
}

/** Gives back what the group was to close, all of it. */
async function release<R>({ log, snapshots }: GroupConfig<R>): Promise<void> {
  try {
    await log.close();
  } finally {
    await snapshots?.close();
  }
}
