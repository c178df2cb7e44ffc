export { connect } from "./client/connect.ts";
export type { ServiceClient } from "./client/connect.ts";
export type { CallOptions, ConnectOptions } from "./client/options.ts";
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
export { MethodError, reject } from "./errors.ts";
export type { ReadyOptions } from "./server/readiness.ts";
export { serve } from "./server/serve.ts";
export type { ReplicaOptions, RunningReplica } from "./server/serve-replica.ts";
export type { RpcServeOptions, RunningService } from "./server/serve-rpc.ts";
export { serviceKind } from "./server/service-kind.ts";
export type { Database, Query, SqlValue } from "./sqlite/database.ts";
export { isDtError } from "@dt/rpc";
