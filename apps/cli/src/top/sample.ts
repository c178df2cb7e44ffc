import { formatAddress } from "@dt/cluster/internal";
import type { Member } from "@dt/raft";
import { Interval, quantileMs, type Scrape } from "./interval.ts";

/** One node's scrape, or the reason why it failed. */
export interface NodeScrape {
  readonly node: Member;
  readonly scrape: Scrape | null;
  readonly reason: string;
}

interface NodeLoad {
  readonly nodeId: number;
  readonly address: string;
  /** Why there is no data. Empty if there is. */
  readonly reason: string;
  readonly callsPerSecond: number;
  /** Latencies of client requests, disk syncs and the event loop. */
  readonly p50Ms: number | null;
  readonly p99Ms: number | null;
  readonly diskP99Ms: number | null;
  readonly loopP99Ms: number | null;
  /** The node's largest lag in any group, in entries. */
  readonly lag: number;
  /** Leader changes that the node has seen. */
  readonly elections: number;
  /** Percentage of one CPU core. */
  readonly processorPercent: number;
  readonly memoryBytes: number;
}

/** Calls of one kind, on all nodes. */
interface KindLoad {
  readonly kind: string;
  readonly callsPerSecond: number;
  readonly p50Ms: number | null;
  readonly p99Ms: number | null;
}

interface GroupLoad {
  readonly groupId: number;
  /** 0 if there is no leader. */
  readonly leaderId: number;
  readonly entriesPerSecond: number;
  /** One entry of a tree may contain many writes. */
  readonly writesPerSecond: number;
  /** Pending writes and reads. */
  readonly waiting: number;
  readonly lag: number;
  readonly elections: number;
}

/** The load of a cluster between two scrapes. */
export interface LoadSample {
  readonly seconds: number;
  readonly nodes: readonly NodeLoad[];
  readonly kinds: readonly KindLoad[];
  readonly groups: readonly GroupLoad[];
}

const REQUESTS = "dt_rpc_request_seconds";

export function compare(before: readonly NodeScrape[], after: readonly NodeScrape[]): LoadSample {
  const intervals = new Map<number, Interval>();
  for (const { node, scrape } of after) {
    const earlier = before.find((each) => each.node.nodeId === node.nodeId)?.scrape ?? null;
    if (scrape !== null && earlier !== null) {
      intervals.set(node.nodeId, new Interval(earlier, scrape));
    }
  }
  const groups = groupsOf(intervals);
  return {
    seconds: Math.max(0, ...[...intervals.values()].map(({ seconds }) => seconds)),
    nodes: after.map((each) => nodeOf(each, intervals)),
    kinds: kindsOf([...intervals.values()]),
    groups,
  };
}

function nodeOf({ node, reason }: NodeScrape, intervals: ReadonlyMap<number, Interval>): NodeLoad {
  const { nodeId } = node;
  const own = intervals.get(nodeId);
  const p = (name: string, part: number): number | null =>
    own === undefined ? null : quantileMs([own], name, part);
  const lags = [...intervals.values()].flatMap((each) =>
    each
      .samples("dt_raft_follower_lag_entries")
      .filter(({ labels }) => labels["peer"] === String(nodeId))
      .map(({ value }) => value),
  );
  return {
    nodeId,
    address: formatAddress(node),
    reason: own === undefined && reason === "" ? "it was not there before" : reason,
    callsPerSecond: own?.rate(`${REQUESTS}_count`) ?? 0,
    p50Ms: p(REQUESTS, 0.5),
    p99Ms: p(REQUESTS, 0.99),
    diskP99Ms: p("dt_log_flush_seconds", 0.99),
    loopP99Ms: p("dt_event_loop_delay_seconds", 0.99),
    lag: Math.max(0, ...lags),
    elections: own?.growth("dt_raft_leader_changes_total") ?? 0,
    processorPercent: 100 * (own?.rate("process_cpu_seconds_total") ?? 0),
    memoryBytes: own?.samples("process_resident_memory_bytes")[0]?.value ?? 0,
  };
}

function kindsOf(intervals: readonly Interval[]): KindLoad[] {
  const kinds = new Set(
    intervals.flatMap((each) =>
      each.samples(`${REQUESTS}_count`).map(({ labels }) => labels["command"] ?? ""),
    ),
  );
  return [...kinds]
    .map((kind) => {
      const isOne = (labels: Readonly<Record<string, string>>): boolean =>
        labels["command"] === kind;
      return {
        kind,
        callsPerSecond: intervals.reduce(
          (all, each) => all + each.rate(`${REQUESTS}_count`, isOne),
          0,
        ),
        p50Ms: quantileMs(intervals, REQUESTS, 0.5, isOne),
        p99Ms: quantileMs(intervals, REQUESTS, 0.99, isOne),
      };
    })
    .filter(({ callsPerSecond }) => callsPerSecond > 0)
    .toSorted((a, b) => b.callsPerSecond - a.callsPerSecond);
}

function groupsOf(intervals: ReadonlyMap<number, Interval>): GroupLoad[] {
  const all = [...intervals.values()];
  const ids = new Set(
    all.flatMap((each) => each.samples("dt_raft_term").map(({ labels }) => labels["group"] ?? "")),
  );
  return [...ids]
    .map((group) => {
      const isOne = (labels: Readonly<Record<string, string>>): boolean =>
        labels["group"] === group;
      const most = (valueOf: (each: Interval) => number): number =>
        Math.max(0, ...all.map(valueOf));
      const now = (name: string): number =>
        all
          .flatMap((each) => each.samples(name).filter(({ labels }) => isOne(labels)))
          .reduce((sum, { value }) => sum + value, 0);
      const leader = [...intervals].find(([, each]) =>
        each.samples("dt_raft_leading").some(({ labels, value }) => isOne(labels) && value === 1),
      );
      return {
        groupId: Number(group),
        leaderId: leader?.[0] ?? 0,
        entriesPerSecond: most((each) => each.rate("dt_raft_commit_index", isOne)),
        writesPerSecond: most((each) =>
          Math.max(each.rate("dt_raft_commit_index", isOne), each.rate("dt_kv_revision", isOne)),
        ),
        waiting: now("dt_raft_pending_proposals") + now("dt_raft_pending_reads"),
        lag: most((each) =>
          Math.max(
            0,
            ...each
              .samples("dt_raft_follower_lag_entries")
              .filter(({ labels }) => isOne(labels))
              .map(({ value }) => value),
          ),
        ),
        elections: most((each) => each.growth("dt_raft_leader_changes_total", isOne)),
      };
    })
    .toSorted((a, b) => b.writesPerSecond - a.writesPerSecond || a.groupId - b.groupId);
}
