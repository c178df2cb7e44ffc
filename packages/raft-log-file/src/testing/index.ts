// An in-memory disk for unit tests and simulators.
export { FaultyDisk } from "./faulty-disk.ts";
export type { DiskLatency } from "./faulty-disk.ts";
export type { Fault, Operation, OperationKind } from "./disk-operation.ts";
export type { SectorChoices } from "./disk-inode.ts";
export type { CrashChoices } from "./crash-choices.ts";

// Fault injection on a real disk, for tests with real processes.
export { FaultInjector } from "./fault-injector.ts";
export type { InjectedFault } from "./fault-injector.ts";
