import type { NodeId } from "../../src/core/message.ts";
import type { DriftingClock } from "./runtime/drifting-clock.ts";
import type { HostTiming } from "./host-timing.ts";
import type { SimDisk } from "./disk/sim-disk.ts";
import type { SimHeardCommit } from "./disk/sim-heard-commit.ts";
import type { SimStoreRegistry } from "./disk/sim-store-registry.ts";

/** The counters of one node across all its processes. */
export interface NodeCounts {
  starts: number;
  crashes: number;
  stops: number;
  pauses: number;
  /** Suspensions of the whole machine, including its clocks. */
  suspensions: number;
  /** Processes that exited because a sync failed. */
  diskFailures: number;
  /** Periods in which a process ran without ticks. */
  tickStalls: number;
  /** Writes lost by crashes. */
  lostWrites: number;
  /** Log reads for lagging followers. */
  logReads: number;
  leaseReads: number;
  /** Read tokens confirmed by a round of messages. */
  confirmedReads: number;
  proposeDrops: number;
  clones: number;
  /** Times that this node made its group quiescent. */
  sleeps: number;
  /** Disks that were lost permanently. */
  wipes: number;
  /** Restores of a directory copy that was made while the node was running. */
  rollbacks: number;
  /** Times that the node deleted its log and rejoined. */
  removals: number;
}

/** The part of `SimNode` that a process uses. */
export interface SimMachine {
  readonly id: NodeId;
  readonly clock: DriftingClock;
  readonly disk: SimDisk;
  readonly counts: NodeCounts;
  readonly stores: SimStoreRegistry;
  readonly heard: SimHeardCommit;
  readonly host: HostTiming;
}
