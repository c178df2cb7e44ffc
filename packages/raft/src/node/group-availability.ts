import type { RaftCore } from "../core/raft-core.ts";
import { type LeaderHint, RaftError } from "../errors.ts";

/** Tracks why a group rejects requests: it is not the leader, is draining, or has stopped. */
export class GroupAvailability {
  readonly #core: RaftCore;
  readonly #nowMs: () => number;
  /** -1 while a leader is known. */
  #leaderlessSinceMs: number;
  /** Created lazily, so that elections in thousands of groups do not each capture a stack trace. */
  #notLeader: RaftError | null = null;
  /** Set when the group has been closed or has failed. */
  stopped: RaftError | null = null;
  /** The error for new writes and reads. A graceful shutdown sets it before the group stops. */
  rejection: RaftError | null = null;
  /** See `RaftGroup.isOutside`. */
  isOutside: boolean;
  #onOutside: (() => void)[] | null = null;

  constructor(core: RaftCore, nowMs: () => number) {
    this.#core = core;
    this.isOutside = core.isOutside;
    this.#nowMs = nowMs;
    this.#leaderlessSinceMs = nowMs();
  }

  /** The error for requests that only the leader can serve. */
  get notLeader(): RaftError {
    this.#notLeader ??= new RaftError({ code: "DT_RAFT_NOT_LEADER", leader: this.leader() });
    return this.#notLeader;
  }

  /** Rejects new requests and lets accepted ones complete. */
  drain(rejection: RaftError): void {
    this.rejection ??= rejection;
  }

  stop(error: RaftError): void {
    this.stopped = error;
    this.rejection = error;
  }

  /** Returns the known leader, or null. */
  leader(): LeaderHint | null {
    const { leaderId, configuration } = this.#core;
    return configuration.members.find((member) => member.nodeId === leaderId) ?? null;
  }

  /** How long this node has been without a known leader; 0 if it has one. */
  get leaderlessMs(): number {
    return this.#leaderlessSinceMs < 0 ? 0 : Math.max(1, this.#nowMs() - this.#leaderlessSinceMs);
  }

  onOutside(listener: () => void): void {
    (this.#onOutside ??= []).push(listener);
  }

  /** Called after each turn. */
  followMembership(): void {
    if (this.#core.isOutside !== this.isOutside) {
      this.isOutside = !this.isOutside;
      if (this.isOutside) {
        this.#onOutside?.forEach((listener) => listener());
      }
    }
  }

  /** Called when the leader or its address has changed or become known. */
  onLeaderChange(): void {
    if (this.#core.leaderId !== 0) {
      this.#leaderlessSinceMs = -1;
    } else if (this.#leaderlessSinceMs < 0) {
      this.#leaderlessSinceMs = this.#nowMs();
    }
    this.#notLeader = null;
  }
}
