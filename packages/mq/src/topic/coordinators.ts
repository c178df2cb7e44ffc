import type { GroupOptions } from "@dt/raft";
import * as z from "zod";

/** The log of a coordinator is kept short, because a new leader must apply all of it. */
export const COORDINATOR_OPTIONS: GroupOptions = { snapshotEveryBytes: 16 << 20 };

/** Where the directory of the cluster names them. They never change: which one keeps a group follows from their number. */
export const COORDINATORS = "mq/coordinators";

const ENTRY = z.object({ groups: z.array(z.int().min(2)).min(1) });

export function encodeCoordinators(groups: readonly number[]): string {
  return JSON.stringify({ groups });
}

/** None for an entry that makes no sense. */
export function decodeCoordinators(bytes: Buffer): readonly number[] {
  try {
    return ENTRY.parse(JSON.parse(bytes.toString())).groups;
  } catch {
    // As long as there is none, consumer groups are refused.
    return [];
  }
}
