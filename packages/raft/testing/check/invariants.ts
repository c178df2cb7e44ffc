import type { Message, NodeId } from "../../src/core/message.ts";
import type { Configuration } from "../../src/core/membership/membership.ts";
import { Role, type Write } from "../../src/core/output.ts";
import { checkDurability } from "./durability-rule.ts";
import { Ledger } from "./ledger.ts";
import { type CommitAdvance, NodeWatch } from "./node-watch.ts";
import { ensure } from "../sim/runtime/sim-failure.ts";
import type { SimNode, StepWatch } from "../sim/sim-node.ts";
import type { SimWitness } from "../sim/sim-witness.ts";

/** The settings that `Invariants` checks a run against. */
export interface InvariantLimits {
  readonly windowAppends: number;
  /** Whether clock drift is within the bound, so that leases must not overlap. */
  readonly leasesHold: boolean;
}

/**
 * Checks the invariants after every step of a run. A violation throws a `SimFailure` with the name of the rule:
 *
 * - I1 a term has at most one leader
 * - I2 entries with the same (index, term) are identical and have the same preceding log
 * - I3 a leader has every entry committed in an earlier term
 * - I4 a committed entry never changes, although a leader from before the commit may truncate a lagging node's copy
 * - I5 term, vote, commit index and applied index never regress, see `NodeWatch`
 * - I6 a leader commits only entries of its own term that are durable on a quorum of the active
 *   configuration (of each half, if it is joint)
 * - I7 every node applies the same entries in the same order and reaches the same states
 * - I8 applied <= commit <= last
 * - I9 no vote, candidacy or ack is sent before its write is durable, see `checkDurability`
 * - I10 match < next, and the in-flight appends fit the window
 * - lease: no node is elected in a later term while a lease is valid
 */
export class Invariants implements StepWatch {
  readonly ledger = new Ledger();
  readonly #nodes: readonly SimNode[];
  readonly #limits: InvariantLimits;
  readonly #witness: SimWitness | null;
  readonly #watches = new Map<NodeId, NodeWatch>();
  /** Steps checked so far. */
  steps = 0;
  elections = 0;
  truncations = 0;
  /** Commits of entries that were not yet durable on the leader. */
  commitsAheadOfDisk = 0;

  constructor(
    nodes: readonly SimNode[],
    limits: InvariantLimits,
    witness: SimWitness | null = null,
  ) {
    this.#nodes = nodes;
    this.#limits = limits;
    this.#witness = witness;
  }

  /** The number of nodes needed for a quorum, given the witness's vote. */
  get quorum(): number {
    const witnesses = this.#witness === null ? 0 : 1;
    return Math.floor((this.#nodes.length + witnesses) / 2) + 1 - witnesses;
  }

  started(node: SimNode): void {
    const { issued } = node.disk;
    for (let i = 1; i <= issued.lastIndex; i++) {
      this.ledger.noteEntry(node.id, i, issued.termAt(i), issued.chainAt(i));
    }
    this.#watch(node).started(node);
  }

  stepped(node: SimNode): void {
    this.steps++;
    const { core } = node;
    const watch = this.#watch(node);
    core.assertInvariants();
    watch.stepped(node);
    if (core.role === Role.leader) {
      if (watch.ledTerm !== core.term) {
        watch.ledTerm = core.term;
        this.#elected(node);
      }
      this.#checkProgress(node);
    }
  }

  writing(node: SimNode, { truncateFrom, batches }: Write): void {
    if (truncateFrom === 0) {
      return;
    }
    this.truncations++;
    const isOwnCommit = truncateFrom <= this.#watch(node).takenCommitIndex;
    const isCommitted =
      this.ledger.committedChain(truncateFrom) === node.disk.issued.chainAt(truncateFrom) &&
      this.ledger.commitTermOf(truncateFrom) <= (batches[0]?.term ?? Infinity);
    ensure(
      !isOwnCommit && !isCommitted,
      "I4",
      () => `node ${node.id} truncates the committed entry at ${truncateFrom}`,
    );
  }

  wrote(node: SimNode, write: Write): void {
    const { issued } = node.disk;
    for (const batch of write.batches) {
      for (let i = batch.firstIndex; i <= batch.lastIndex && i <= issued.lastIndex; i++) {
        this.ledger.noteEntry(node.id, i, issued.termAt(i), issued.chainAt(i));
      }
    }
  }

  sending(node: SimNode, message: Message): void {
    checkDurability(node, message, this.ledger);
  }

  taken(node: SimNode): void {
    const { core } = node;
    const { issued } = node.disk;
    ensure(
      core.lastIndex === issued.lastIndex && core.lastChain === issued.lastChain,
      "write",
      () =>
        `the log of node ${node.id} ends at ${core.lastIndex}, but its writes end at ${issued.lastIndex}`,
    );
    const watch = this.#watch(node);
    this.#noteLed(node, watch.ledTerm);
    for (const advance of watch.takeAdvances()) {
      this.#committed(node, advance.from, advance.to, advance.term);
      if (advance.isLeader) {
        this.#checkQuorum(node, advance);
      }
    }
  }

  applied(node: SimNode, index: number, term: number, digest: number): void {
    const { issued } = node.disk;
    ensure(
      index <= this.#watch(node).commitIndex,
      "I8",
      () => `node ${node.id} applies ${index} before it is committed`,
    );
    ensure(
      issued.termAt(index) === term && issued.chainAt(index) === this.ledger.committedChain(index),
      "I7",
      () => `node ${node.id} applies an entry at ${index} that is not the committed one`,
    );
    this.ledger.noteDigest(node.id, index, digest);
  }

  died(node: SimNode): void {
    this.#watch(node).died();
  }

  #watch(node: SimNode): NodeWatch {
    let watch = this.#watches.get(node.id);
    if (watch === undefined) {
      watch = new NodeWatch();
      this.#watches.set(node.id, watch);
    }
    return watch;
  }

  #elected(node: SimNode): void {
    const { core, id } = node;
    const { term } = core;
    this.elections++;
    const votes = this.#idsOf(({ disk }) => disk.firstVote(term) === id);
    votes.push(...(this.#witness?.votersFor(node, term) ?? []));
    ensure(
      isQuorum(core.configuration, votes),
      "I9",
      () =>
        `node ${id} leads term ${term}, but only the disks of ${String(votes)} hold a vote for it`,
    );
    const { issued } = node.disk;
    const chains: number[] = [];
    for (let i = 1; i <= issued.lastIndex; i++) {
      chains.push(issued.chainAt(i));
    }
    this.ledger.noteLeader(term, id, chains);
    const committed = this.ledger.committedBefore(term);
    ensure(
      committed === 0 || chains[committed - 1] === this.ledger.committedChain(committed),
      "I3",
      () => `node ${id} leads term ${term} without the committed entry at ${committed}`,
    );
    this.#checkLeases(node);
  }

  /** An election in an outdated term, won by late replies, has no effect and is ignored. */
  #checkLeases(elected: SimNode): void {
    const { term } = elected.core;
    for (const node of this.#nodes) {
      if (this.#limits.leasesHold && node.isUp && node.core.isReadable && node.core.term < term) {
        ensure(
          node.clock.nowMs() >= node.core.leaseUntilMs(),
          "lease",
          () =>
            `node ${elected.id} is elected in term ${term} while node ${node.id} holds a lease of ` +
            `term ${node.core.term}`,
        );
      }
    }
  }

  /** Records the entries that a node appended as leader, even if it was deposed before its output was taken. */
  #noteLed({ core, disk: { issued } }: SimNode, ledTerm: number): void {
    const chains = this.ledger.leaderChains(ledTerm) ?? [];
    const isLeader = core.role === Role.leader;
    for (let i = chains.length + 1; i <= issued.lastIndex; i++) {
      if (!isLeader && issued.termAt(i) !== ledTerm) {
        return;
      }
      chains.push(issued.chainAt(i));
    }
  }

  #committed(node: SimNode, from: number, to: number, commitTerm: number): void {
    const { issued } = node.disk;
    for (let i = from + 1; i <= to; i++) {
      this.ledger.noteCommitted(node.id, i, issued.termAt(i), issued.chainAt(i), commitTerm);
    }
  }

  #checkQuorum(leader: SimNode, { to: index, term, configuration }: CommitAdvance): void {
    const chain = leader.disk.issued.chainAt(index);
    if (leader.disk.durable.lastIndex < index) {
      this.commitsAheadOfDisk++;
    }
    const holders = this.#idsOf(({ disk }) => disk.holds(index, chain));
    if (holders.includes(leader.id)) {
      holders.push(...(this.#witness?.followersOf(leader, term) ?? []));
    }
    ensure(
      isQuorum(configuration, holders),
      "I6",
      () =>
        `node ${leader.id} commits ${index} in term ${term}, but only the disks of ` +
        `${String(holders)} hold it`,
    );
    ensure(
      leader.disk.issued.termAt(index) === term,
      "I6",
      () => `node ${leader.id} commits ${index}, which is from before its term ${term}`,
    );
  }

  #idsOf(holds: (node: SimNode) => boolean): NodeId[] {
    return this.#nodes.filter(holds).map(({ id }) => id);
  }

  #checkProgress(node: SimNode): void {
    for (const { id, matchIndex, nextIndex, inflightAppends } of node.core.progress()) {
      ensure(
        matchIndex < nextIndex && inflightAppends <= this.#limits.windowAppends,
        "I10",
        () =>
          `node ${node.id} has follower ${id} at match ${matchIndex}, next ${nextIndex}, ` +
          `with ${inflightAppends} appends in flight`,
      );
    }
  }
}

/** Deliberately independent of the core's quorum calculation. */
function isQuorum({ voters, nextVoters }: Configuration, ids: readonly NodeId[]): boolean {
  return [voters, nextVoters].every((half) => {
    const inHalf = half.filter((id) => ids.includes(id)).length;
    return half.length === 0 || inHalf * 2 > half.length;
  });
}
