import type { EntryBatch } from "../entry/entry-batch.ts";
import { assertCoreInvariants, digestCore } from "./core-check.ts";
import { type CoreConfig, CoreState } from "./core-state.ts";
import { freshSinceMs } from "./read/freshness.ts";
import { type Input, InputKind } from "./input.ts";
import type { HeardCommit } from "./log/log-state.ts";
import type { Configuration } from "./membership/membership.ts";
import type { Heartbeat, HeartbeatReply, Message, NodeId } from "./message.ts";
import { type Output, type ReadGrant, Role } from "./output.ts";
import type { ProgressView } from "./replication/progress.ts";
import { compareClocks } from "./read/lease.ts";
import { isReadable } from "./read/readable.ts";
import { isRoundDue, roundDueMs, startRound } from "./read/rounds.ts";
import { companions, hasAllOf, isAnswered, isQuiet } from "./quiescence.ts";
import { nextTimestamp } from "./log/timestamp.ts";
import { step } from "./step.ts";
import { hasOutput, takeOutput } from "./take.ts";
import { tickDueMs } from "./tick-due.ts";
import type { WitnessRecord } from "./witness/witness-record.ts";
import { accepts } from "./witness/witnessing.ts";

export type { CoreConfig } from "./core-state.ts";

/**
 * One member of one group: a pure machine. Inputs change plain data, `take` hands out what must
 * happen because of them. It has no clock, no disk and no network; the same inputs give the same
 * outputs.
 *
 * Duties of the host: feed a tick at least every heartbeat, and before it the messages that arrived;
 * take after every turn; write `Output.write`s in order and report them as persisted only when
 * durable; send `Output.messages` without waiting for the write; apply up to `commitIndex`.
 */
export class RaftCore {
  readonly #s: CoreState;

  constructor(config: CoreConfig, nowMs: number);
  /** A copy of `config`, a state. */
  constructor(config: CoreState);
  constructor(config: CoreConfig | CoreState, nowMs = 0) {
    this.#s = config instanceof CoreState ? config.clone() : new CoreState(config, nowMs);
  }

  get id(): NodeId {
    return this.#s.id;
  }

  get term(): number {
    return this.#s.term;
  }

  get vote(): NodeId {
    return this.#s.vote;
  }

  get role(): Role {
    return this.#s.role;
  }

  /** Leader of the present term; 0 = not known. */
  get leaderId(): NodeId {
    return this.#s.leaderId;
  }

  get commitIndex(): number {
    return this.#s.commitIndex;
  }

  get appliedIndex(): number {
    return this.#s.appliedIndex;
  }

  /** What leaders said of the commit index: for `LogState.heardCommit` of the next start. */
  get heardCommit(): HeardCommit {
    const { heardCommitIndex, heardCommitTerm, heardEntryTerm } = this.#s;
    return { index: heardCommitIndex, term: heardCommitTerm, entryTerm: heardEntryTerm };
  }

  /** First entry that the log still holds. */
  get firstIndex(): number {
    return this.#s.log.firstIndex;
  }

  /** The state machine waits for a snapshot: the entries that would build its state are gone. */
  get isStateMissing(): boolean {
    return this.#s.isStateMissing;
  }

  get lastIndex(): number {
    return this.#s.log.lastIndex;
  }

  get lastTerm(): number {
    return this.#s.log.lastTerm;
  }

  get lastChain(): number {
    return this.#s.log.lastChain;
  }

  /** Last entry that is on this node's disk. */
  get durableIndex(): number {
    return this.#s.writes.durableIndex;
  }

  /** Leads, and has committed an entry of its own term. */
  get isReadable(): boolean {
    return isReadable(this.#s);
  }

  /** The newest configuration of the log; it counts from its append on. */
  get configuration(): Configuration {
    return this.#s.configs.active;
  }

  /** The configuration that was active at `index`, an index from the applied one on. */
  configurationAt(index: number): Configuration {
    return this.#s.configs.at(index);
  }

  /** The level of the log: what its next entries may be. */
  get level(): number {
    return this.#s.levels.level;
  }

  /** The level that was in force at `index`. */
  levelAt(index: number): number {
    return this.#s.levels.at(index);
  }

  /** Whom the leader hands over to; it takes no proposals meanwhile. 0 = it does not. */
  get transferTo(): NodeId {
    return this.#s.transferTo;
  }

  /** A voter said that this node was removed from the group, and the log does not say otherwise. */
  get isRemoved(): boolean {
    return this.#s.isRemoved;
  }

  /**
   * This node follows without a vote and heard no leader for an election timeout: perhaps it is no
   * member any more.
   */
  isForsaken(nowMs: number): boolean {
    const { role, isVoter, heardLeaderMs, options } = this.#s;
    const silentMs = nowMs - heardLeaderMs;
    return role === Role.follower && !isVoter && silentMs >= options.electionTimeoutMaxMs;
  }

  /**
   * The state machine holds at least everything that was committed at this time of this node's
   * clock; -1 = not known. `nowMs` is the present time.
   */
  freshMs(nowMs: number): number {
    return freshSinceMs(this.#s, nowMs);
  }

  /** Reads may be served from the state machine before this time; 0 = not at all. */
  leaseUntilMs(): number {
    return this.#s.leaseUntilMs;
  }

  /**
   * Reads wait for an answer that may not come: the core is to be stepped at this time at the latest, and not only at
   * the next tick. Infinity when none do.
   */
  get roundDueMs(): number {
    return roundDueMs(this.#s);
  }

  /**
   * A host with many groups may leave out the ticks before this time, until it steps something else than appends, heartbeats,
   * their answers, proposals and news of its disk and state machine, or the role changes. 0 = it may leave out none.
   */
  get tickDueMs(): number {
    return tickDueMs(this.#s);
  }

  /** Term of the entry at `index`; 0 for index 0, -1 when the log does not hold it. */
  termAt(index: number): number {
    return this.#s.log.termAt(index);
  }

  /**
   * Entries `firstIndex..lastIndex` as far as `maxBytes` allows, at least one; null when memory does
   * not hold `firstIndex` any more and the log has to be read.
   */
  tailBatches(firstIndex: number, lastIndex: number, maxBytes: number): EntryBatch[] | null {
    return this.#s.log.slice(firstIndex, lastIndex, maxBytes);
  }

  /**
   * Leader of a group with a witness: for how long nobody else could take over, by the last step; 0 = another replica has what is
   * new, and the record says so.
   */
  get aloneMs(): number {
    const { peers, nowMs, role } = this.#s;
    const witness = peers.find((peer) => peer.witness?.keepsOthersOut === true)?.witness ?? null;
    return witness === null || role !== Role.leader
      ? 0
      : Math.max(1, nowMs - witness.followingSinceMs);
  }

  /** Whether a witness with this record gives this node no vote: others may have entries that this one lacks. */
  isRefusedBy(record: WitnessRecord): boolean {
    const witness = this.#s.peers.find((peer) => peer.witness !== null)?.witness ?? null;
    return witness !== null && !accepts(this.#s, witness, record);
  }

  /** Wall clock of the leader that made the last entry, in milliseconds since 1970; 0 = not known. */
  get lastStampMs(): number {
    return this.#s.log.lastStampMs;
  }

  /** Leader: what it knows of its followers; else empty. */
  progress(): ProgressView[] {
    return this.#s.role === Role.leader ? this.#s.peers.map((peer) => peer.view()) : [];
  }

  /**
   * For reads between two turns: looks at both clocks, and ends the lease when the machine has stood still since the last
   * look or step.
   */
  compareClocks(nowMs: number, wallMs: number): void {
    compareClocks(this.#s, nowMs, wallMs);
  }

  /**
   * `nowMs` is monotonic; `wallMs` timestamps the entry that a new leader makes, and shows together with `nowMs` whether the
   * machine has stood still.
   */
  step(input: Input, nowMs: number, wallMs: number): void {
    this.#look(nowMs, wallMs);
    step(this.#s, input);
  }

  /** Leader: the timestamp of the entries that it is asked to append next. */
  stampMs(nowMs: number, wallMs: number): number {
    this.#look(nowMs, wallMs);
    return nextTimestamp(this.#s);
  }

  #look(nowMs: number, wallMs: number): void {
    const s = this.#s;
    compareClocks(s, nowMs, wallMs);
    s.nowMs = Math.max(s.nowMs, nowMs);
    s.wallMs = wallMs;
  }

  /**
   * Answers a heartbeat of the leader that this node follows, without a step and a `take`: reads wait for the answer at the
   * leader. Null when it is to be stepped as any other message. May leave something to take.
   */
  answerHeartbeat(heartbeat: Heartbeat, nowMs: number, wallMs: number): Message | null {
    const s = this.#s;
    const { from, to, term } = heartbeat;
    if (s.role !== Role.follower || term !== s.term || from !== s.leaderId || to !== s.id) {
      return null;
    }
    this.step({ kind: InputKind.message, message: heartbeat }, nowMs, wallMs);
    return s.out.takeNewestMessage();
  }

  /**
   * Steps a follower's answer to a heartbeat and hands out the reads that it confirms, without a `take`. Null when it is to
   * be stepped as any other message. May leave something to take.
   */
  confirmReads(reply: HeartbeatReply, nowMs: number, wallMs: number): readonly ReadGrant[] | null {
    const s = this.#s;
    if (s.role !== Role.leader || reply.term !== s.term) {
      return null;
    }
    this.step({ kind: InputKind.message, message: reply }, nowMs, wallMs);
    return s.out.takeReadGrants();
  }

  /** Reads wait that a round of heartbeats has to leave for. */
  get isRoundDue(): boolean {
    return isRoundDue(this.#s);
  }

  /** The heartbeats of a round that is due, without a `take`; none when there is more to take than them. */
  takeRound(nowMs: number, wallMs: number): readonly Message[] {
    const s = this.#s;
    this.#look(nowMs, wallMs);
    if (!s.out.isEmpty || s.isHeartbeatWanted || !isRoundDue(s)) {
      return [];
    }
    startRound(s);
    return s.out.takeMessages();
  }

  /** Leader: nothing happens until somebody asks for something. */
  get isQuiet(): boolean {
    return isQuiet(this.#s);
  }

  /** Leader: the members that have everything. In a quiet group, the others have been silent for long. */
  companions(): NodeId[] {
    return companions(this.#s);
  }

  /** Leader: no answer to a heartbeat is on its way. */
  get isAnswered(): boolean {
    return isAnswered(this.#s);
  }

  /** Grows with every entry and every read that needs a confirmation. */
  get workCount(): number {
    return this.#s.log.lastIndex + this.#s.reads.newestToken;
  }

  /** Follower: it has all that the leader of `term` has, up to the committed entry at `index`, and may sleep with it. */
  hasAllOf(leaderId: NodeId, term: number, index: number): boolean {
    return hasAllOf(this.#s, leaderId, term, index);
  }

  /** @deprecated Always false: a host must not append or commit without the core. */
  get isSteadyLeader(): boolean {
    return false;
  }

  /** @deprecated Always false. */
  isSteadyFollowerOf(_leaderId: NodeId, _term: number): boolean {
    return false;
  }

  /** @deprecated Always false. */
  get areAllFed(): boolean {
    return false;
  }

  /** @deprecated Has no effect. */
  feedAll(): void {}

  /** @deprecated Has no effect. */
  lend(): void {}

  /** @deprecated Use `step`. */
  stepAside(input: Input, nowMs: number, wallMs: number): void {
    this.step(input, nowMs, wallMs);
  }

  /** @deprecated Has no effect, and returns false. */
  trimAside(_appliedIndex: number): boolean {
    return false;
  }

  /** Of the write that the next `take` hands out, if it has one. */
  get nextWriteSequence(): number {
    return this.#s.writes.issuedSequence + 1;
  }

  /** Whether `take` may have something to hand out. */
  get hasOutput(): boolean {
    return hasOutput(this.#s);
  }

  /** Hands out everything that must happen because of the steps since the last call. */
  take(): Output {
    return takeOutput(this.#s);
  }

  /** Throws when the state contradicts itself: a bug. */
  assertInvariants(): void {
    assertCoreInvariants(this.#s);
  }

  clone(): RaftCore {
    return new RaftCore(this.#s);
  }

  /** Equal for equal states, and only for those. */
  digest(): string {
    return digestCore(this.#s);
  }
}
