import { type Input, InputKind, type NodeLiveness } from "../../core/input.ts";
import type { NodeId } from "../../core/message.ts";
import type { CoreOptions } from "../../core/options.ts";
import type { RaftCore } from "../../core/raft-core.ts";
import { Role } from "../../core/output.ts";
import { quorumSize } from "../../core/membership/membership.ts";
import type { QuiescenceNotice } from "./node-heartbeat.ts";

/** The subset of `QuiescentGroups` that a group uses. */
interface QuiescenceHost {
  register(group: GroupQuiescence): void;
  unregister(group: GroupQuiescence): void;
  areAble(nodes: readonly NodeId[]): boolean;
  add(
    group: GroupQuiescence,
    nodes: readonly NodeId[],
    absent: readonly NodeId[],
    notice: QuiescenceNotice | null,
  ): void;
  remove(group: GroupQuiescence, nodes: readonly NodeId[], absent: readonly NodeId[]): void;
  livenessOf(id: NodeId, sinceMs: number): NodeLiveness;
}

/** The subset of a group that quiescence uses. */
export interface Quiescible {
  readonly core: RaftCore;
  readonly options: Pick<
    CoreOptions,
    "electionTimeoutMinMs" | "electionTimeoutMaxMs" | "heartbeatMs"
  >;
  /** Steps the core immediately. */
  step(input: Input): void;
  /** No request is waiting, and no work is in progress outside the core. */
  isIdle(): boolean;
  /** The group has woken and needs ticks again, starting immediately. */
  onAwake(): void;
  /** Runs time-based maintenance. Called periodically while the group is quiescent. */
  onLook(): void;
}

/**
 * The quiescence state of one replica. A quiescent replica receives no ticks and sends no messages. The
 * leader decides for the whole group. Any event wakes a replica, which then wakes the others.
 */
export class GroupQuiescence {
  readonly groupId: number;
  readonly incarnation: number;
  isQuiescent = false;
  readonly #quiescible: Quiescible;
  /** Null if quiescence is disabled. */
  readonly #groups: QuiescenceHost | null;
  /** When the leader became idle, and its work count at that time. */
  #quietSinceMs = 0;
  #quietAt = -1;
  #quiescentSinceMs = 0;
  /** The nodes whose node heartbeats this replica depends on. */
  #peers: readonly NodeId[] = [];
  /** Members that were unresponsive when the group became quiescent, or have become so since. */
  #absent: readonly NodeId[] = [];

  constructor(
    { groupId, incarnation }: Pick<QuiescenceNotice, "groupId" | "incarnation">,
    quiescible: Quiescible,
    groups: QuiescenceHost | null,
  ) {
    this.groupId = groupId;
    this.incarnation = incarnation;
    this.#quiescible = quiescible;
    this.#groups = groups;
    groups?.register(this);
  }

  /** How long a node may be silent before its groups wake. This is shorter than the election timeout. */
  get patienceMs(): number {
    const { electionTimeoutMinMs, heartbeatMs } = this.#quiescible.options;
    return electionTimeoutMinMs - heartbeatMs;
  }

  get heartbeatMs(): number {
    return this.#quiescible.options.heartbeatMs;
  }

  /** Called on each tick of an active group. A leader that has been idle for an election timeout quiesces the group. */
  onTick(nowMs: number): void {
    const { core, options } = this.#quiescible;
    if (this.#groups === null || core.role !== Role.leader) {
      return;
    }
    const { workCount } = core;
    if (workCount !== this.#quietAt || !core.isQuiet) {
      this.#quietAt = workCount;
      this.#quietSinceMs = nowMs;
      return;
    }
    const isQuietForLong = nowMs - this.#quietSinceMs >= options.electionTimeoutMaxMs;
    if (!isQuietForLong || !core.isAnswered || !this.#quiescible.isIdle()) {
      return;
    }
    const peers = core.companions();
    if (this.#groups.areAble(peers)) {
      this.#quiesce(peers, nowMs);
      const ids = core.progress().map(({ id }) => id);
      const { witnesses = [] } = core.configuration;
      this.#absent = ids.filter((id) => !peers.includes(id) && !witnesses.includes(id));
      const { groupId, incarnation } = this;
      const notice = { groupId, incarnation, term: core.term, index: core.lastIndex };
      this.#groups.add(this, peers, this.#absent, notice);
    }
  }

  /** Handles the leader's notice to quiesce. Returns false if this replica has work and must stay active. */
  onNotice(from: NodeId, { incarnation, term, index }: QuiescenceNotice, nowMs: number): boolean {
    const { core } = this.#quiescible;
    if (
      incarnation !== this.incarnation ||
      !core.hasAllOf(from, term, index) ||
      !this.#quiescible.isIdle()
    ) {
      return false;
    }
    if (!this.isQuiescent) {
      this.#quiesce([from], nowMs);
      this.#groups?.add(this, this.#peers, [], null);
    }
    return true;
  }

  /**
   * On the leader: stays quiescent without an unresponsive member. Returns false if the rest would not form a quorum.
   */
  continueWithout(id: NodeId): boolean {
    const { voters, nextVoters, witnesses = [] } = this.#quiescible.core.configuration;
    const peers = this.#peers.filter((peer) => peer !== id);
    const votes = voters.filter(
      (voter) => voter === this.#quiescible.core.id || peers.includes(voter),
    );
    if (nextVoters.length + witnesses.length > 0 || votes.length < quorumSize(voters.length)) {
      return false;
    }
    this.#peers = peers;
    this.#absent = [...this.#absent, id];
    return true;
  }

  /** Must be called before any other use of the group, and when another member has woken. */
  wake(): void {
    if (this.isQuiescent) {
      this.catchUp();
      this.isQuiescent = false;
      this.#quietAt = -1;
      this.#groups?.remove(this, this.#peers, this.#absent);
      this.#quiescible.onAwake();
    }
  }

  /** Passes node heartbeat liveness to the core without waking the group. */
  catchUp(): void {
    const signs = this.#peers.flatMap(
      (id) => this.#groups?.livenessOf(id, this.#quiescentSinceMs) ?? [],
    );
    this.#quiescible.step({ kind: InputKind.heard, signs });
  }

  onLook(): void {
    this.catchUp();
    this.#quiescible.onLook();
  }

  /** Wakes the other members, which must continue without this replica. */
  close(): void {
    this.wake();
    this.#groups?.unregister(this);
  }

  #quiesce(peers: readonly NodeId[], nowMs: number): void {
    this.isQuiescent = true;
    this.#peers = peers;
    this.#absent = [];
    this.#quiescentSinceMs = nowMs;
  }
}
