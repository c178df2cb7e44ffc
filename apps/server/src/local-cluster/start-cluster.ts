import { randomBytes, randomInt } from "node:crypto";
import { mkdirSync } from "node:fs";
import { join, resolve } from "node:path";
import { ExitCode, ServerError, type NodeExit } from "@dt/cluster";
import { formatAddress } from "@dt/cluster/internal";
import { ignore } from "@dt/codec/internal";
import {
  checkDirectory,
  readClusterFile,
  writeClusterFile,
  type ClusterDescription,
} from "./cluster-file.ts";
import { ClusterNode } from "./cluster-node.ts";
import { findFreePort } from "./free-port.ts";
import { checkOption, Cluster, HOST, type NodeAddress } from "./local-cluster.ts";
import { writeNodeConfig, type NodeSettings } from "./node-config.ts";
import { isClusterAt, type ConnectOptions } from "./serving.ts";

/** Options of `startCluster`. */
export interface ClusterOptions {
  /** The directory for all of the cluster's files, created if necessary. An existing cluster in it is restarted. */
  readonly directory: string;
  /** Number of nodes. Default: as in the existing cluster, otherwise 3. */
  readonly nodeCount?: number;
  /**
   * The nodes get the first free ports from this one on. Default: the previous ports if they are
   * free, otherwise random ports below the ephemeral range.
   */
  readonly basePort?: number;
  /** Configuration sections for every node, other than `cluster`, `node`, `dataDir` and `listen`. */
  readonly settings?: NodeSettings;
  /** Gives every node an HTTP port (`httpPort`) with probes, metrics, the tree API and the console. Default false. */
  readonly http?: boolean;
  /** Gives every node a Kafka port (`kafkaPort`): the first free ports from 9092, or from this number. Default false. */
  readonly kafka?: boolean | number | undefined;
  /** Gives every node an etcd port (`etcdPort`): the first free ports from 2379, or from this number. Default false. */
  readonly etcd?: boolean | number | undefined;
  /** Assigns the nodes in turn to this many zones, named `a`, `b` and so on. Default: as in the existing cluster, otherwise none. */
  readonly zones?: number | undefined;
  /** The `tls` and `auth` options of `dt/rpc` that are needed to connect to nodes with these `settings`. */
  readonly connect?: ConnectOptions;
  /** Node flags for every server process. */
  readonly nodeFlags?: readonly string[];
  /** The script that the server processes run, which must call `runServer`. Default: this package's server. */
  readonly program?: string;
  /** Milliseconds to wait for the cluster to become ready. Default 30,000. */
  readonly readyTimeoutMs?: number;
  /** Aborts the start. */
  readonly signal?: AbortSignal;
  /** Called whenever a process exits, expectedly or not. */
  readonly onExit?: (node: ClusterNode, exit: NodeExit) => void;
}

const DEFAULT_NODE_COUNT = 3;
/** Maximum number of processes on one machine. */
const MAX_NODE_COUNT = 99;
const READY_TIMEOUT_MS = 30_000;
/** Above the range of `freePorts`, and below the ephemeral port ranges of Linux, macOS and Windows. */
const RANDOM_PORTS = { from: 20_000, to: 30_000 } as const;
const PORT_ATTEMPTS = 3;
/** Offset from a node's port to its preferred HTTP port. */
const HTTP_DISTANCE = 100;
const STANDARD_PORTS = { kafka: 9092, etcd: 2379 } as const;
const ZONE_NAMES = "abcdefghijklmnopqrstuvwxyz";

/**
 * Starts a local cluster, and resolves when it is ready. Rejects with a `ServerError` or the reason of
 * `signal`, and then leaves no process running. The processes exit with their parent, even after `kill -9`.
 * Of the variables that override a configuration, they inherit only DT_LOG_LEVEL and DT_MEMORY_BUDGET.
 */
export async function startCluster(options: ClusterOptions): Promise<Cluster> {
  checkDirectory(options?.directory);
  const { signal } = options;
  for (let attempt = 1; ; attempt++) {
    const cluster = await prepareCluster(options);
    const onAbort = (): void => void cluster.close();
    signal?.addEventListener("abort", onAbort);
    try {
      signal?.throwIfAborted();
      await cluster.start();
      await cluster.waitUntilServing();
      return cluster;
    } catch (error) {
      await cluster.close();
      signal?.throwIfAborted();
      if (attempt === PORT_ATTEMPTS || !isPortTaken(error)) {
        throw error;
      }
    } finally {
      signal?.removeEventListener("abort", onAbort);
    }
  }
}

/**
 * Writes every node's configuration without starting it. Rejects with DT_SERVER_OPTION, DT_SERVER_NODE_COUNT,
 * DT_SERVER_RUNNING, DT_SERVER_CLUSTER_FILE or DT_SERVER_NO_PORT before it changes anything.
 */
export async function prepareCluster(options: ClusterOptions): Promise<Cluster> {
  checkDirectory(options?.directory);
  const directory = resolve(options.directory);
  const before = readClusterFile(directory);
  const wanted = options.nodeCount ?? before?.nodes.length ?? DEFAULT_NODE_COUNT;
  checkOption("nodeCount", wanted, MAX_NODE_COUNT);
  checkOption("zones", options.zones, Math.min(wanted, ZONE_NAMES.length));
  const zones = options.zones ?? before?.zones;
  const kafkaFrom = firstPort("kafka", options);
  const etcdFrom = firstPort("etcd", options);
  if (before !== null) {
    await checkReuse(directory, before, wanted, options.connect);
  }
  const clusterId = before?.clusterId ?? `local-${randomBytes(4).toString("hex")}`;
  const ports = await choosePorts(wanted, options.basePort, before);
  const description: ClusterDescription = {
    ...before,
    clusterId,
    ...(zones === undefined ? {} : { zones }),
    nodes: ports.map((port, index) => {
      const known = before?.nodes[index] ?? { nodeId: index + 1 };
      return { ...known, host: HOST, port };
    }),
  };
  const taken = new Set(ports);
  const takePort = async (from: number | undefined): Promise<number | undefined> => {
    if (from === undefined) {
      return undefined;
    }
    const port = await findFreePort(HOST, from, taken);
    taken.add(port);
    return port;
  };
  const makeNode = async (address: NodeAddress): Promise<ClusterNode> => {
    taken.add(address.port);
    return new ClusterNode({
      ...address,
      httpPort: await takePort(options.http === true ? address.port + HTTP_DISTANCE : undefined),
      kafkaPort: await takePort(kafkaFrom),
      etcdPort: await takePort(etcdFrom),
      zone: zones === undefined ? undefined : ZONE_NAMES[(address.nodeId - 1) % zones],
      directory: join(directory, `node-${address.nodeId}`),
      nodeFlags: options.nodeFlags ?? [],
      program: options.program,
      onExit: options.onExit ?? ignore,
    });
  };
  const nodes: ClusterNode[] = [];
  for (const address of description.nodes) {
    nodes.push(await makeNode(address));
  }
  const settings = options.settings ?? {};
  mkdirSync(directory, { recursive: true });
  for (const node of nodes) {
    writeNodeConfig(node, description, settings);
  }
  writeClusterFile(directory, description);
  const { readyTimeoutMs = READY_TIMEOUT_MS, connect } = options;
  const makeJoining = async (address: NodeAddress): Promise<ClusterNode> => {
    const node = await makeNode(address);
    writeNodeConfig(node, description, settings);
    return node;
  };
  return new Cluster(
    clusterId,
    directory,
    nodes,
    readyTimeoutMs,
    connect,
    makeJoining,
    description,
  );
}

function firstPort(name: "kafka" | "etcd", options: ClusterOptions): number | undefined {
  const value = options[name];
  if (typeof value === "boolean") {
    return value ? STANDARD_PORTS[name] : undefined;
  }
  checkOption(name, value, 0xffff);
  return value;
}

async function checkReuse(
  directory: string,
  { clusterId, nodes }: ClusterDescription,
  wanted: number,
  connect: ConnectOptions | undefined,
): Promise<void> {
  if (nodes.length !== wanted) {
    throw new ServerError({
      code: "DT_SERVER_NODE_COUNT",
      directory,
      found: nodes.length,
      wanted,
    });
  }
  for (const node of nodes) {
    if (await isClusterAt(node, clusterId, connect)) {
      throw new ServerError({
        code: "DT_SERVER_RUNNING",
        directory,
        address: formatAddress(node),
      });
    }
  }
}

async function choosePorts(
  count: number,
  basePort: number | undefined,
  before: ClusterDescription | null,
): Promise<number[]> {
  const ports = new Set<number>();
  let next = basePort ?? randomInt(RANDOM_PORTS.from, RANDOM_PORTS.to);
  for (let index = 0; index < count; index++) {
    const last = basePort === undefined ? before?.nodes[index]?.port : undefined;
    const port = await findFreePort(HOST, last ?? next, ports);
    ports.add(port);
    next = last === undefined ? port + 1 : next;
  }
  return [...ports];
}

/** Another process took a port after it was found to be free. */
function isPortTaken(error: unknown): boolean {
  return (
    error instanceof ServerError &&
    error.fault.code === "DT_SERVER_NODE_EXITED" &&
    error.fault.exit.code === ExitCode.listen
  );
}
