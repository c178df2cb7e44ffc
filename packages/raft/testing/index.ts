// Conformance suites for logs and snapshot stores.
export type { ConformanceRunner, LogStorage } from "./conformance/conformance-cases.ts";
export { runRaftLogConformance } from "./conformance/log-conformance.ts";
export { runLogHeadConformance } from "./conformance/log-head-conformance.ts";
export {
  runSnapshotStoreConformance,
  type SnapshotStorage,
} from "./conformance/snapshot-store-conformance.ts";

// For tests with real sockets.
export { freePorts } from "./free-ports.ts";

// Testing a state machine.
export {
  simulateStateMachine,
  type SimulatedCommand,
  type SimulatedAsyncService,
  type SimulatedService,
  type SimulationReport,
} from "./group/simulate-state-machine.ts";
export type { SimulatedCluster, SimulationDriver } from "./group/simulation-driver.ts";

// The simulated cluster.
export { SimCluster, type SimClusterOptions, SCRIPT_CORE_OPTIONS } from "./sim/sim-cluster.ts";
export { SimNode, type NodeParts } from "./sim/sim-node.ts";
export type { NodeCounts } from "./sim/sim-machine.ts";
export { type HostTiming, PROMPT_HOST } from "./sim/host-timing.ts";
export type { AdminCall, AdminRequest } from "./sim/admin-call.ts";
export type { SealedWrites } from "./sim/call-handler.ts";
export type { Work } from "./sim/sim-process.ts";
export type { ProcessParts } from "./sim/sim-node.ts";
export type { StepWatch } from "./sim/sim-node.ts";
export {
  GOOD_LINK,
  type LinkFaults,
  type MessageMatch,
  type NetworkCounts,
  type NetworkPort,
  SimNetwork,
} from "./sim/network/sim-network.ts";
export { type DiskTiming, FAST_DISK, SimDisk } from "./sim/disk/sim-disk.ts";
export { StoredLog } from "./sim/disk/stored-log.ts";
export { preloadedLog } from "./sim/disk/preloaded-log.ts";
export { DriftingClock, SIM_EPOCH_MS } from "./sim/runtime/drifting-clock.ts";
export { EventQueue, type SimEvent } from "./sim/runtime/event-queue.ts";
export { SimRandom } from "./sim/runtime/sim-random.ts";
export { SimTrace } from "./sim/runtime/sim-trace.ts";
export { SimWitness, type StoreFaults } from "./sim/sim-witness.ts";
export { withoutEntropy } from "./sim/runtime/entropy-trap.ts";
export { isRejection, SimFailure } from "./sim/runtime/sim-failure.ts";
export { describeInput, describeMessage, describeRole } from "./sim/describe.ts";
export {
  type ApplyListener,
  COMMAND_BYTES,
  encodeCommand,
  type RegisterCommand,
  RegisterMachine,
} from "./sim/register-machine.ts";
export type { ApplyTiming } from "./sim/host-timing.ts";

// The invariants that a run is checked against.
export { type InvariantLimits, Invariants } from "./check/invariants.ts";
export { Ledger } from "./check/ledger.ts";
export { type CallOutcome, type ClientCall, ClientHistory } from "./check/client-history.ts";
export { checkLinearizable, type RegisterOperation } from "./check/linearizability.ts";

// Random runs.
export { runRandom, type RunOptions, type RunReport } from "./random/random-run.ts";
export { drawProfile, type Focus, FOCUSES, type RunProfile } from "./random/run-profile.ts";
export { type MixReport, runMix } from "./random/run-mix.ts";
export { runSeed, SEED_FOCUSES, type SeedFocus, type SeedOptions } from "./random/run-seed.ts";
export { type ClientLoad, SimClients } from "./random/sim-clients.ts";
export { Nemesis } from "./random/nemesis.ts";

// Complete groups in virtual time, on any log implementation.
export { SimGroups, type SimGroupOptions } from "./group/sim-groups.ts";
export { SimMember, type MemberParts } from "./group/sim-member.ts";
export { type MemberStorage, SimDiskStorage, type StorageParts } from "./group/member-storage.ts";
export { ProcessClock } from "./group/process-clock.ts";
