import type { SimRandom } from "@dt/raft/testing";
import type { SectorChoices } from "./disk-inode.ts";

/** Decides which unsynced changes survive a simulated power loss. */
export interface CrashChoices extends SectorChoices {
  /** Returns how many of a directory's `count` unsynced changes survive, oldest first. */
  readonly names: (count: number) => number;
}

/** A power loss that discards all unsynced changes. */
export const NOTHING_SURVIVES: CrashChoices = { sectors: () => false, names: () => 0 };
/** A power loss that keeps all unsynced changes. */
export const EVERYTHING_SURVIVES: CrashChoices = { sectors: () => true, names: (count) => count };

/**
 * Keeps about `share` of the unsynced sectors, each in a random version, and a random prefix of the directory changes.
 */
export function randomCrash(random: SimRandom, share = 0.5): CrashChoices {
  return {
    sectors: () => random.chance(share),
    version: (count) => random.int(0, count - 1),
    names: (count) => random.int(0, count),
  };
}
