import { createHash, randomBytes } from "node:crypto";
import type { Member } from "@dt/raft";
import { formatMembers } from "./restored-members.ts";
import { usageError } from "../cli-error.ts";

/** What all nodes of a restored cluster must have alike. */
export interface RestoredCluster {
  /** SHA-256 of the snapshot. */
  readonly digest: Buffer;
  readonly cluster: string;
  readonly members: readonly Member[];
  /** The other groups as they are placed on the members. Another version may place them differently. */
  readonly groups?: readonly unknown[];
}

/** 6 bytes of time, 6 random ones, 4 that follow from them and from the restored cluster. */
const TIME_BYTES = 6;
const RANDOM_BYTES = 6;
const HISTORY = /^[0-9a-f]{32}$/;

/** More writes than a cluster carries out in a microsecond. */
const REVISIONS_PER_MS = 1000;
/** Where the clock is wrong: more writes than are likely since the backup. */
const LEAST_DISTANCE = 1_000_000_000;

/** The id of a new history: 16 bytes. */
export function newHistory(restored: RestoredCluster, nowMs: number): Buffer {
  const start = Buffer.alloc(TIME_BYTES + RANDOM_BYTES);
  start.writeUIntBE(nowMs, 0, TIME_BYTES);
  randomBytes(RANDOM_BYTES).copy(start, TIME_BYTES);
  return complete(start, restored);
}

/**
 * The history that the restore of another node began. Throws DT_CLI_USAGE unless it began with the same file, name and
 * members: nodes of one history that differ would not notice.
 */
export function readHistory(text: string, restored: RestoredCluster): Buffer {
  const history = Buffer.from(HISTORY.test(text) ? text : "", "hex");
  if (history.length === 0) {
    const message = "--history is the id that the restore of the first node has printed";
    throw usageError(message);
  }
  if (!complete(history.subarray(0, TIME_BYTES + RANDOM_BYTES), restored).equals(history)) {
    const message = `history ${text} began with another file, --cluster or --members: give every node the same, and use one version of dt`;
    throw usageError(message);
  }
  return history;
}

/**
 * The lowest revision of a restored tree whose highest was `revision`. It is above those of every earlier history, the
 * ones that were written after the backup included, and the same for each node.
 */
export function firstRevision(history: Buffer, revision: number): number {
  const fromTime = history.readUIntBE(0, TIME_BYTES) * REVISIONS_PER_MS;
  return Math.max(fromTime, revision + LEAST_DISTANCE);
}

function complete(
  start: Buffer,
  { digest, cluster, members, groups = [] }: RestoredCluster,
): Buffer {
  const facts = JSON.stringify([cluster, formatMembers(members), ...groups]);
  const check = createHash("sha256").update(start).update(digest).update(facts).digest();
  return Buffer.concat([start, check.subarray(0, 4)]);
}
