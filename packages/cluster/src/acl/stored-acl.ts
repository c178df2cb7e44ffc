import type { RaftGroup, RaftLog } from "@dt/raft";
import { findAclChange } from "./acl-changes.ts";

/** A restarted node waits this long for a leader, which would send it newer permissions. */
const LEADER_MS = 2000;

/**
 * Tells whether a restarted node has applied every change of the ACL that its own log contains. Its permissions are then
 * the last known ones, like those of a node that is only cut off.
 */
export class StoredAcl {
  readonly #group: Pick<RaftGroup, "status">;
  readonly #log: Pick<RaftLog, "read">;
  /** The entries between these two indexes may have been committed without this node's knowledge. */
  readonly #commitIndex: number;
  readonly #lastIndex: number;
  /** No later entry changes the ACL. Null before the search. */
  #changeIndex: number | null = null;
  #listeningMs = Infinity;

  /** `group` is the config group, which has just opened. */
  constructor(group: Pick<RaftGroup, "status">, log: Pick<RaftLog, "read">) {
    this.#group = group;
    this.#log = log;
    ({ commitIndex: this.#commitIndex, durableIndex: this.#lastIndex } = group.status());
  }

  /** Call when other nodes can reach this one. */
  onListening(): void {
    this.#listeningMs = performance.now();
  }

  get isApplied(): boolean {
    if (this.#changeIndex === null) {
      this.#changeIndex = this.#lastIndex;
      findAclChange(this.#log, this.#commitIndex, this.#lastIndex).then(
        (index) => (this.#changeIndex = index),
        // The node must then apply all its entries, which it does when it has a leader.
        () => {},
      );
    }
    return this.#group.status().appliedIndex >= (this.#changeIndex ?? Infinity);
  }

  /** Whether the stored permissions are applied, and no leader can send newer ones. A new node has none. */
  get isLastKnown(): boolean {
    return (
      this.#commitIndex > 0 &&
      this.isApplied &&
      performance.now() - this.#listeningMs >= LEADER_MS &&
      this.#group.status().leaderId === 0
    );
  }
}
