// Released names that users do not need. They keep working, and the API reference omits them.
export type { Responder as Answerer } from "./client/call/call-options.ts";
export { InputKind, type Input } from "./core/input.ts";
export { DEFAULT_CORE_OPTIONS } from "./core/options.ts";
export { DropReason, type Output } from "./core/output.ts";
export { RaftCore, type CoreConfig } from "./core/raft-core.ts";
export { BatchMemory } from "./entry/batch-memory.ts";
export { KNOWN_LEVEL, readLevel, type LevelPayload } from "./entry/level-payload.ts";
export type { BundleHold, BundleLog } from "./log/raft-log.ts";
export type { WitnessKey as WitnessPlace } from "./log/witness-store.ts";
export { FORCED_TERMS } from "./node/recovery/forced-members.ts";
export { renewEntries } from "./node/recovery/renew-entries.ts";
export { renewSnapshot, type RenewState } from "./node/recovery/renew-snapshot.ts";
export { addLocateCommand } from "./transport/handlers/locate.ts";
export type { StoreRegistry as StoreBook } from "./transport/handshake/store-registry.ts";
/** @deprecated `@dt/raft-log-file` reads the bundles of a21dfb20 itself. */
export { continuing, ItemCursor } from "./entry/bundle.ts";
