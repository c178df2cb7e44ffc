export { connect } from "./client/connect.ts";
export type { LiveRead, ServiceClient } from "./client/connect.ts";
export type { CallOptions, ConnectOptions, WatchOptions } from "./client/options.ts";
export { defineService } from "./definition/define-service.ts";
export type {
  CallBuilders,
  CallContext,
  Method,
  MethodOptions,
  Methods,
  ReadContext,
  ReplicatedOptions,
  ReplicatedService,
  RpcService,
  Schema,
  Service,
  StateBuilders,
  WriteContext,
  WriteOptions,
} from "./definition/service.ts";
export { reject } from "./definition/reject.ts";
export { MethodError } from "./errors.ts";
export { fetchHandler, type FetchOptions } from "./http/fetch-handler.ts";
export type { GatewayOptions } from "./server/caller.ts";
export type { ReadyOptions } from "./server/readiness.ts";
export { type SecurityOptions, serviceSecurity } from "@dt/cluster";
export { serve } from "./server/serve.ts";
export type { ReplicaOptions, RunningReplica } from "./server/serve-replica.ts";
export type { RpcServeOptions, RunningService } from "./server/serve-rpc.ts";
export { serviceKind } from "./server/service-kind.ts";
export type { Database, Query, SqliteDatabase, SqlValue } from "./sqlite/database.ts";
export { importDatabase } from "./sqlite/import-database.ts";
export type { WatchdogOptions } from "./watchdog/watchdog.ts";
export { isDtError } from "@dt/rpc";
