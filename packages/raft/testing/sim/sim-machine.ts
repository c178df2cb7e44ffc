import type { NodeId } from "../../src/core/message.ts";
import type { DriftingClock } from "./runtime/drifting-clock.ts";
import type { HostTiming } from "./host-timing.ts";
import type { SimDisk } from "./disk/sim-disk.ts";
import type { SimHeardCommit } from "./disk/sim-heard-commit.ts";
import type { SimStoreRegistry } from "./disk/sim-store-registry.ts";

/** What happened on one node over all its runs. */
export interface NodeCounts {
  starts: number;
  crashes: number;
  stops: number;
  pauses: number;
  /** Times that the whole machine stood still, clocks included. */
  suspensions: number;
  /** Processes that ended because a sync failed. */
  diskFailures: number;
  /** Times that the ticks of a process stood still while it went on otherwise. */
  tickStalls: number;
  /** Writes lost by crashes. */
  lostWrites: number;
  /** Entries that lagging followers needed from the disk. */
  logReads: number;
  leaseReads: number;
  /** Read tokens confirmed by a round of messages. */
  confirmedReads: number;
  proposeDrops: number;
  clones: number;
  /** Times that this node put its group to sleep. */
  sleeps: number;
  /** Disks lost for good. */
  wipes: number;
  /** Directories that were copied while their node ran, and put back before its next start. */
  rollbacks: number;
  /** Logs that their nodes deleted before they took part again. */
  removals: number;
}

/** What a process needs of the `SimNode` that it runs on. */
export interface SimMachine {
  readonly id: NodeId;
  readonly clock: DriftingClock;
  readonly disk: SimDisk;
  readonly counts: NodeCounts;
  readonly stores: SimStoreRegistry;
  readonly heard: SimHeardCommit;
  readonly host: HostTiming;
}
