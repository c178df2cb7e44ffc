import type { NodeId } from "../../src/core/message.ts";
import { ensure } from "../sim/runtime/sim-failure.ts";

interface CommittedEntry {
  readonly term: number;
  readonly chain: number;
  /** The term in which the entry was first seen to be committed. */
  readonly commitTerm: number;
}

interface TermRecord {
  readonly leader: NodeId;
  /** The chain checksum of each entry in the leader's log; entry i is at i - 1. */
  readonly chains: number[];
}

/** A global record of the cluster's leaders, entries, commits and states, collected from all nodes. */
export class Ledger {
  /** Entry i at i - 1. */
  readonly #committed: CommittedEntry[] = [];
  readonly #terms = new Map<number, TermRecord>();
  /** The chain checksum of every (term, index) ever written on any node. */
  readonly #chains = new Map<number, Map<number, number>>();
  /** Digest of the state after each applied index, entry i at i - 1. */
  readonly #digests: number[] = [];

  /** I1: at most one leader per term. */
  noteLeader(term: number, leader: NodeId, chains: number[]): void {
    const known = this.#terms.get(term);
    ensure(
      known === undefined || known.leader === leader,
      "I1",
      () => `nodes ${String(known?.leader)} and ${leader} both lead term ${term}`,
    );
    this.#terms.set(term, { leader, chains });
  }

  /** Returns the chain checksums of the leader of `term`, or null if no leader was seen. */
  leaderChains(term: number): number[] | null {
    return this.#terms.get(term)?.chains ?? null;
  }

  /** I2: entries with the same (index, term) are identical and have the same preceding log. */
  noteEntry(node: NodeId, index: number, term: number, chain: number): void {
    let ofTerm = this.#chains.get(term);
    if (ofTerm === undefined) {
      ofTerm = new Map();
      this.#chains.set(term, ofTerm);
    }
    const known = ofTerm.get(index);
    ensure(
      known === undefined || known === chain,
      "I2",
      () => `node ${node} holds an entry ${term}:${index} that differs from another node's`,
    );
    ofTerm.set(index, chain);
  }

  /** I4: a committed entry never changes. */
  noteCommitted(
    node: NodeId,
    index: number,
    term: number,
    chain: number,
    commitTerm: number,
  ): void {
    const known = this.#committed[index - 1];
    if (known === undefined) {
      ensure(
        index === this.#committed.length + 1,
        "I4",
        () => `index ${index} is committed out of order`,
      );
      this.#committed.push({ term, chain, commitTerm });
      return;
    }
    ensure(
      known.chain === chain,
      "I4",
      () =>
        `node ${node} commits ${term}:${index}, but ${known.term}:${index} was committed before`,
    );
  }

  /** Returns the chain checksum of a committed entry, or null if it is not known to be committed. */
  committedChain(index: number): number | null {
    return this.#committed[index - 1]?.chain ?? null;
  }

  /** Returns the term in which the entry at `index` was first seen committed; Infinity if it was not. */
  commitTermOf(index: number): number {
    return this.#committed[index - 1]?.commitTerm ?? Infinity;
  }

  /** The last index that was committed in a term below `term`. */
  committedBefore(term: number): number {
    for (let index = this.#committed.length; index > 0; index--) {
      if ((this.#committed[index - 1]?.commitTerm ?? 0) < term) {
        return index;
      }
    }
    return 0;
  }

  /** I7: all nodes go through the same states. */
  noteDigest(node: NodeId, index: number, digest: number): void {
    const known = this.#digests[index - 1];
    ensure(
      known === undefined || known === digest,
      "I7",
      () => `the state of node ${node} at index ${index} differs from another node's`,
    );
    this.#digests[index - 1] = digest;
  }
}
