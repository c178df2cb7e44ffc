import { nodeFileSystem, readIdentity, type FileSystem } from "@dt/raft-log-file";
import type { Logger } from "pino";
import type { ServerConfig } from "../config/server-config.ts";
import { Security } from "../security/security.ts";
import { isBootstrapping } from "./discovery.ts";
import { allocateNodeId } from "./join-cluster.ts";

/**
 * Finds out which node this is, where the configuration leaves that open: the one whose data it has; without data, the founder
 * with its address in a new cluster, or a new node of one that is there. What it has lost nobody may expect of it, so it never
 * comes back under its old id.
 */
export async function resolveNodeIdentity(
  config: ServerConfig,
  logger: Logger,
  signal: AbortSignal,
  fileSystem: FileSystem = nodeFileSystem,
): Promise<ServerConfig> {
  const { members, advertise, dataDir } = config;
  const identity = await readIdentity(fileSystem, dataDir);
  if (identity !== null) {
    return asNode(config, identity.nodeId);
  }
  const security = new Security(config.security);
  const initialMember = members.find(
    ({ host, port }) => host === advertise.host && port === advertise.port,
  );
  const initialId = initialMember?.nodeId ?? 0;
  if (await isBootstrapping(config, initialId, security, logger, signal)) {
    logger.info({ nodeId: initialId }, "this node begins a new cluster with the others");
    return asNode(config, initialId);
  }
  const nodeId = await allocateNodeId(config, security, logger, signal);
  logger.info({ nodeId }, "the cluster has given this node an id");
  return asNode(config, nodeId);
}

/** One that is no founder waits until the others add it. */
function asNode(config: ServerConfig, nodeId: number): ServerConfig {
  const isInitialMember = config.members.some((member) => member.nodeId === nodeId);
  return { ...config, nodeId, members: isInitialMember ? config.members : [] };
}
