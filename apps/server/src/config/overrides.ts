import { resolve } from "node:path";
import type { ConfigProblem } from "@dt/cluster";
import { parseAddress } from "@dt/cluster/internal";
import { isRecord } from "@dt/codec/internal";

/** Values that override the file. A flag takes precedence over its environment variable. */
export interface Overrides {
  readonly nodeId?: string | undefined;
  readonly zone?: string | undefined;
  readonly machine?: string | undefined;
  readonly dataDir?: string | undefined;
  readonly listen?: string | undefined;
  readonly logLevel?: string | undefined;
  readonly memoryBudget?: string | undefined;
}

const NAMES = {
  nodeId: { path: "node.id", flag: "--node-id", variable: "DT_NODE_ID" },
  zone: { path: "node.zone", flag: "--zone", variable: "DT_ZONE" },
  machine: { path: "node.machine", flag: "--machine", variable: "DT_MACHINE" },
  dataDir: { path: "dataDir", flag: "--data-dir", variable: "DT_DATA_DIR" },
  listen: { path: "listen", flag: "--listen", variable: "DT_LISTEN" },
  seed: { path: "cluster.seed", flag: "", variable: "DT_CLUSTER_SEED" },
  insecure: { path: "insecure", flag: "", variable: "DT_INSECURE" },
  logLevel: { path: "log.level", flag: "--log-level", variable: "DT_LOG_LEVEL" },
  memoryBudget: {
    path: "memory.budgetBytes",
    flag: "--memory-budget",
    variable: "DT_MEMORY_BUDGET",
  },
} as const;

/** Variables that identify one node. Child processes must not inherit them. */
export const NODE_VARIABLES: readonly string[] = [
  NAMES.nodeId.variable,
  NAMES.zone.variable,
  NAMES.machine.variable,
  NAMES.dataDir.variable,
  NAMES.listen.variable,
];

/** A configuration with overrides applied, and the origin of each overridden path. */
export interface Overridden {
  readonly value: unknown;
  readonly origins: ReadonlyMap<string, string>;
}

/** Returns a copy of the configuration with flags and environment variables applied. */
export function applyOverrides(
  value: unknown,
  flags: Overrides,
  env: NodeJS.ProcessEnv,
  problems: ConfigProblem[],
): Overridden {
  const origins = new Map<string, string>();
  if (!isRecord(value)) {
    return { value, origins };
  }
  const config: Record<string, unknown> = { ...value };
  for (const [name, { path, flag, variable }] of Object.entries(NAMES)) {
    const given = flags[name as keyof Overrides];
    const text = given ?? (env[variable] || undefined);
    if (text === undefined) {
      continue;
    }
    const from = given === undefined ? variable : flag;
    origins.set(path, from);
    const parsed = parse(path, text);
    const [section = "", key] = path.split(".");
    if (parsed === null) {
      problems.push({ path: `${path} (from ${from})`, message: `"${text}" is not host:port` });
    } else if (key === undefined) {
      config[section] = parsed;
    } else {
      config[section] = { ...(isRecord(config[section]) && config[section]), [key]: parsed };
    }
  }
  return { value: config, origins };
}

/** Returns null for an invalid address. The schema checks the other values. */
function parse(path: string, text: string): unknown {
  switch (path) {
    case NAMES.listen.path:
    case NAMES.seed.path:
      return parseAddress(text);
    case NAMES.dataDir.path:
      return resolve(text);
    case NAMES.insecure.path:
      return text === "1" || text === "0" ? text === "1" : text;
    default:
      return text;
  }
}
