import { setTimeout as sleep } from "node:timers/promises";
import { ClusterAdmin, CONFIG_GROUP_ID, type HostPort } from "@dt/cluster";
import { errorCode } from "@dt/cluster/internal";
import { RaftAdmin, RaftClient } from "@dt/raft";
import type { Logger } from "pino";
import type { ServerConfig } from "../config/server-config.ts";
import type { Security } from "../security/security.ts";
import { NodeRecords } from "./node-records.ts";

const TRY_MS = 10_000;
const PAUSE_MS = 1000;

/** `contacts` are the addresses at which the node looks for its cluster. Default: the initial members. */
export type JoinConfig = ServerConfig & { readonly contacts?: readonly HostPort[] };

/** Allocates a node id from an existing cluster. Waits until the cluster has a leader. */
export async function allocateNodeId(
  config: JoinConfig,
  security: Security,
  logger: Logger,
  signal: AbortSignal,
): Promise<number> {
  const { host, port } = config.advertise;
  return untilDone(config, security, logger, signal, async (raft) => {
    const { configuration } = await new RaftAdmin(raft, CONFIG_GROUP_ID).status({
      timeoutMs: TRY_MS,
    });
    const { members = [], removed = [] } = configuration ?? {};
    const records = new NodeRecords(raft);
    const given = await records.all();
    const isHere = (address: { readonly host: string; readonly port: number }): boolean =>
      address.host === host && address.port === port;
    const known = members.map(({ nodeId }) => nodeId);
    const nodeId = Math.max(0, ...known, ...removed, ...given.keys()) + 1;
    const replaces = [
      ...members.filter(isHere).map((member) => member.nodeId),
      ...[...given]
        .filter(([, record]) => isHere(record))
        .flatMap(([id, each]) => [id, ...each.replaces]),
    ];
    // A record has a node's first address, and the node may have moved since.
    const elsewhere = members.filter((member) => !isHere(member)).map((member) => member.nodeId);
    const gone = replaces.filter((id) => !elsewhere.includes(id));
    const record = { host, port, replaces: [...new Set(gone)], next: "vote" as const };
    return (await records.give(nodeId, record)) ? nodeId : null;
  });
}

/**
 * Adds a node with an allocated id to the cluster, and replaces the nodes that had its address
 * before. Resumes an interrupted join. Never rejects.
 */
export async function joinCluster(
  config: JoinConfig,
  security: Security,
  logger: Logger,
  signal: AbortSignal,
): Promise<void> {
  const { nodeId, advertise } = config;
  const { host, port } = advertise;
  try {
    await untilDone(config, security, logger, signal, async (raft) => {
      const records = new NodeRecords(raft);
      const record = (await records.all()).get(nodeId);
      if (record !== undefined) {
        const admin = new ClusterAdmin(raft, { timeoutMs: TRY_MS });
        const node = { nodeId, host, port };
        if (record.next === "vote") {
          // An interrupted attempt can leave an observer, which `takePlaces` does not treat as new.
          await admin.freeAddress(node);
          await admin.addSelf(node);
          await records.update(nodeId, { ...record, next: "replicas" });
        }
        await admin.takePlaces(node, record.replaces);
        if (record.next !== undefined) {
          await admin.widen();
          await records.update(nodeId, { ...record, next: undefined });
        }
      }
      return nodeId;
    });
  } catch (error) {
    if (!signal.aborted) {
      logger.error({ error }, "this node cannot join the cluster");
    }
  }
}

/** Retries until `work` has a result. Rejects if aborted, or if the cluster permanently rejects the node. */
export async function untilDone<T>(
  config: JoinConfig,
  security: Security,
  logger: Logger,
  signal: AbortSignal,
  work: (raft: RaftClient) => Promise<T | null>,
  retrying: string = "this node cannot join the cluster yet; retrying",
): Promise<T> {
  for (let lastCode = ""; ; await sleep(PAUSE_MS, null, { signal })) {
    signal.throwIfAborted();
    // Each attempt has new connections, because the seed may have led to a node that is not a member either.
    const raft = new RaftClient({
      endpoints: config.contacts ?? config.members,
      timeoutMs: TRY_MS,
      // Another cluster may have the address of a former peer.
      rpc: { ...security.clientOptions, identity: { clusterId: config.clusterId } },
    });
    const onAbort = (): void => void raft.close();
    signal.addEventListener("abort", onAbort);
    try {
      const done = await work(raft);
      if (done !== null) {
        return done;
      }
    } catch (error) {
      signal.throwIfAborted();
      const code = errorCode(error);
      if (code === "DT_RAFT_MEMBERS_INVALID") {
        throw error;
      }
      if (code !== lastCode) {
        lastCode = code;
        logger.warn({ error }, retrying);
      }
    } finally {
      signal.removeEventListener("abort", onAbort);
      await raft.close();
    }
  }
}
