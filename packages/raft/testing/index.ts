// Conformance suites for logs and snapshot stores.
export type { ConformanceRunner, LogStorage } from "./conformance/conformance-cases.ts";
export { runRaftLogConformance } from "./conformance/log-conformance.ts";
export { runLogHeadConformance } from "./conformance/log-head-conformance.ts";
export {
  runSnapshotStoreConformance,
  type SnapshotStorage,
} from "./conformance/snapshot-store-conformance.ts";

// For tests with real sockets.

// Testing a state machine.
export {
  simulateStateMachine,
  type SimulatedCommand,
  type SimulatedAsyncService,
  type SimulatedService,
  type SimulationReport,
} from "./group/simulate-state-machine.ts";

// The simulated cluster.
export { SimCluster, type SimClusterOptions } from "./sim/sim-cluster.ts";
export { SimNode, type NodeParts } from "./sim/sim-node.ts";
export type { NodeCounts } from "./sim/sim-machine.ts";
export { type HostTiming } from "./sim/host-timing.ts";
export type { AdminCall, AdminRequest } from "./sim/admin-call.ts";
export type { SealedWrites } from "./sim/call-handler.ts";
export type { Work } from "./sim/sim-process.ts";
export type { ProcessParts } from "./sim/sim-node.ts";
export type { StepWatch } from "./sim/sim-node.ts";
export {
  type LinkFaults,
  type MessageMatch,
  type NetworkCounts,
  type NetworkPort,
  SimNetwork,
} from "./sim/network/sim-network.ts";
export { type DiskTiming, SimDisk } from "./sim/disk/sim-disk.ts";
export { StoredLog } from "./sim/disk/stored-log.ts";
export { DriftingClock } from "./sim/runtime/drifting-clock.ts";
export { EventQueue, type SimEvent } from "./sim/runtime/event-queue.ts";
export { SimRandom } from "./sim/runtime/sim-random.ts";
export { SimTrace } from "./sim/runtime/sim-trace.ts";
export { SimWitness, type StoreFaults } from "./sim/sim-witness.ts";
export {
  type ApplyListener,
  type RegisterCommand,
  RegisterMachine,
} from "./sim/register-machine.ts";
export type { ApplyTiming } from "./sim/host-timing.ts";

// The invariants that a run is checked against.
export { type InvariantLimits, Invariants } from "./check/invariants.ts";
export { Ledger } from "./check/ledger.ts";
export { type CallOutcome, type ClientCall, ClientHistory } from "./check/client-history.ts";

// Random runs.
export { type RunOptions } from "./random/random-run.ts";
export { type Focus, FOCUSES } from "./random/run-profile.ts";

// Complete groups in virtual time, on any log implementation.
export { SimGroups, type SimGroupOptions } from "./group/sim-groups.ts";
export { SimMember, type MemberParts } from "./group/sim-member.ts";
export { type MemberStorage, type StorageParts } from "./group/member-storage.ts";
export { ProcessClock } from "./group/process-clock.ts";
