import { tryParseJson } from "@dt/codec/internal";
import type { GroupOptions } from "@dt/raft";
import * as z from "zod";

/** The log of a coordinator is kept short, because a new leader must apply all of it. */
export const COORDINATOR_OPTIONS: GroupOptions = { snapshotEveryBytes: 16 << 20 };

/**
 * The key of the coordinator list in the cluster metadata. The list never changes, because its
 * length determines each consumer group's coordinator.
 */
export const COORDINATORS = "mq/coordinators";

const ENTRY = z.object({ groups: z.array(z.int().min(2)).min(1) });

export function encodeCoordinators(groups: readonly number[]): string {
  return JSON.stringify({ groups });
}

/** Empty for an invalid entry. */
export function decodeCoordinators(bytes: Buffer): readonly number[] {
  // Without coordinators, requests of consumer groups are rejected.
  return ENTRY.safeParse(tryParseJson(bytes)).data?.groups ?? [];
}
