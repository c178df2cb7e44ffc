import { describeDisk, describeWrite, type Disk, logStateOf } from "./explored-disk.test.kit.ts";
import { nameOf } from "./explored-name.test.kit.ts";
import { TEST_OPTIONS } from "../hand-driven.test.kit.ts";
import type { NodeId } from "../message.ts";
import type { Write } from "../output.ts";
import { RaftCore } from "../raft-core.ts";

/**
 * Time stands still in an explored world: every tick of a node that does not lead starts a round,
 * every tick of a leader sends heartbeats, and no voter refuses for the sake of a leader it heard.
 * Whatever timing could do happens in some interleaving.
 */
const OPTIONS = {
  ...TEST_OPTIONS,
  electionTimeoutMinMs: 0,
  electionTimeoutMaxMs: 0,
  heartbeatMs: 0,
  preVote: false,
  checkQuorum: false,
};

export interface ExploredNode {
  readonly core: RaftCore;
  readonly disk: Disk;
  /** Oldest first. */
  readonly pending: readonly Write[];
  /** How often it has started; 0 in a world without a witness. */
  readonly starts: number;
  /** Stands for all of the above. */
  readonly name: number;
}

/** The third voter of explored worlds, where it is a witness. */
const WITNESS = 3;

/** `starts` is for a world with a witness, else 0. */
export function startCore(id: NodeId, disk: Disk, starts: number): RaftCore {
  const state = logStateOf(disk);
  const members =
    starts > 0 ? { witnesses: [WITNESS], storeRun: { storeId: `${id}`, starts } } : {};
  const common = { id, voters: [1, 2, 3], options: OPTIONS, state, appliedIndex: 0, seed: 1 };
  return new RaftCore({ ...common, ...members }, 0);
}

export function nodeOf(
  core: RaftCore,
  disk: Disk,
  pending: readonly Write[],
  starts: number,
): ExploredNode {
  const parts = [core.digest(), describeDisk(disk), starts, ...pending.map(describeWrite)];
  return { core, disk, pending, starts, name: nameOf(parts.join("|")) };
}
