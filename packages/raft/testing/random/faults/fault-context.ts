import type { NodeId } from "../../../src/core/message.ts";
import type { AdminCall, AdminRequest } from "../../sim/admin-call.ts";
import type { SimCluster } from "../../sim/sim-cluster.ts";
import type { SimNode } from "../../sim/sim-node.ts";
import type { SimRandom } from "../../sim/runtime/sim-random.ts";
import type { RunProfile } from "../run-profile.ts";

/** The part of `Nemesis` that faults use. */
export interface FaultContext {
  readonly cluster: SimCluster;
  readonly random: SimRandom;
  readonly profile: RunProfile;
  readonly adminCalls: AdminCall[];
  ask(nodeId: NodeId, request: AdminRequest): void;
  later(minMs: number, maxMs: number, undo: () => void): void;
  victim(): SimNode | null;
  revive(node: SimNode): void;
}
