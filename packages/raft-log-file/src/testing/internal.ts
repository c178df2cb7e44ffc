// For dt's own tests and tools. These names can change in any release.
export { NOTHING_SURVIVES, randomCrash } from "./crash-choices.ts";
export { PowerLossFailure, runPowerLoss } from "./power-loss.ts";
