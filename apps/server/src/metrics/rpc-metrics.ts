import type { RaftServer } from "@dt/raft";
import type { RpcMetrics } from "@dt/rpc";
import { counter, familyOf, gauge, type Family } from "./family.ts";
import type { NodeMeter } from "./node-meter.ts";

type Ports = Pick<RaftServer, "rpc" | "transport">;

/** What the node's port has to do, and the connections to other members. Calls by it are none: their metrics would be empty. */
export async function rpcMetrics(
  { rpc: { connections, counters }, transport: { dialed } }: Ports,
  calls: RpcMetrics,
  { refusals }: NodeMeter,
): Promise<Family[]> {
  const own = calls.metrics().filter(({ name }) => !name.startsWith("dt_rpc_call"));
  const received = counters.bytesIn + dialed.bytesIn;
  const sent = counters.bytesOut + dialed.bytesOut;
  return [
    ...(await Promise.all(own.map(familyOf))),
    counter(
      "dt_rpc_refusals_total",
      "Requests answered with an error, by its code.",
      Array.from(refusals, ([code, value]) => ({ labels: { code }, value })),
    ),
    gauge("dt_rpc_connections", "Open connections of clients and members.", connections.size),
    counter(
      "dt_rpc_connections_opened_total",
      "Connections whose handshake was through.",
      counters.connectionsOpened,
    ),
    counter(
      "dt_rpc_handshakes_failed_total",
      "Connections that ended before that, as by a wrong password.",
      counters.handshakesFailed,
    ),
    counter("dt_rpc_received_bytes_total", "Bytes of all frames received.", received),
    counter("dt_rpc_sent_bytes_total", "Bytes of all frames sent.", sent),
  ];
}

/** Mistakes of the program, each of which the log has with its stack. Zero in a healthy node. */
export function internalErrors(
  { rpc: { counters }, transport: { dialed } }: Ports,
  groups: ReturnType<RaftServer["groups"]>,
  { groupFailures }: NodeMeter,
): Family {
  const bySource = {
    group: groupFailures.get("DT_RAFT_INTERNAL") ?? 0,
    hook: groups.reduce((sum, group) => sum + group.status().hookFailures, 0),
    handler: counters.handlerErrors + dialed.handlerErrors,
    interceptor: counters.interceptorErrors + dialed.interceptorErrors,
    completion: counters.completionErrors + dialed.completionErrors,
    callback: counters.callbackErrors + dialed.callbackErrors,
  };
  return counter(
    "dt_internal_errors_total",
    "Errors that cannot happen, by where they did; the log has their stacks.",
    Object.entries(bySource).map(([source, value]) => ({ labels: { source }, value })),
  );
}
