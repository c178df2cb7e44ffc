// For dt's own tests and tools. These names can change in any release.
export { type RegisterOperation, checkLinearizable } from "./check/linearizability.ts";
export { SEED_FOCUSES, type SeedFocus, runSeed } from "./random/run-seed.ts";
export { SIM_EPOCH_MS } from "./sim/runtime/drifting-clock.ts";
export { type SimulatedCluster, type SimulationDriver } from "./group/simulation-driver.ts";
export { freePorts } from "./free-ports.ts";
export { isRejection } from "./sim/runtime/sim-failure.ts";
export { SimGroups } from "./group/sim-groups.ts";
export { runMix } from "./random/run-mix.ts";
export { runRandom } from "./random/random-run.ts";
