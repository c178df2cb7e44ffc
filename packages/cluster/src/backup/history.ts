import { createHash, randomBytes } from "node:crypto";
import { historyRevision } from "@dt/kv/internal";
import type { Member } from "@dt/raft";
import { formatAddress } from "../address.ts";
import { argumentError } from "../errors.ts";

/** The inputs that must be identical on all nodes of a restored cluster. */
export interface RestoredCluster {
  /** SHA-256 of the snapshot. */
  readonly digest: Buffer;
  readonly cluster: string;
  readonly members: readonly Member[];
  /** The placement of the other groups on the members. Another version may place them differently. */
  readonly groups?: readonly unknown[];
}

/** A history id has 6 bytes of time, 6 random bytes, and a 4-byte hash of those and of the restored cluster. */
const TIME_BYTES = 6;
const RANDOM_BYTES = 6;
const HISTORY = /^[0-9a-f]{32}$/;

/** Creates a 16-byte history id. */
export function newHistory(restored: RestoredCluster, nowMs: number): Buffer {
  const start = Buffer.alloc(TIME_BYTES + RANDOM_BYTES);
  start.writeUIntBE(nowMs, 0, TIME_BYTES);
  randomBytes(RANDOM_BYTES).copy(start, TIME_BYTES);
  return complete(start, restored);
}

/**
 * Parses the history id from another node's restore. Throws DT_SERVER_ARGUMENT unless that restore used the same file,
 * cluster id and members, because nodes with the same history id would not detect that their data differs.
 */
export function readHistory(text: string, restored: RestoredCluster): Buffer {
  const history = Buffer.from(HISTORY.test(text) ? text : "", "hex");
  if (history.length === 0) {
    throw argumentError("`history` must be the id returned by the first node's restore");
  }
  if (!complete(history.subarray(0, TIME_BYTES + RANDOM_BYTES), restored).equals(history)) {
    const message = `history ${text} was created with a different file, \`clusterId\` or \`members\`: use the same values and the same version of dt for every node, and long revisions on all or none`;
    throw argumentError(message);
  }
  return history;
}

/**
 * Returns the lowest revision of a restored tree whose highest revision was `revision`. The result is the same on
 * every node. It exceeds the revisions of all earlier histories, including those written after the backup.
 */
export function firstRevision(history: Buffer, revision: number, isShort: boolean = false): number {
  return historyRevision(revision, startOf(history), isShort);
}

/** The time of the first node's restore. */
export function startOf(history: Buffer): number {
  return history.readUIntBE(0, TIME_BYTES);
}

function complete(
  start: Buffer,
  { digest, cluster, members, groups = [] }: RestoredCluster,
): Buffer {
  const facts = JSON.stringify([cluster, formatMembers(members), ...groups]);
  const check = createHash("sha256").update(start).update(digest).update(facts).digest();
  return Buffer.concat([start, check.subarray(0, 4)]);
}

/** Returns `1=host:port,2=host:port`. */
export function formatMembers(members: readonly Member[]): string {
  return members
    .toSorted((a, b) => a.nodeId - b.nodeId)
    .map((member) => `${member.nodeId}=${formatAddress(member)}`)
    .join(",");
}
