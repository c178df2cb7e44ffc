import { expect, it } from "vitest";
import { parseMetrics } from "./parse-metrics.ts";
import { compare, type NodeScrape } from "./sample.ts";
import { formatSample } from "./view.ts";

/** The metrics after `seconds`, during which the node served `calls` calls in about 10 ms each. */
function scrape(nodeId: number, seconds: number, calls: number, startedAt = 1): NodeScrape {
  const isLeader = nodeId === 1;
  const text = `# HELP dt_rpc_request_seconds Time to respond to a request.
dt_rpc_request_seconds_bucket{command="kv.put",le="0.005"} 0
dt_rpc_request_seconds_bucket{command="kv.put",le="0.015"} ${calls}
dt_rpc_request_seconds_bucket{command="kv.put",le="+Inf"} ${calls}
dt_rpc_request_seconds_count{command="kv.put"} ${calls}
dt_rpc_request_seconds_count{command="kv.get"} 7
dt_raft_term{group="7"} 3
dt_raft_leading{group="7"} ${Number(isLeader)}
dt_raft_commit_index{group="7"} ${calls}
dt_kv_revision{group="7"} ${3 * calls}
dt_raft_pending_proposals{group="7"} ${isLeader ? 4 : 0}
dt_raft_pending_reads{group="7"} 0
dt_raft_leader_changes_total{group="7"} ${seconds}
${isLeader ? `dt_raft_follower_lag_entries{group="7",peer="2"} 50` : ""}
process_cpu_seconds_total ${seconds / 2}
process_resident_memory_bytes ${64 << 20}
process_start_time_seconds ${startedAt}
`;
  const node = { nodeId, host: "10.0.0.1", port: 7000 + nodeId };
  return { node, scrape: { atMs: seconds * 1000, metrics: parseMetrics(text) }, reason: "" };
}

it("computes the rates of nodes, call kinds and groups between two scrapes", () => {
  const sample = compare(
    [scrape(1, 10, 100), scrape(2, 10, 0)],
    [scrape(1, 12, 300), scrape(2, 12, 0)],
  );
  expect(sample.seconds).toBe(2);
  expect(sample.kinds).toEqual([{ kind: "kv.put", callsPerSecond: 100, p50Ms: 10, p99Ms: 14.9 }]);
  const [first, second] = sample.nodes;
  expect(first).toMatchObject({ callsPerSecond: 100, lag: 0, elections: 2, processorPercent: 50 });
  expect(second).toMatchObject({ callsPerSecond: 0, p50Ms: null, lag: 50, memoryBytes: 64 << 20 });
  const group = {
    groupId: 7,
    leaderId: 1,
    entriesPerSecond: 100,
    writesPerSecond: 300,
    waiting: 4,
    lag: 50,
    elections: 2,
  };
  expect(sample.groups).toEqual([group]);
  expect(formatSample(sample)).toMatch(
    /^1 +10\.0\.0\.1:7001 +100 +10 +15 +- +- +0 +2 +50% +64M$/mu,
  );
});

it("counts from 0 after a restart, and shows why a node is unreachable", () => {
  const away: NodeScrape = { ...scrape(2, 0, 0), scrape: null, reason: "DT_RPC_TIMEOUT" };
  const sample = compare([scrape(1, 10, 1000), away], [scrape(1, 12, 20, 11), away]);
  expect(sample.nodes.map(({ callsPerSecond, reason }) => [callsPerSecond, reason])).toEqual([
    [13.5, ""],
    [0, "DT_RPC_TIMEOUT"],
  ]);
  expect(formatSample(sample)).toContain("- DT_RPC_TIMEOUT");
});

it("parses labels with quotes, backslashes and newlines", () => {
  const metrics = parseMetrics(String.raw`a_total{x="a \"b\" \\ c\nd",y="1"} +Inf`);
  expect(metrics.get("a_total")).toEqual([
    { labels: { x: 'a "b" \\ c\nd', y: "1" }, value: Infinity },
  ]);
});
