import type { RaftGroup, RaftServer } from "@dt/raft";

/** The interval between checks. The node may be elected again at any time. */
const POLL_MS = 1000;

/** Transfers the leadership of all groups away from a node before maintenance. A restart ends the drain. */
export class Drain {
  readonly #raft: Pick<RaftServer, "groups" | "nodeId">;
  readonly #leaving = new Set<number>();
  #timer: NodeJS.Timeout | null = null;
  /** The round-robin position of each group. Leadership may come back from a node that is also drained. */
  readonly #turns = new Map<number, number>();

  constructor(raft: Pick<RaftServer, "groups" | "nodeId">) {
    this.#raft = raft;
  }

  get isOn(): boolean {
    return this.#timer !== null;
  }

  begin(): void {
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

  /** Picks an up-to-date voter round-robin, so that no single node inherits all the load. */
  #successor(group: RaftGroup<never>): number {
    const { progress, lastIndex } = group.status();
    const { voters, witnesses = [] } = group.configuration;
    const canLead = (id: number): boolean => voters.includes(id) && !witnesses.includes(id);
    const ready = progress.filter(
      ({ nodeId, matchIndex }) => matchIndex === lastIndex && canLead(nodeId),
    );
    const { groupId } = group;
    const turn = this.#turns.get(groupId) ?? this.#turns.size;
    this.#turns.set(groupId, turn + 1);
    return ready[turn % Math.max(1, ready.length)]?.nodeId ?? 0;
  }

  async #leave(group: RaftGroup<never>): Promise<void> {
    this.#leaving.add(group.groupId);
    try {
      await group.transferLeadership(this.#successor(group));
    } catch {
      // No node can take over now. The next check retries.
    } finally {
      this.#leaving.delete(group.groupId);
    }
  }
}
