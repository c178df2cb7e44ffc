import type { FailureDomain } from "@dt/cluster";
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

/** Metrics of the native port and of the connections to peers. Omits the client call metrics, which would be empty. */
async function rpcMetrics(
  { rpc: { connections, counters }, transport: { dialed } }: Ports,
  calls: RpcMetrics,
  { rejections }: NodeMeter,
): Promise<Family[]> {
  const own = calls.metrics().filter(({ name }) => !name.startsWith("dt_rpc_call"));
  const received = counters.bytesIn + dialed.bytesIn;
  const sent = counters.bytesOut + dialed.bytesOut;
  return [
    ...(await Promise.all(own.map(familyOf))),
    counter(
      "dt_rpc_refusals_total",
      "Requests that received an error response, by code.",
      Array.from(rejections, ([code, value]) => ({ labels: { code }, value })),
    ),
    gauge("dt_rpc_connections", "Open connections from clients and members.", connections.size),
    counter(
      "dt_rpc_connections_opened_total",
      "Connections that completed the handshake.",
      counters.connectionsOpened,
    ),
    counter(
      "dt_rpc_handshakes_failed_total",
      "Connections that closed during the handshake, for example after a wrong password.",
      counters.handshakesFailed,
    ),
    counter(
      "dt_rpc_closed_at_budget_total",
      "Connections closed because they stalled or waited too long at the memory budget.",
      counters.closedAtBudget,
    ),
    counter("dt_rpc_received_bytes_total", "Bytes of all frames received.", received),
    counter("dt_rpc_sent_bytes_total", "Bytes of all frames sent.", sent),
  ];
}

/** Counts bugs, each of which is logged with its stack. Zero on a healthy node. */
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
    "Unexpected internal errors, by source. The log has their stack traces.",
    Object.entries(bySource).map(([source, value]) => ({ labels: { source }, value })),
  );
}

/** The sources that a scrape reads. */
export interface MetricSources {
  readonly raft: RaftServer;
  readonly directory: Pick<DataDirectory, "path" | "sharedSyncs">;
  readonly validities: () => readonly CertificateValidity[];
  readonly check: Pick<ReplicaCheck, "differences">;
  readonly underReplicated: () => readonly UnderReplicatedGroup[];
  readonly failureDomains: () => readonly FailureDomain[];
  /** The metrics of the HTTP port and of releases. */
  readonly others?: () => readonly Family[];
}

/**
 * Collects the metrics of all layers. Most values are counters that the layers keep anyway. `calls`
 * and `meter` record the rest.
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
      gauge(
        "dt_cluster_groups_at_risk",
        "Groups whose placement does not survive the loss of a zone or machine.",
        sources.failureDomains().map(({ kind, name, stopped }) => ({
          labels: { domain: kind, name },
          value: stopped.length,
        })),
      ),
      ...this.#queue.collect(groups),
      ...log,
      ...rpc,
      ...(sources.others?.() ?? []),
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
      "Groups in the cluster that have fewer replicas than desired.",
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

/** Disk metrics of all groups' logs, and the free space. */
async function logMetrics(
  { sharedSyncs }: Pick<DataDirectory, "sharedSyncs">,
  { flushes, flushedBytes }: NodeMeter,
  disk: DiskSpace,
): Promise<Family[]> {
  const space = await disk.read();
  return [
    histogram("dt_log_flush_seconds", "Duration of a log flush: one write and one sync.", flushes),
    counter("dt_log_flushed_bytes_total", "Bytes of log entries flushed.", flushedBytes),
    counter(
      "dt_log_shared_syncs_total",
      "Syncs shared by the flushes of several groups.",
      sharedSyncs.syncs,
    ),
    counter(
      "dt_log_shared_flushes_total",
      "Flushes made durable by a shared sync.",
      sharedSyncs.flushes,
    ),
    gauge(
      "dt_disk_free_bytes",
      "Space available to this process on the data directory's file system.",
      space === null ? [] : [{ labels: {}, value: space.freeBytes }],
    ),
    gauge(
      "dt_disk_size_bytes",
      "Size of the data directory's file system.",
      space === null ? [] : [{ labels: {}, value: space.sizeBytes }],
    ),
  ];
}
