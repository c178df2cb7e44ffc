import type { NodeId } from "../../core/message.ts";
import type { Logger } from "../logger.ts";
import type { RaftGroup } from "../raft-group.ts";

/** Ranks a node as the leader of a group. A higher number is preferred. It must return the same on all members. */
export type LeaderPriority = (nodeId: NodeId, groupId: number) => number;

const CHECK_MS = 500;
/** A better node must stay ready for this many maximum election timeouts. */
const HOLD_TIMEOUTS = 2;
/** The wait doubles with each recent transfer, up to this factor. */
const MAX_BACKOFF = 32;
/** A transfer is recent for this many waits. */
const RECENT_HOLDS = 5;
/** Limits the elections that a returning node holds at once. */
const TRANSFERS_PER_CHECK = 64;

type Group = RaftGroup<never>;

/** The voters that are better than the leader, and since when each has been ready. */
interface Candidates {
  readonly commitIndex: number;
  readonly sinceMs: ReadonlyMap<NodeId, number>;
}

interface PreferenceParts {
  readonly groups: () => readonly Group[];
  readonly priority: LeaderPriority;
  readonly nowMs: () => number;
  readonly logger: Logger;
}

/**
 * Transfers the leadership of a node's groups to voters of a higher priority. Elections ignore priorities, so a failover
 * never waits for a preferred node.
 */
export class PreferredLeaders {
  readonly #parts: PreferenceParts;
  readonly #timer = setInterval(() => this.#check(), CHECK_MS).unref();
  readonly #backoffs = new WeakMap<Group, { readonly factor: number; readonly untilMs: number }>();
  #candidates = new Map<Group, Candidates>();
  #turn = 0;

  constructor(parts: PreferenceParts) {
    this.#parts = parts;
  }

  close(): void {
    clearInterval(this.#timer);
  }

  #check(): void {
    const before = this.#candidates;
    this.#candidates = new Map();
    let left = TRANSFERS_PER_CHECK;
    for (const group of this.#parts.groups()) {
      try {
        const candidates = this.#candidatesOf(group, before.get(group));
        if (candidates !== null && left > 0 && this.#transfer(group, candidates)) {
          left--;
        } else if (candidates !== null) {
          this.#candidates.set(group, candidates);
        }
      } catch (err) {
        this.#parts.logger.error({ groupId: group.groupId, err }, "leaderPriority failed");
      }
    }
  }

  /** A voter is ready if it has the entries that were committed at the previous check. */
  #candidatesOf(group: Group, before: Candidates | undefined): Candidates | null {
    const { priority, nowMs } = this.#parts;
    const { groupId, nodeId } = group;
    if (group.stopped !== null || group.leader()?.nodeId !== nodeId) {
      return null;
    }
    const own = priority(nodeId, groupId);
    const { voters, witnesses = [] } = group.configuration;
    const better = voters.filter((id) => !witnesses.includes(id) && priority(id, groupId) > own);
    if (better.length === 0) {
      return null;
    }
    const { commitIndex } = group.status();
    const ready = group
      .successors()
      .filter(
        (each) =>
          better.includes(each.nodeId) && each.matchIndex >= (before?.commitIndex ?? commitIndex),
      )
      .map((each) => each.nodeId);
    const highest = Math.max(...ready.map((id) => priority(id, groupId)));
    const best = ready.filter((id) => priority(id, groupId) === highest);
    return {
      commitIndex,
      sinceMs: new Map(best.map((id) => [id, before?.sinceMs.get(id) ?? nowMs()])),
    };
  }

  /** Returns false if no candidate has been ready for long enough. */
  #transfer(group: Group, { sinceMs }: Candidates): boolean {
    const { logger } = this.#parts;
    const { groupId } = group;
    const nowMs = this.#parts.nowMs();
    const backoff = this.#backoffs.get(group);
    const factor = backoff !== undefined && nowMs < backoff.untilMs ? backoff.factor : 1;
    const holdMs = factor * HOLD_TIMEOUTS * group.options.electionTimeoutMaxMs;
    const steady = [...sinceMs].filter(([, ms]) => nowMs - ms >= holdMs).map(([id]) => id);
    const to = steady[this.#turn % steady.length];
    if (to === undefined) {
      return false;
    }
    this.#turn++;
    this.#backoffs.set(group, {
      factor: Math.min(2 * factor, MAX_BACKOFF),
      untilMs: nowMs + RECENT_HOLDS * holdMs,
    });
    const transfer = async (): Promise<void> => {
      if (await group.acceptsSuccessor(to)) {
        logger.info({ groupId, to }, "transferring leadership to a preferred node");
        await group.transferLeadership(to);
      }
    };
    transfer().catch((err: unknown) => {
      logger.warn({ groupId, to, err }, "failed to transfer leadership to a preferred node");
    });
    return true;
  }
}
