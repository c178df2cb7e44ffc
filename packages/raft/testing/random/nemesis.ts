import { FAULTS_OF_FOCUS, type Fault, OCCASIONAL_FAULTS } from "./faults/faults.ts";
import type { RunProfile } from "./run-profile.ts";
import type { NodeId } from "../../src/core/message.ts";
import type { AdminCall, AdminRequest } from "../sim/admin-call.ts";
import type { SimCluster } from "../sim/sim-cluster.ts";
import { FAST_DISK } from "../sim/disk/sim-disk.ts";
import { GOOD_LINK } from "../sim/network/sim-network.ts";
import type { SimNode } from "../sim/sim-node.ts";
import { PROMPT_HOST } from "../sim/host-timing.ts";
import type { SimRandom } from "../sim/runtime/sim-random.ts";

/** Injects faults at random times until it is stopped. Each fault ends automatically. */
export class Nemesis {
  readonly cluster: SimCluster;
  readonly random: SimRandom;
  readonly profile: RunProfile;
  /** The admin requests made so far, with their responses. */
  readonly adminCalls: AdminCall[] = [];
  #faults: readonly Fault[];
  #isStopped = false;

  constructor(cluster: SimCluster, profile: RunProfile) {
    this.cluster = cluster;
    this.random = cluster.random.fork();
    this.profile = profile;
    const wanted = FAULTS_OF_FOCUS[profile.focus];
    const often = Array.from({ length: OCCASIONAL_FAULTS.length }, () => wanted).flat();
    this.#faults = [...OCCASIONAL_FAULTS, ...often];
    cluster.network.record();
    this.#strikeLater();
  }

  /** Injects one of the faults of this run's focus now. */
  strike(): void {
    const wanted = FAULTS_OF_FOCUS[this.profile.focus];
    if (wanted.length > 0) {
      this.random.pick(wanted)(this);
    }
  }

  /** Restricts the faults to those of `strike`, so that others cannot prevent them. */
  narrow(): void {
    this.#faults = [];
    this.cluster.network.unhold();
    this.cluster.network.heal();
    this.cluster.witness?.heal();
    for (const node of this.cluster.nodes) {
      this.revive(node);
    }
  }

  /** Stops injecting faults and ends the current ones. */
  stop(): void {
    this.#isStopped = true;
    const { cluster } = this;
    const shortMs = cluster.electionMs / 200;
    cluster.network.unhold();
    cluster.network.take();
    cluster.network.heal();
    cluster.network.setAllLinks({ ...GOOD_LINK, delayMinMs: 0, delayMaxMs: shortMs });
    if (cluster.witness !== null) {
      cluster.witness.heal();
      cluster.witness.faults = { delayMaxMs: shortMs, lossRate: 0, lateRate: 0 };
    }
    for (const node of cluster.nodes) {
      node.disk.repair();
      node.thawTicks();
      node.disk.timing = { ...FAST_DISK, syncMaxMs: shortMs, readMaxMs: shortMs };
      node.host = { ...PROMPT_HOST, tickMs: node.host.tickMs };
      this.revive(node);
    }
  }

  /** Sends an admin request to a node, regardless of its role. */
  ask(nodeId: NodeId, request: AdminRequest): void {
    this.adminCalls.push(this.cluster.ask(nodeId, request));
  }

  /** Runs `undo` after a random delay, unless the nemesis has been stopped. */
  later(minMs: number, maxMs: number, undo: () => void): void {
    this.cluster.queue.after(this.random.between(minMs, maxMs), () => {
      if (!this.#isStopped) {
        undo();
      }
    });
  }

  /** Picks a running node, and the leader at least half of the time. Returns null if none is running. */
  victim(): SimNode | null {
    const { leader, nodes } = this.cluster;
    if (leader !== null && !leader.isPaused && this.random.chance(0.5)) {
      return leader;
    }
    const running = nodes.filter((node) => node.isUp && !node.isPaused);
    return running.length === 0 ? null : this.random.pick(running);
  }

  /** Restarts a node that is down, with a new monotonic clock origin, or resumes a paused node. */
  revive(node: SimNode): void {
    if (!node.isUp) {
      node.clock.restartAt(this.random.between(0, 1e6));
      node.start();
    } else if (node.isPaused) {
      node.resume();
    }
  }

  /** A disk may fail long after the fault was armed, when no restart is scheduled any more. */
  #reviveForgotten(): void {
    for (const node of this.cluster.nodes) {
      if (!node.isUp && this.random.chance(0.1)) {
        this.revive(node);
      }
    }
  }

  #strikeLater(): void {
    this.later(this.profile.calmMaxMs / 10, this.profile.calmMaxMs, () => {
      if (this.#faults.length > 0) {
        this.random.pick(this.#faults)(this);
      }
      this.#reviveForgotten();
      this.#strikeLater();
    });
  }
}
