import { formatTable } from "../output.ts";
import type { LoadSample } from "./sample.ts";

/** Row limits that fit one screen. */
const KINDS = 8;
const GROUPS = 15;
const MIB = 1 << 20;

/** Formats one screen: the nodes, the most frequent calls, and the groups with the most writes. */
export function formatSample({ nodes, kinds, groups, seconds }: LoadSample): string {
  const nodeRows = nodes.map((node) =>
    node.reason === ""
      ? [
          node.nodeId,
          node.address,
          Math.round(node.callsPerSecond),
          ms(node.p50Ms),
          ms(node.p99Ms),
          ms(node.diskP99Ms),
          ms(node.loopP99Ms),
          node.lag,
          node.elections,
          `${Math.round(node.processorPercent)}%`,
          `${Math.round(node.memoryBytes / MIB)}M`,
        ]
      : [node.nodeId, node.address, `- ${node.reason}`, "", "", "", "", "", "", "", ""],
  );
  const kindRows = kinds
    .slice(0, KINDS)
    .map(({ kind, callsPerSecond, p50Ms, p99Ms }) => [
      kind,
      Math.round(callsPerSecond),
      ms(p50Ms),
      ms(p99Ms),
    ]);
  const groupRows = groups
    .slice(0, GROUPS)
    .map((group) => [
      group.groupId,
      group.leaderId || "-",
      Math.round(group.writesPerSecond),
      group.waiting,
      group.lag,
      group.elections,
    ]);
  const more = groups.length > GROUPS ? `... and ${groups.length - GROUPS} more groups\n` : "";
  return [
    `in the last ${seconds.toFixed(1)} s; times in milliseconds\n`,
    formatTable(NODE_HEAD, nodeRows),
    formatTable(["call", "per s", "p50", "p99"], kindRows),
    formatTable(["group", "leader", "writes/s", "waiting", "lag", "elections"], groupRows) + more,
  ].join("\n");
}

const NODE_HEAD = [
  "node",
  "address",
  "calls/s",
  "p50",
  "p99",
  "disk p99",
  "loop p99",
  "lag",
  "elections",
  "cpu",
  "memory",
];

function ms(value: number | null): string {
  return value === null ? "-" : value.toFixed(value < 10 ? 2 : 0);
}
