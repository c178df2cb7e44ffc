import { describeDisk, describeWrite, type Disk, logStateOf } from "./explored-disk.test.kit.ts";
import { nameOf } from "./explored-name.test.kit.ts";
import { TEST_OPTIONS } from "../hand-driven.test.kit.ts";
import type { NodeId } from "../message.ts";
import type { Write } from "../output.ts";
import { RaftCore } from "../raft-core.ts";

/**
 * The exploration has no time. Every tick of a non-leader starts an election round, every tick of a leader
 * sends heartbeats, and voters ignore leader leases. The interleavings cover all possible timings.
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
  /** The node's start count. 0 without a witness. */
  readonly starts: number;
  /** The interned description of the other fields. */
  readonly name: number;
}

/** The id of the witness, if there is one. */
const WITNESS = 3;

/** `starts` is 0 without a witness. */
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
