import type { LeaderPriority, RaftGroup, RaftServer } from "@dt/raft";

/** The interval between checks. The node may be elected again at any time. */
const POLL_MS = 1000;

/** Transfers the leadership of all groups away from a node before maintenance. A restart ends the drain. */
export class Drain {
  readonly #raft: Pick<RaftServer, "groups" | "nodeId">;
  readonly #priority: LeaderPriority;
  readonly #leaving = new Set<number>();
  #timer: NodeJS.Timeout | null = null;
  /** The round-robin position of each group. Leadership may come back from a node that is also drained. */
  readonly #turns = new Map<number, number>();
  /**
   * By group, the nodes that took over while a replica was incomplete. If leadership returns, they may be drained too. They
   * are then skipped, because a rebuild needs a stable term.
   */
  readonly #tried = new Map<number, Set<number>>();

  constructor(raft: Pick<RaftServer, "groups" | "nodeId">, priority: LeaderPriority) {
    this.#priority = priority;
    this.#raft = raft;
  }

  get isOn(): boolean {
    return this.#timer !== null;
  }

  begin(): void {
    this.#tried.clear();
    this.#timer ??= setInterval(() => this.#check(), POLL_MS).unref();
    this.#check();
  }

  end(): void {
    clearInterval(this.#timer ?? undefined);
    this.#timer = null;
  }

  #check(): void {
    for (const group of this.#raft.groups()) {
      const leads = group.leader()?.nodeId === this.#raft.nodeId && group.stopped === null;
      if (leads && group.configuration.voters.length > 1 && !this.#leaving.has(group.groupId)) {
        void this.#leave(group);
      }
    }
  }

  /**
   * Picks an up-to-date voter of the highest priority round-robin, so that no single node inherits all the load. Returns 0
   * to let the group choose, and null if only drained nodes and incomplete replicas could take over.
   */
  async #successor(group: RaftGroup<never>): Promise<number | null> {
    const { groupId } = group;
    const { lastIndex } = group.status();
    const priorityOf = ({ nodeId }: { nodeId: number }): number => this.#priority(nodeId, groupId);
    const others = group.successors();
    const isIncomplete = await Promise.all(others.map(({ nodeId }) => group.mustRebuild(nodeId)));
    const tried = this.#tried.get(groupId) ?? new Set<number>();
    if (isIncomplete.includes(true)) {
      this.#tried.set(groupId, tried);
    } else {
      tried.clear();
      this.#tried.delete(groupId);
    }
    const eligible = others.filter(
      (each, at) =>
        isIncomplete[at] === false && !tried.has(each.nodeId) && priorityOf(each) > -Infinity,
    );
    const current = eligible.filter(({ matchIndex }) => matchIndex === lastIndex);
    const highest = Math.max(...current.map(priorityOf));
    const ready = current.filter((each) => priorityOf(each) === highest);
    const turn = this.#turns.get(groupId) ?? this.#turns.size;
    this.#turns.set(groupId, turn + 1);
    if (ready.length === 0 && eligible.length < others.length) {
      // The group would choose the nearest node, which may be drained or incomplete.
      return eligible.toSorted((a, b) => b.matchIndex - a.matchIndex)[0]?.nodeId ?? null;
    }
    return ready[turn % Math.max(1, ready.length)]?.nodeId ?? 0;
  }

  async #leave(group: RaftGroup<never>): Promise<void> {
    this.#leaving.add(group.groupId);
    try {
      const to = await this.#successor(group);
      if (to !== null && this.isOn) {
        const leaderId = await group.transferLeadership(to);
        this.#tried.get(group.groupId)?.add(leaderId);
      }
    } catch {
      // No node can take over now. The next check retries.
    } finally {
      this.#leaving.delete(group.groupId);
    }
  }
}
