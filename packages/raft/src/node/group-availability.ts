import type { RaftCore } from "../core/raft-core.ts";
import { type LeaderHint, RaftError } from "../errors.ts";

/** Why a group refuses: it does not lead, takes nothing more, or runs no more. */
export class GroupAvailability {
  readonly #core: RaftCore;
  readonly #nowMs: () => number;
  /** -1 = a leader is known. */
  #leaderlessSinceMs: number;
  /** Made when somebody needs it: elections of thousands of groups would make as many stack traces. */
  #notLeader: RaftError | null = null;
  /** Why the group runs no more: it was closed, or has failed. */
  stopped: RaftError | null = null;
  /** What every new write and read gets: set before the group stops when it is to end well. */
  rejection: RaftError | null = null;

  constructor(core: RaftCore, nowMs: () => number) {
    this.#core = core;
    this.#nowMs = nowMs;
    this.#leaderlessSinceMs = nowMs();
  }

  /** What everybody gets who asks this node for what only the leader does. */
  get notLeader(): RaftError {
    this.#notLeader ??= new RaftError({ code: "DT_RAFT_NOT_LEADER", leader: this.leader() });
    return this.#notLeader;
  }

  /** The group runs on only for what it has taken. */
  drain(rejection: RaftError): void {
    this.rejection ??= rejection;
  }

  stop(error: RaftError): void {
    this.stopped = error;
    this.rejection = error;
  }

  /** The leader as this node knows it, or null. */
  leader(): LeaderHint | null {
    const { leaderId, configuration } = this.#core;
    return configuration.members.find((member) => member.nodeId === leaderId) ?? null;
  }

  /** For how long this node has known no leader; 0 = it knows one. */
  get leaderlessMs(): number {
    return this.#leaderlessSinceMs < 0 ? 0 : Math.max(1, this.#nowMs() - this.#leaderlessSinceMs);
  }

  /** Another one leads, or it or its address is known only now. */
  onLeaderChange(): void {
    if (this.#core.leaderId !== 0) {
      this.#leaderlessSinceMs = -1;
    } else if (this.#leaderlessSinceMs < 0) {
      this.#leaderlessSinceMs = this.#nowMs();
    }
    this.#notLeader = null;
  }
}
