import { setTimeout as sleep } from "node:timers/promises";
import { CONFIG_GROUP_ID, type HostPort } from "@dt/cluster";
import { errorCode, formatAddress, DISCOVER_COMMAND, RECOVER_COMMAND } from "@dt/cluster/internal";
import { RaftClient, type Member } from "@dt/raft";
import { RpcClient, RpcServer } from "@dt/rpc";
import { sharedLookup } from "@dt/rpc/internal";
import type { Logger } from "pino";
import type { ServerConfig } from "../config/server-config.ts";
import type { Security } from "../security/security.ts";
import { askSeed, SEED_MS } from "./seed.ts";
import type { StoredCallers } from "./stored-callers.ts";

const UNKNOWN_COMMAND = "DT_RPC_UNKNOWN_COMMAND";

const PAUSE_MS = 500;
const CALL_MS = 1000;
/** Interval of the log line about missing members. */
const LOG_INTERVAL_MS = 30_000;

/** What an initial member without data has learned about the others since its process started. */
export class Discovery {
  readonly #others: readonly number[];
  /** Members that were seen without data. */
  readonly #met = new Set<number>();
  /** Members that know about this node, or no longer need to. */
  readonly #notified = new Set<number>();

  constructor(others: readonly number[]) {
    this.#others = others;
  }

  /** The member called this node. */
  onCaller(nodeId: number): void {
    this.#met.add(nodeId);
  }

  /** The member responded, so it has no data and knows about this node. */
  onResponse(nodeId: number): void {
    this.#met.add(nodeId);
    this.#notified.add(nodeId);
  }

  /** The member is already serving. Returns false if the cluster existed before this node, which must then join it. */
  onServing(nodeId: number): boolean {
    this.#notified.add(nodeId);
    return this.#met.has(nodeId);
  }

  /** Members that must still exchange a message with this node before it may bootstrap the cluster. */
  get missing(): readonly number[] {
    return this.#others.filter((id) => !this.#met.has(id) || !this.#notified.has(id));
  }
}

/**
 * Decides whether this node, which has no data, bootstraps a new cluster. It does so only if it has
 * seen every other initial member without data while it had none itself, and the seed shows no
 * later node. A node that lost its disk finds the others serving. While any member is
 * unreachable, nobody bootstraps. Resolves with false if the cluster exists.
 */
export async function isBootstrapping(
  config: ServerConfig,
  nodeId: number,
  security: Security,
  logger: Logger,
  signal: AbortSignal,
  callers: StoredCallers,
): Promise<boolean> {
  const { clusterId, listen, rpc } = config;
  const others = config.members.filter((member) => member.nodeId !== nodeId);
  const discovery = new Discovery(others.map((member) => member.nodeId));
  const earlier = nodeId === 0 ? [] : await callers.read();
  const server = new RpcServer({ ...rpc, ...security.serverOptions });
  server.commands.on(DISCOVER_COMMAND, (request, body, start, end) => {
    const [cluster, caller] = body.toString("utf8", start, end).split(" ");
    if (cluster === clusterId && others.some((member) => member.nodeId === Number(caller))) {
      discovery.onCaller(Number(caller));
      void callers.add(Number(caller));
    }
    void callers.idle.then(() => request.replyBytes(Buffer.from(clusterId)));
  });
  // A node without data is no survivor. Without a response, dt cluster recover would take it for a member that cannot recover.
  server.commands.on(RECOVER_COMMAND, (request) => request.replyBytes(Buffer.from("null")));
  const clientOf = ({ host, port }: HostPort, lookup = sharedLookup): RpcClient =>
    new RpcClient({
      ...security.clientOptions,
      address: { host, port },
      identity: { clusterId },
      lookup,
      firstResponseTimeoutMs: CALL_MS,
      reconnectMaxMs: PAUSE_MS,
    });
  const clients = others.map((member) => clientOf(member));
  const isOlder = async (member: Member, at: number): Promise<boolean> => {
    if (!(await meet(clients[at] as RpcClient, member, nodeId, config, discovery))) {
      return false;
    }
    if (!earlier.includes(member.nodeId)) {
      return true;
    }
    // A cluster that has had a leader does not need this node, and may have removed it.
    const lastIndex = await lastIndexOf(member, clusterId, security).catch((error: unknown) =>
      logger.warn({ error, peer: member.nodeId }, "cannot get a member's status; retrying"),
    );
    if (lastIndex === 0) {
      discovery.onResponse(member.nodeId);
    }
    return (lastIndex ?? 0) > 0;
  };
  try {
    if (nodeId !== 0) {
      await server.listen({ ...listen, exclusive: true });
    }
    for (let loggedMs = -Infinity, hasWarned = false; ;) {
      signal.throwIfAborted();
      const isThere = await Promise.all(others.map(isOlder));
      if (isThere.includes(true)) {
        return false;
      }
      const missing = others.filter((member) => discovery.missing.includes(member.nodeId));
      const mayBootstrap = nodeId !== 0 && missing.length === 0;
      const { hasLaterNode, errors } = await askSeed(config, clientOf, mayBootstrap, signal);
      if (hasLaterNode) {
        return false;
      }
      const [error] = errors;
      // The chart accepts a certificate without the seed's name, and an only pod may not reach itself through a Service.
      const isOptional =
        others.length === 0 || errors.some((each) => errorCode(each) === "DT_RPC_TLS");
      if (mayBootstrap && error !== undefined && !hasWarned) {
        hasWarned = true;
        logger.warn(
          { error, isWaiting: !isOptional },
          "cannot ask cluster.seed for an existing cluster",
        );
      }
      if (mayBootstrap && (error === undefined || isOptional)) {
        return true;
      }
      if (performance.now() - loggedMs >= LOG_INTERVAL_MS) {
        loggedMs = performance.now();
        const names = (mayBootstrap && config.seed ? [config.seed] : missing).map(formatAddress);
        logger.info(
          { missing: names },
          `waiting for ${mayBootstrap ? "cluster.seed" : "all initial members"} before bootstrapping the cluster`,
        );
      }
      await sleep(PAUSE_MS, null, { signal });
    }
  } finally {
    await Promise.all([...clients.map((client) => client.close()), server.close({ drainMs: 0 })]);
    await callers.idle;
  }
}

/** The end of the config group's log on a serving member. Undefined until that group is open. */
async function lastIndexOf(
  member: Member,
  clusterId: string,
  security: Security,
): Promise<number | undefined> {
  const rpc = { ...security.clientOptions, identity: { clusterId } };
  await using raft = new RaftClient({ endpoints: [member], rpc });
  const { groups } = await raft.status(member, SEED_MS);
  return groups.find(({ groupId }) => groupId === CONFIG_GROUP_ID)?.lastIndex;
}

/** Returns true if the member serves, and this process has not seen it without data. */
async function meet(
  client: RpcClient,
  member: Member,
  nodeId: number,
  { clusterId }: ServerConfig,
  discovery: Discovery,
): Promise<boolean> {
  try {
    await client.connect({ timeoutMs: CALL_MS });
    const text = `${clusterId} ${nodeId}`;
    const response = await client.request(DISCOVER_COMMAND, text, { timeoutMs: CALL_MS });
    if (String(response) === clusterId) {
      discovery.onResponse(member.nodeId);
    }
    return false;
  } catch (error) {
    // A member that is down, is starting or rejects the credentials is retried.
    return (
      errorCode(error) === UNKNOWN_COMMAND && (nodeId === 0 || !discovery.onServing(member.nodeId))
    );
  }
}
