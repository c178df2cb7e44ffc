import { DiskSpace, type UnderReplicatedGroup, type ReplicaCheck } from "@dt/cluster/internal";
import type { RaftServer } from "@dt/raft";
import type { DataDirectory } from "@dt/raft-log-file";
import { RpcMetrics } from "@dt/rpc";
import type { CertificateValidity } from "../security/certificate-validity.ts";
import { commandName } from "./command-names.ts";
import { gauge, type Family } from "./family.ts";
import { logMetrics } from "./log-metrics.ts";
import { NodeMeter } from "./node-meter.ts";
import { LoopDelay, processMetrics } from "./process-metrics.ts";
import { QueueMetrics } from "./queue-metrics.ts";
import { raftMetrics } from "./raft-metrics.ts";
import { internalErrors, rpcMetrics } from "./rpc-metrics.ts";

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
