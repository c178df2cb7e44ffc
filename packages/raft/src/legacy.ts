// Released names that users do not need. They keep working, and the API reference omits them.
export type {
  /** @deprecated Use `Responder`. */ Responder as Answerer,
} from "./client/call/call-options.ts";
export {
  /** @deprecated Internal, with no replacement. */ InputKind,
  /** @deprecated Internal, with no replacement. */ type Input,
} from "./core/input.ts";
export {
  /** @deprecated Internal, with no replacement. */ DEFAULT_CORE_OPTIONS,
} from "./core/options.ts";
export {
  /** @deprecated Internal, with no replacement. */ DropReason,
  /** @deprecated Internal, with no replacement. */ type Output,
} from "./core/output.ts";
export {
  /** @deprecated Internal, with no replacement. */ RaftCore,
  /** @deprecated Internal, with no replacement. */ type CoreConfig,
} from "./core/raft-core.ts";
export {
  /** @deprecated Internal, with no replacement. */ BatchMemory,
} from "./entry/batch-memory.ts";
export {
  /** @deprecated Use `KNOWN_FEATURE_LEVEL`. */ KNOWN_LEVEL,
  /** @deprecated Internal, with no replacement. */ readLevel,
  /** @deprecated Internal, with no replacement. */ type LevelPayload,
} from "./entry/level-payload.ts";
export type {
  /** @deprecated Internal, with no replacement. */ BundleHold,
  /** @deprecated Internal, with no replacement. */ BundleLog,
} from "./log/raft-log.ts";
export type {
  /** @deprecated Use `WitnessKey`. */ WitnessKey as WitnessPlace,
} from "./log/witness-store.ts";
export {
  /** @deprecated Internal, with no replacement. */ FORCED_TERMS,
} from "./node/recovery/forced-members.ts";
export {
  /** @deprecated Internal, with no replacement. */ renewEntries,
} from "./node/recovery/renew-entries.ts";
export {
  /** @deprecated Internal, with no replacement. */ renewSnapshot,
  /** @deprecated Internal, with no replacement. */ type RenewState,
} from "./node/recovery/renew-snapshot.ts";
export {
  /** @deprecated Internal, with no replacement. */ addLocateCommand,
} from "./transport/handlers/locate.ts";
export type {
  /** @deprecated Use `StoreRegistry`. */ StoreRegistry as StoreBook,
} from "./transport/handshake/store-registry.ts";
export {
  /** @deprecated Internal, with no replacement. */ continuing,
  /** @deprecated Internal, with no replacement. */ ItemCursor,
} from "./entry/bundle.ts";
