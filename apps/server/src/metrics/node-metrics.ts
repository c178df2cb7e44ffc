import type { FailureDomain } from "@dt/cluster";
import {
  DiskSpace,
  type NodeHealth,
  type UnderReplicatedGroup,
  type ReplicaCheck,
} from "@dt/cluster/internal";
import type { RaftServer } from "@dt/raft";
import type { DataDirectory } from "@dt/raft-log-file";
import { RpcMetrics } from "@dt/rpc";
import type { CertificateValidity } from "../security/certificate-validity.ts";
import { commandName } from "./command-names.ts";
import { metric } from "./definitions.ts";
import { familyOf, type Family } from "./family.ts";
import { NodeMeter } from "./node-meter.ts";
import { LoopDelay, processMetrics } from "./process-metrics.ts";
import { queueMetrics } from "./queue-metrics.ts";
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
    metric(
      "dt_rpc_refusals_total",
      Array.from(rejections, ([code, value]) => ({ labels: { code }, value })),
    ),
    metric("dt_rpc_connections", connections.size),
    metric("dt_rpc_connections_opened_total", counters.connectionsOpened),
    metric("dt_rpc_handshakes_failed_total", counters.handshakesFailed),
    metric("dt_rpc_closed_at_budget_total", counters.closedAtBudget),
    metric("dt_rpc_received_bytes_total", received),
    metric("dt_rpc_sent_bytes_total", sent),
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
  return metric(
    "dt_internal_errors_total",
    Object.entries(bySource).map(([source, value]) => ({ labels: { source }, value })),
  );
}

/** The sources that a scrape reads. */
export interface MetricSources {
  readonly raft: RaftServer;
  readonly directory: Pick<DataDirectory, "path" | "sharedSyncs"> &
    Partial<Pick<DataDirectory, "fileSystem">>;
  readonly validities: () => readonly CertificateValidity[];
  readonly check: Pick<ReplicaCheck, "differences">;
  readonly underReplicated: () => readonly UnderReplicatedGroup[];
  readonly failureDomains: () => readonly FailureDomain[];
  /** Null until the config group is open. */
  readonly health: () => NodeHealth | null;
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
  #disk: DiskSpace | null = null;

  async collect(sources: MetricSources): Promise<Family[]> {
    const { raft, directory, validities, check, underReplicated } = sources;
    const { calls, meter } = this;
    this.#disk ??= new DiskSpace(directory.path, directory.fileSystem);
    const groups = raft.groups();
    const [rpc, log] = await Promise.all([
      rpcMetrics(raft, calls, meter),
      logMetrics(directory, meter, this.#disk),
    ]);
    return [
      ...raftMetrics({ groups, transport: raft.transport, check }, meter),
      metric(
        "dt_log_tail_bytes",
        groups.reduce((sum, group) => sum + group.tailBytes, 0),
      ),
      ...healthMetrics(sources.health()),
      ...replicaMetrics(underReplicated()),
      metric(
        "dt_cluster_groups_at_risk",
        sources.failureDomains().map(({ kind, name, stopped }) => ({
          labels: { domain: kind, name },
          value: stopped.length,
        })),
      ),
      ...queueMetrics(groups),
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

function healthMetrics(health: NodeHealth | null): Family[] {
  if (health === null) {
    return [];
  }
  const { peers, aheadMs } = health.members;
  return [
    metric(
      "dt_cluster_peer_reachable",
      peers.map(({ nodeId, isReachable }) => ({
        labels: { peer: nodeId },
        value: Number(isReachable),
      })),
    ),
    metric("dt_cluster_clock_offset_seconds", aheadMs / 1000),
    metric("dt_cluster_last_backup_timestamp_seconds", health.lastBackupMs / 1000),
    metric("dt_raft_incomplete_replicas", health.incompleteReplicas),
    metric("dt_cluster_last_scrub_timestamp_seconds", health.lastScrubMs / 1000),
  ];
}

function replicaMetrics(groups: readonly UnderReplicatedGroup[]): Family[] {
  return [
    metric("dt_cluster_under_replicated_groups", [{ labels: {}, value: groups.length }]),
    metric(
      "dt_cluster_missing_replicas",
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
    metric("dt_log_flush_seconds", flushes),
    metric("dt_log_flushed_bytes_total", flushedBytes),
    metric("dt_log_shared_syncs_total", sharedSyncs.syncs),
    metric("dt_log_shared_flushes_total", sharedSyncs.flushes),
    metric("dt_disk_free_bytes", space === null ? [] : [{ labels: {}, value: space.freeBytes }]),
    metric("dt_disk_size_bytes", space === null ? [] : [{ labels: {}, value: space.sizeBytes }]),
  ];
}
