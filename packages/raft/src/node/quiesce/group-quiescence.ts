import { type Input, InputKind, type NodeLiveness } from "../../core/input.ts";
import type { NodeId } from "../../core/message.ts";
import type { CoreOptions } from "../../core/options.ts";
import type { RaftCore } from "../../core/raft-core.ts";
import { Role } from "../../core/output.ts";
import { quorumSize } from "../../core/membership/membership.ts";
import type { QuiescenceNotice } from "./node-heartbeat.ts";

/** What a group needs of its node's `QuiescentGroups`. */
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

/** The group, as its sleep needs it. */
export interface Quiescible {
  readonly core: RaftCore;
  readonly options: Pick<
    CoreOptions,
    "electionTimeoutMinMs" | "electionTimeoutMaxMs" | "heartbeatMs"
  >;
  /** Steps the core at once. */
  step(input: Input): void;
  /** Nothing waits, and nothing is in flight, but what the core knows of. */
  isIdle(): boolean;
  /** It needs ticks again, the first one at once. */
  onAwake(): void;
  /** Now and then while it sleeps: for what is due by time. */
  onLook(): void;
}

/**
 * One member of a group that sleeps while there is nothing to do: it gets no ticks, and sends nothing. The leader decides
 * it for all. Whatever happens to one member wakes it, and it wakes the others.
 */
export class GroupQuiescence {
  readonly groupId: number;
  readonly incarnation: number;
  isQuiescent = false;
  readonly #quiescible: Quiescible;
  /** Null where groups do not sleep. */
  readonly #groups: QuiescenceHost | null;
  /** Since when nothing was asked of the leader, and what had been until then. */
  #quietSinceMs = 0;
  #quietAt = -1;
  #quiescentSinceMs = 0;
  /** The nodes that answer for those of its members that it depends on. */
  #peers: readonly NodeId[] = [];
  /** Members that were silent when the group fell asleep, or have been since. */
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

  /** How long a node may be silent before its groups wake: a part of the time after which they elect another leader. */
  get patienceMs(): number {
    const { electionTimeoutMinMs, heartbeatMs } = this.#quiescible.options;
    return electionTimeoutMinMs - heartbeatMs;
  }

  get heartbeatMs(): number {
    return this.#quiescible.options.heartbeatMs;
  }

  /** At a tick of a group that is awake: a leader that had nothing to do for an election timeout puts it to sleep. */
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

  /** The leader has nothing to do. False when this member has: it stays awake. */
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

  /** Leader: goes on sleeping without its member on a node that is silent. False when the others are too few for that. */
  goOnWithout(id: NodeId): boolean {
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

  /** Before anything else is done with the group, and when another member is awake. */
  wake(): void {
    if (this.isQuiescent) {
      this.catchUp();
      this.isQuiescent = false;
      this.#quietAt = -1;
      this.#groups?.remove(this, this.#peers, this.#absent);
      this.#quiescible.onAwake();
    }
  }

  /** Lets the core know what the nodes said of each other while the group slept; it sleeps on. */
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

  /** The group ends here: the other members have to go on without this one. */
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
