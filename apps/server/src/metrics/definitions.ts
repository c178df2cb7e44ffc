import assert from "node:assert/strict";
import { RpcMetrics } from "@dt/rpc";
import { LatencyHistogram } from "@dt/rpc/internal";
import { counter, gauge, histogram, type Family, type Value } from "./family.ts";

interface Definition<Name extends string> extends Pick<Family, "type" | "help"> {
  readonly name: Name;
  readonly labels: readonly string[];
}

function define<Name extends string>(
  name: Name,
  type: Family["type"],
  help: string,
  ...labels: string[]
): Definition<Name> {
  return { name, type, help, labels };
}

/** A metric that `RpcMetrics` describes and records. */
function fromRpc<Name extends string>(name: Name, ...labels: string[]): Definition<Name> {
  const found = new RpcMetrics().metrics().find((each) => each.name === name);
  assert(found !== undefined, `RpcMetrics has no ${name}`);
  return define(name, found.type, found.help, ...labels);
}

/**
 * Each node exports these metrics at `/metrics` on its HTTP port.
 *
 * - Latencies are histograms in seconds, and cover the whole node.
 * - The `group` label is a group id. Such a metric shows that group as this node sees it.
 * - The `peer` label is the id of another node.
 * - The `method` label is present only for the methods of typed services.
 */
export const METRICS = {
  Raft: [
    define("dt_raft_leader_known", "gauge", "1 if this node knows the group's leader.", "group"),
    define("dt_raft_leading", "gauge", "1 if this node is the group's leader.", "group"),
    define("dt_raft_leader_changes_total", "counter", "Leader changes seen by this node.", "group"),
    define(
      "dt_raft_term",
      "gauge",
      "Current term of the group, which increases with each election.",
      "group",
    ),
    define("dt_raft_last_index", "gauge", "Index of the last entry in this node's log.", "group"),
    define(
      "dt_raft_commit_index",
      "gauge",
      "Index of the last entry that this node knows to be committed.",
      "group",
    ),
    define(
      "dt_raft_applied_index",
      "gauge",
      "Index of the last entry applied on this node.",
      "group",
    ),
    define(
      "dt_raft_follower_lag_entries",
      "gauge",
      "On the leader: entries that a member has not stored durably yet.",
      "group",
      "peer",
    ),
    define(
      "dt_raft_alone_seconds",
      "gauge",
      "On the leader of a two-replica group: time in degraded mode, with the only copy of new entries; otherwise 0.",
      "group",
    ),
    define(
      "dt_raft_pending_proposals",
      "gauge",
      "Writes waiting to be committed and applied.",
      "group",
    ),
    define(
      "dt_raft_pending_reads",
      "gauge",
      "Linearizable reads waiting to be confirmed.",
      "group",
    ),
    define(
      "dt_raft_snapshot_index",
      "gauge",
      "Index of the last entry in this node's newest snapshot.",
      "group",
    ),
    define(
      "dt_raft_snapshot_timestamp_seconds",
      "gauge",
      "Time of the last entry in this node's newest snapshot, in seconds since the epoch.",
      "group",
    ),
    define(
      "dt_raft_commit_seconds",
      "histogram",
      "On the leader: time to commit one batch of writes.",
    ),
    define(
      "dt_raft_apply_seconds",
      "histogram",
      "Time for the state machine to apply one batch of entries.",
    ),
    define(
      "dt_raft_messages_dropped_total",
      "counter",
      "Messages to members that could not be sent.",
    ),
    define(
      "dt_raft_messages_refused_total",
      "counter",
      "Rejected messages that came from a non-member or were malformed.",
      "reason",
    ),
    define(
      "dt_raft_refused_members",
      "gauge",
      "Members without a connection because one side rejects the other.",
    ),
    define(
      "dt_raft_mtu_probes_failed_total",
      "counter",
      "New connections to a member on which a full-size ping or the TLS handshake timed out. Each node checks every 3 minutes.",
    ),
    define(
      "dt_raft_incomplete_replicas",
      "gauge",
      "Replicas on this node that cannot start, or lack retained entries.",
    ),
    define(
      "dt_raft_replica_diverged",
      "gauge",
      "1 if the digest of this replica differs from the majority's. Only for state machines with a digest.",
      "group",
    ),
  ],
  Keys: [
    define("dt_kv_nodes", "gauge", "Keys and directories in a group's tree.", "group"),
    define(
      "dt_kv_revision",
      "gauge",
      "Current revision of a group's tree. It counts writes, not requests.",
      "group",
    ),
    define(
      "dt_kv_history_bytes",
      "gauge",
      "Memory used by the history of a group's tree, as counted against its limit.",
      "group",
    ),
    define(
      "dt_kv_replica_differs",
      "gauge",
      "On the leader: 1 for a member whose keys differed from the leader's in the last consistency check.",
      "group",
      "peer",
    ),
  ],
  Cluster: [
    define(
      "dt_cluster_under_replicated_groups",
      "gauge",
      "Groups in the cluster that have fewer replicas than desired.",
    ),
    define(
      "dt_cluster_missing_replicas",
      "gauge",
      "Replicas that an under-replicated group lacks.",
      "group",
    ),
    define(
      "dt_cluster_peer_reachable",
      "gauge",
      "1 if another node of the cluster responds to this one.",
      "peer",
    ),
    define(
      "dt_cluster_clock_offset_seconds",
      "gauge",
      "How far this node's clock is ahead of the median of the nodes' clocks. Negative if it is behind.",
    ),
    define(
      "dt_cluster_last_backup_timestamp_seconds",
      "gauge",
      "When the last backup of the running cluster was completed, in Unix time. 0 if there is none.",
    ),
    define(
      "dt_cluster_last_scrub_timestamp_seconds",
      "gauge",
      "When this node last completed a check of all its logs and snapshots, in Unix time. 0 if it has not since its start.",
    ),
    define(
      "dt_cluster_groups_at_risk",
      "gauge",
      "Groups whose placement does not survive the loss of a zone or machine.",
      "domain",
      "name",
    ),
  ],
  Queue: [
    define(
      "dt_mq_messages_total",
      "counter",
      "Messages appended to a partition.",
      "topic",
      "partition",
    ),
    define(
      "dt_mq_message_bytes_total",
      "counter",
      "Stored bytes of the messages appended to a partition.",
      "topic",
      "partition",
    ),
    define(
      "dt_mq_retained_messages",
      "gauge",
      "Messages that consumers can still read.",
      "topic",
      "partition",
    ),
    define(
      "dt_mq_retained_bytes",
      "gauge",
      "Approximate disk usage of the retained messages.",
      "topic",
      "partition",
    ),
    define(
      "dt_mq_queue_jobs",
      "gauge",
      "Unfinished jobs of a work queue, by state: unread, delayed, running or retrying. A delayed job can count as unread until a worker has reached it.",
      "topic",
      "partition",
      "queue",
      "state",
    ),
    define(
      "dt_mq_queue_failed_jobs",
      "gauge",
      "Jobs that have failed for good, and can be retried or removed.",
      "topic",
      "partition",
      "queue",
    ),
    define(
      "dt_mq_queue_oldest_due_seconds",
      "gauge",
      "How long the oldest due job has waited for a worker.",
      "topic",
      "partition",
      "queue",
    ),
    define(
      "dt_mq_queue_retries_total",
      "counter",
      "Deliveries of a job after its first one.",
      "topic",
      "partition",
      "queue",
    ),
    define(
      "dt_mq_queue_dead_letters_total",
      "counter",
      "Jobs that were moved to a dead-letter topic.",
      "topic",
      "partition",
      "queue",
    ),
    define(
      "dt_mq_queue_held_messages",
      "gauge",
      "Messages that retention must keep for a work queue.",
      "topic",
      "partition",
      "queue",
    ),
    define(
      "dt_mq_consumer_offset",
      "gauge",
      "Committed offset of a consumer group in a partition. 0 if its members have committed nothing there.",
      "consumer_group",
      "topic",
      "partition",
    ),
    define("dt_mq_consumer_members", "gauge", "Members of a consumer group.", "consumer_group"),
  ],
  Storage: [
    define("dt_log_flush_seconds", "histogram", "Duration of a log flush: one write and one sync."),
    define("dt_log_flushed_bytes_total", "counter", "Bytes of log entries flushed."),
    define(
      "dt_log_shared_syncs_total",
      "counter",
      "Syncs shared by the flushes of several groups.",
    ),
    define("dt_log_shared_flushes_total", "counter", "Flushes made durable by a shared sync."),
    define(
      "dt_disk_free_bytes",
      "gauge",
      "Space available to this process on the data directory's file system.",
    ),
    define("dt_disk_size_bytes", "gauge", "Size of the data directory's file system."),
  ],
  "Requests and connections": [
    fromRpc("dt_rpc_requests_total", "command", "status", "method"),
    fromRpc("dt_rpc_request_seconds", "command", "method"),
    fromRpc("dt_rpc_requests_in_flight", "command", "method"),
    fromRpc("dt_rpc_one_ways_total", "command"),
    define(
      "dt_rpc_refusals_total",
      "counter",
      "Requests that received an error response, by code.",
      "code",
    ),
    define("dt_rpc_connections", "gauge", "Open connections from clients and members."),
    define(
      "dt_rpc_connections_opened_total",
      "counter",
      "Connections that completed the handshake.",
    ),
    define(
      "dt_rpc_handshakes_failed_total",
      "counter",
      "Connections that closed during the handshake, for example after a wrong password.",
    ),
    define(
      "dt_rpc_closed_at_budget_total",
      "counter",
      "Connections closed because they stalled or waited too long at the memory budget.",
    ),
    define("dt_rpc_received_bytes_total", "counter", "Bytes of all frames received."),
    define("dt_rpc_sent_bytes_total", "counter", "Bytes of all frames sent."),
  ],
  "HTTP and releases": [
    define(
      "dt_http_requests_total",
      "counter",
      "HTTP requests that received a response, by route and status.",
      "route",
      "status",
    ),
    define(
      "dt_http_rejections_total",
      "counter",
      "HTTP requests that received an error response, by code.",
      "code",
    ),
    define("dt_http_connections", "gauge", "Open HTTP connections."),
    define("dt_config_waiting_polls", "gauge", "Long polls that wait for a release."),
    define(
      "dt_config_stale_responses_total",
      "counter",
      "Responses with the last known release, served without a quorum.",
    ),
    define(
      "dt_config_instances",
      "gauge",
      "On the leader of the config group: instances that run, have not loaded or have rejected their " +
        "assigned release, as of the previous scrape.",
      "namespace",
      "status",
    ),
    define(
      "dt_config_rollouts",
      "gauge",
      "On the leader of the config group: rolling releases in progress.",
    ),
    define(
      "dt_config_rollout_failed",
      "gauge",
      "On the leader of the config group: 1 from the failure of a rolling release until the namespace's next release, rollback or promotion.",
      "namespace",
    ),
  ],
  Process: [
    define(
      "dt_internal_errors_total",
      "counter",
      "Unexpected internal errors, by source. The log has their stack traces.",
      "source",
    ),
    define(
      "dt_certificate_end_timestamp_seconds",
      "gauge",
      "Expiry of a certificate in use, in seconds since the epoch, by configuration option.",
      "option",
    ),
    define(
      "dt_event_loop_delay_seconds",
      "histogram",
      "Event loop delay, which every request also waits for.",
    ),
    define("dt_heap_used_bytes", "gauge", "JavaScript heap in use."),
    define("dt_heap_limit_bytes", "gauge", "Heap size limit, at which the process exits."),
    define("dt_memory_budget_limit_bytes", "gauge", "Size of the memory budget for clients."),
    define("dt_memory_budget_used_bytes", "gauge", "Memory budget in use, by purpose.", "use"),
    define(
      "dt_memory_budget_exhausted_total",
      "counter",
      "Times that a client was delayed or rejected at the memory budget.",
    ),
    define(
      "dt_log_tail_bytes",
      "gauge",
      "Size of the newest log entries of all groups, which are kept in memory.",
    ),
    define(
      "dt_buffer_pool_bytes",
      "gauge",
      "Unused buffers for log entries. The garbage collector frees them after a burst.",
    ),
    define("dt_tree_memory_limit_bytes", "gauge", "Size limit of all trees on the node."),
    define("dt_tree_memory_used_bytes", "gauge", "Approximate size of all trees on the node."),
    define("process_cpu_seconds_total", "counter", "User and system CPU time of all threads."),
    define("process_resident_memory_bytes", "gauge", "Resident memory, including buffers."),
    define(
      "process_start_time_seconds",
      "gauge",
      "Start time of the process, in seconds since the epoch.",
    ),
  ],
};

type MetricName = (typeof METRICS)[keyof typeof METRICS][number]["name"];

const BY_NAME = new Map(
  Object.values(METRICS)
    .flat()
    .map((each) => [each.name, each]),
);

/** Combines the definition of a metric with its current value. */
export function metric(
  name: MetricName,
  value: number | readonly Value[] | LatencyHistogram,
): Family {
  const definition = BY_NAME.get(name);
  assert(definition !== undefined, "every name has a definition");
  const { type, help } = definition;
  if (value instanceof LatencyHistogram) {
    return histogram(name, help, value);
  }
  return type === "counter" ? counter(name, help, value) : gauge(name, help, value);
}
