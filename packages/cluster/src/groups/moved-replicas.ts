import { startsHistory } from "@dt/raft/internal";
import type { NodeClient } from "../config-group/node-client.ts";
import type { GroupEntry } from "../metadata/group-entry.ts";
import { areSameNodes } from "../metadata/next-members.ts";
import { askNodes, reportedGroups } from "../status/node-reports.ts";

const CHECK_MS = 2000;

/** A group whose remaining replicas have everything that this node's replica has acknowledged. */
interface Replacement {
  /** Whether a recovery may have discarded entries of a replica whose log ends in this term. */
  mayLack(lastTerm: number): boolean;
}

interface Move {
  readonly entry: GroupEntry;
  /** The end of the leader's log when it was first seen without this node. */
  target?: { readonly term: number; readonly lastIndex: number };
  replacement?: Replacement;
}

/** Finds out when the groups that have moved away from this node no longer need its files. One round of requests covers all. */
export class MovedReplicas {
  readonly #nodeId: number;
  readonly #client: NodeClient;
  /** The moves that the caller has asked about since the last round, and those of that round. */
  #wanted = new Map<number, Move>();
  #checked = new Map<number, Move>();
  #nextMs = 0;

  constructor(nodeId: number, client: NodeClient) {
    this.#nodeId = nodeId;
    this.#client = client;
  }

  /** Poll it until it returns a result. */
  replacementOf(groupId: number, entry: GroupEntry): Replacement | undefined {
    const known = this.#checked.get(groupId);
    const move = known?.entry === entry ? known : { entry };
    this.#wanted.set(groupId, move);
    if (performance.now() >= this.#nextMs && move.replacement === undefined) {
      void this.#check();
    }
    return move.replacement;
  }

  async #check(): Promise<void> {
    this.#nextMs = Infinity;
    const { members: nodes } = this.#client.known;
    const responses = nodes.length === 0 ? [] : await askNodes(this.#client.raft, nodes, CHECK_MS);
    this.#nextMs = performance.now() + CHECK_MS;
    [this.#checked, this.#wanted] = [this.#wanted, new Map()];
    const reported = reportedGroups(responses);
    // Before feature level 5, only these reports show a recovery.
    const isAbandoned = responses.some(({ report }) =>
      report?.abandoned?.nodeIds.includes(this.#nodeId),
    );
    for (const [groupId, move] of this.#checked) {
      const { members } = move.entry;
      // An incomplete replica reports a code.
      const complete = reported(groupId, move.entry).filter(
        ({ nodeId, code, voters, divergedIndex = 0 }) =>
          members.includes(nodeId) &&
          code === "" &&
          divergedIndex === 0 &&
          areSameNodes(voters, members),
      );
      const leader = complete.find(({ nodeId, leaderId }) => nodeId === leaderId);
      if (leader === undefined || complete.length < members.length) {
        continue;
      }
      const { term, lastIndex, lag } = leader;
      if (move.target?.term !== term) {
        move.target = { term, lastIndex };
      } else if (lastIndex - lag >= move.target.lastIndex) {
        move.replacement = {
          mayLack: (lastTerm) => startsHistory(lastTerm, term) || (isAbandoned && lastTerm < term),
        };
      }
    }
  }
}
