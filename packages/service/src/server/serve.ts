import { is } from "@dt/codec/internal";
import type { ReplicatedService, RpcService, Service } from "../definition/service.ts";
import { checker } from "../errors.ts";
import { type ReplicaOptions, type RunningReplica, serveReplica } from "./serve-replica.ts";
import { type RpcServeOptions, type RunningService, serveRpc } from "./serve-rpc.ts";

/** Starts a server for a service without state, and resolves when it listens. Rejects with DT_RPC_OPTIONS or DT_RPC_LISTEN. */
export function serve(service: RpcService, options: RpcServeOptions): Promise<RunningService>;
/**
 * Starts one node of a replicated service, and resolves when it listens. The nodes create the shards once all initial members
 * are running. Rejects with DT_RPC_OPTIONS or DT_SERVER_START.
 */
export function serve(service: ReplicatedService, options: ReplicaOptions): Promise<RunningReplica>;
export async function serve(
  service: Service,
  options: ReplicaOptions | RpcServeOptions,
): Promise<RunningService> {
  checker.check(
    { service, options },
    { service: is.shape({ name: is.string, methods: is.object }), options: is.object },
  );
  return service.state === undefined
    ? serveRpc(service, options as RpcServeOptions)
    : serveReplica(service, options as ReplicaOptions);
}
