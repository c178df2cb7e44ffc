import { setTimeout as sleep } from "node:timers/promises";
import { formatAddress } from "@dt/cluster";
import { errorCode } from "@dt/cluster/internal";
import type { Member } from "@dt/raft";
import { RpcClient, RpcServer } from "@dt/rpc";
import type { Logger } from "pino";
import type { ServerConfig } from "../config/server-config.ts";
import type { Security } from "../security/security.ts";

/**
 * Of the numbers for administration: a founder without data tells another one that it is there. Only one that has no data
 * either answers; a node that serves does not know the command.
 */
const DISCOVER_COMMAND = 91;
const UNKNOWN_COMMAND = "DT_RPC_UNKNOWN_COMMAND";

const PAUSE_MS = 500;
const CALL_MS = 1000;
/** Between lines in the log while somebody is missing. */
const TELL_MS = 30_000;

/** What a founder without data has seen of the others since its process began. */
export class Discovery {
  readonly #others: readonly number[];
  /** They had no data either at that time. */
  readonly #met = new Set<number>();
  /** They know of this node, or need not any more. */
  readonly #told = new Set<number>();

  constructor(others: readonly number[]) {
    this.#others = others;
  }

  /** It has called. */
  onCaller(nodeId: number): void {
    this.#met.add(nodeId);
  }

  /** It has answered: so it has no data, and has heard of this node. */
  onAnswer(nodeId: number): void {
    this.#met.add(nodeId);
    this.#told.add(nodeId);
  }

  /** It has a place already. False when the cluster was there before this node, which is then none of its founders. */
  onServing(nodeId: number): boolean {
    this.#told.add(nodeId);
    return this.#met.has(nodeId);
  }

  /** Those that this node has to hear from, or to be heard by, before it may begin the cluster with them. */
  get missing(): readonly number[] {
    return this.#others.filter((id) => !this.#met.has(id) || !this.#told.has(id));
  }
}

/**
 * Finds out whether this node, which has no data, begins a new cluster with the other founders. It does when each of them had
 * no data either while this process ran: then no cluster can have been there. A node that has lost its disk meets others that
 * serve; and as long as one is silent, nobody begins anything. Resolves with false when the cluster is there.
 */
export async function isBootstrapping(
  config: ServerConfig,
  nodeId: number,
  security: Security,
  logger: Logger,
  signal: AbortSignal,
): Promise<boolean> {
  const { clusterId, listen, rpc } = config;
  const others = config.members.filter((member) => member.nodeId !== nodeId);
  const discovery = new Discovery(others.map((member) => member.nodeId));
  const server = new RpcServer({ ...rpc, ...security.serverOptions });
  server.commands.on(DISCOVER_COMMAND, (request, body, start, end) => {
    const [cluster, caller] = body.toString("utf8", start, end).split(" ");
    if (cluster === clusterId) {
      discovery.onCaller(Number(caller));
    }
    request.replyBytes(Buffer.from(clusterId));
  });
  const clients = others.map(({ host, port }) => {
    const address = { host, port };
    const identity = { clusterId };
    return new RpcClient({
      ...security.clientOptions,
      address,
      identity,
      connectTimeoutMs: CALL_MS,
      reconnectMaxMs: PAUSE_MS,
    });
  });
  try {
    if (nodeId !== 0) {
      await server.listen(listen);
    }
    for (let toldMs = -Infinity; ;) {
      signal.throwIfAborted();
      const isThere = await Promise.all(
        others.map((member, at) =>
          meet(clients[at] as RpcClient, member, nodeId, config, discovery),
        ),
      );
      if (isThere.includes(true)) {
        return false;
      }
      const missing = others.filter((member) => discovery.missing.includes(member.nodeId));
      if (nodeId !== 0 && missing.length === 0) {
        return true;
      }
      if (performance.now() - toldMs >= TELL_MS) {
        toldMs = performance.now();
        const names = missing.map(formatAddress);
        logger.info({ missing: names }, "a new cluster begins when all of its members are there");
      }
      await sleep(PAUSE_MS, null, { signal });
    }
  } finally {
    await Promise.all([...clients.map((client) => client.close()), server.close({ drainMs: 0 })]);
  }
}

/** True when the cluster was there before this node. */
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
    const answer = await client.request(DISCOVER_COMMAND, text, { timeoutMs: CALL_MS });
    if (String(answer) === clusterId) {
      discovery.onAnswer(member.nodeId);
    }
    return false;
  } catch (error) {
    // Silent, starting, or with other credentials: asked again.
    return errorCode(error) === UNKNOWN_COMMAND && !discovery.onServing(member.nodeId);
  }
}
