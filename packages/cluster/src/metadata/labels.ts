import { tryParseJson } from "@dt/codec/internal";
import { RaftError } from "@dt/raft";
import * as z from "zod";

/** The parent key of the node entries and of the cluster's leader zones in the cluster metadata. */
export const TOPOLOGY = "topology";
export const LEADER_ZONES_KEY = `${TOPOLOGY}/leader-zones`;
const NODE_PREFIX = `${TOPOLOGY}/node-`;

/** Where a node runs. A node without a label shares that zone or machine with no other node. */
export interface NodeLabels {
  /** The availability zone, data center or rack. */
  readonly zone?: string | undefined;
  /** The host. Its name must be unique within the zone. */
  readonly machine?: string | undefined;
}

/** The labels of the nodes, by node id. */
export type LabelsByNode = ReadonlyMap<number, NodeLabels>;

/** The entry of a labeled node in the cluster metadata. */
export interface NodeEntry extends NodeLabels {
  readonly isDrained?: boolean | undefined;
}

/** The values below `TOPOLOGY`. */
export interface Topology {
  readonly nodes: ReadonlyMap<number, NodeEntry>;
  /** The preferred leader zones of the groups that have none of their own, best first. */
  readonly leaderZones: readonly string[];
}

export const NO_TOPOLOGY: Topology = { nodes: new Map(), leaderZones: [] };

/** Long enough for a host name. */
export const LABEL = z
  .string()
  .regex(/^[A-Za-z0-9][\w.-]{0,252}$/u, "1 to 253 letters, digits, dots, dashes, underscores");
export const LEADER_ZONES = z.array(LABEL);
const NODE_ENTRY = z.object({
  zone: LABEL.optional(),
  machine: LABEL.optional(),
  isDrained: z.boolean().optional(),
});

export function nodeKey(nodeId: number): string {
  return `${NODE_PREFIX}${nodeId}`;
}

/** Copies the labels that are set. */
export function labelsOf({ zone, machine }: NodeLabels = {}): NodeLabels {
  return { ...(zone && { zone }), ...(machine && { machine }) };
}

export function labelsByNode(nodes: readonly (NodeLabels & { nodeId: number })[]): LabelsByNode {
  return new Map(nodes.map((node) => [node.nodeId, labelsOf(node)]));
}

/** Equal entries have equal encodings. Throws for an invalid label. */
export function encodeNodeEntry(entry: NodeEntry = {}): string {
  const { data, error } = NODE_ENTRY.safeParse(labelsOf(entry));
  if (error !== undefined) {
    const problems = error.issues.map(({ path, message }) => `${path.join(".")}: ${message}`);
    throw new RaftError({ code: "DT_RAFT_OPTIONS", problems });
  }
  // Only leader zones need the drain state.
  const isDrained = entry.isDrained === true && data.zone !== undefined;
  return JSON.stringify({ ...data, ...(isDrained && { isDrained }) });
}

/** An invalid value counts as absent. A node then stores its entry again. */
export function decodeTopology(
  values: Iterable<{ readonly key: string; readonly value: Buffer }>,
): Topology {
  const nodes = new Map<number, NodeEntry>();
  let leaderZones: readonly string[] = [];
  for (const { key, value } of values) {
    if (key === LEADER_ZONES_KEY) {
      leaderZones = decode(LEADER_ZONES, value) ?? [];
    } else if (key.startsWith(NODE_PREFIX)) {
      nodes.set(Number(key.slice(NODE_PREFIX.length)), decode(NODE_ENTRY, value) ?? {});
    }
  }
  return { nodes, leaderZones };
}

function decode<T>(schema: z.ZodType<T>, value: Buffer): T | null {
  return schema.safeParse(tryParseJson(value)).data ?? null;
}
