import type { RaftGroup, RaftServer } from "@dt/raft";

/** Between two checks of the groups that the node leads. It may have been elected again. */
const LOOK_MS = 1000;

/** Keeps the lead of every group away from a node that is about to be worked on. It ends with the process. */
export class Drain {
  readonly #raft: Pick<RaftServer, "groups" | "nodeId">;
  readonly #leaving = new Set<number>();
  #timer: NodeJS.Timeout | null = null;
  /** Whose turn it is to get a group, by its id: it may come back from a node that is drained, too. */
  readonly #turns = new Map<number, number>();

  constructor(raft: Pick<RaftServer, "groups" | "nodeId">) {
    this.#raft = raft;
  }

  get isOn(): boolean {
    return this.#timer !== null;
  }

  begin(): void {
    this.#timer ??= setInterval(() => this.#look(), LOOK_MS).unref();
    this.#look();
  }

  end(): void {
    clearInterval(this.#timer ?? undefined);
    this.#timer = null;
  }

  #look(): void {
    for (const group of this.#raft.groups()) {
      const leads = group.leader()?.nodeId === this.#raft.nodeId && group.stopped === null;
      if (leads && group.configuration.voters.length > 1 && !this.#leaving.has(group.groupId)) {
        void this.#leave(group);
      }
    }
  }

  /** The others take turns, as far as they have everything: a single one would have the work of this node, too. */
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
