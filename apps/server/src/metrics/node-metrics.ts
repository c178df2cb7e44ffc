import { DiskSpace, type UnderReplicatedGroup, type ReplicaCheck } from "@dt/cluster/internal";
import type { RaftServer } from "@dt/raft";
import type { DataDirectory } from "@dt/raft-log-file";
import { RpcMetrics } from "@dt/rpc";
import type { CertificateValidity } from "../security/certificate-validity.ts";
import { commandName } from "./command-names.ts";
import { gauge, counter, histogram, familyOf, type Family } from "./family.ts";
import { NodeMeter } from "./node-meter.ts";
import { LoopDelay, processMetrics } from "./process-metrics.ts";
import { QueueMetrics } from "./queue-metrics.ts";
import { raftMetrics } from "./raft-metrics.ts";

type Ports = Pick<RaftServer, "rpc" | "transport">;

/** What the node's port has to do, and the connections to other members. Calls by it are none: their metrics would be empty. */
async function rpcMetrics(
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
function internalErrors(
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

/** What is asked when metrics are read. */
export interface MetricSources {
  readonly raft: RaftServer;
  readonly directory: Pick<DataDirectory, "path" | "sharedSyncs">;
  readonly validities: () => readonly CertificateValidity[];
  readonly check: Pick<ReplicaCheck, "differences">;
  readonly underReplicated: () => readonly UnderReplicatedGroup[];
}

/**
 * The one place where every layer reports. Most values are counters that the layers keep anyway, and are read only here;
 * `calls` and `meter` are told the rest.
 */
export class NodeMetrics {
  readonly calls = new RpcMetrics({ commandName });
  readonly meter = new NodeMeter();
  readonly #loop = new LoopDelay();
  readonly #queue = new QueueMetrics();
  #disk: DiskSpace | null = null;

  async collect(sources: MetricSources): Promise<Family[]> {
    const { raft, directory, validities, check, underReplicated } = sources;
    const { calls, meter } = this;
    this.#disk ??= new DiskSpace(directory.path);
    const groups = raft.groups();
    const [rpc, log] = await Promise.all([
      rpcMetrics(raft, calls, meter),
      logMetrics(directory, meter, this.#disk),
    ]);
    return [
      ...raftMetrics({ groups, transport: raft.transport, check }, meter),
      ...replicaMetrics(underReplicated()),
      ...this.#queue.collect(groups),
      ...log,
      ...rpc,
      internalErrors(raft, groups, meter),
      ...processMetrics(validities(), this.#loop),
    ];
  }

  close(): void {
    this.#loop.close();
  }
}

function replicaMetrics(groups: readonly UnderReplicatedGroup[]): Family[] {
  return [
    gauge(
      "dt_cluster_under_replicated_groups",
      "Groups of the cluster that have fewer replicas than they want.",
      [{ labels: {}, value: groups.length }],
    ),
    gauge(
      "dt_cluster_missing_replicas",
      "Replicas that an under-replicated group lacks.",
      groups.map(({ groupId, replicas, wantedReplicas }) => ({
        labels: { group: groupId },
        value: wantedReplicas - replicas,
      })),
    ),
  ];
}

/** What the logs of all groups do to the disk, and what is left of it. */
async function logMetrics(
  { sharedSyncs }: Pick<DataDirectory, "sharedSyncs">,
  { flushes, flushedBytes }: NodeMeter,
  disk: DiskSpace,
): Promise<Family[]> {
  const space = await disk.read();
  return [
    histogram(
      "dt_log_flush_seconds",
      "Time until a flush of a log is on the disk: one write and one sync.",
      flushes,
    ),
    counter("dt_log_flushed_bytes_total", "Bytes of the entries in them.", flushedBytes),
    counter(
      "dt_log_shared_syncs_total",
      "Syncs that flushes of several groups shared.",
      sharedSyncs.syncs,
    ),
    counter(
      "dt_log_shared_flushes_total",
      "Flushes that were made durable by them.",
      sharedSyncs.flushes,
    ),
    gauge(
      "dt_disk_free_bytes",
      "Space that this process may still use where the data directory is.",
      space === null ? [] : [{ labels: {}, value: space.freeBytes }],
    ),
    gauge(
      "dt_disk_size_bytes",
      "Size of that file system.",
      space === null ? [] : [{ labels: {}, value: space.sizeBytes }],
    ),
  ];
}
