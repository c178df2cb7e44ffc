import { nodeFileSystem, type FileSystem } from "@dt/raft-log-file";
import { readIdentity } from "@dt/raft-log-file/internal";
import type { Logger } from "pino";
import type { ServerConfig } from "../config/server-config.ts";
import { Security } from "../security/security.ts";
import { contactsOf, readFormerMembership } from "./former-peers.ts";
import { allocateNodeId } from "./join-cluster.ts";

/**
 * Resolves `node.id: auto`. A node with data keeps the id in its data. A node without data takes the id of the initial
 * member with its address, unless it knows that `clusterExists`. It then gets a new id, because its peers would rely on the data
 * of the old one. A former member never founds a cluster.
 */
export async function resolveNodeIdentity(
  config: ServerConfig,
  logger: Logger,
  signal: AbortSignal,
  clusterExists: boolean,
  fileSystem: FileSystem = nodeFileSystem,
): Promise<ServerConfig> {
  const { members, advertise, dataDir } = config;
  const identity = await readIdentity(fileSystem, dataDir);
  if (identity !== null) {
    return { ...asNode(config, identity.nodeId), seeds: members };
  }
  const security = new Security(config.security);
  // A node without data cannot have been removed.
  const fresh = { ...config, rejoins: false };
  const initialMember = members.find(
    ({ host, port }) => host === advertise.host && port === advertise.port,
  );
  const former = await readFormerMembership(config, logger, fileSystem);
  if (former !== null) {
    logger.info(
      { directory: former.directory },
      "this node was a member, so it waits for its cluster; to create a new cluster, move that directory away",
    );
  } else if (initialMember !== undefined && !clusterExists) {
    return asNode(fresh, initialMember.nodeId);
  }
  const contacts = contactsOf(config, former);
  const nodeId = await allocateNodeId({ ...config, contacts }, security, logger, signal);
  logger.info({ nodeId }, "the cluster assigned an id to this node");
  return asNode(fresh, nodeId);
}

/** A node that is not an initial member waits to be added. */
function asNode(config: ServerConfig, nodeId: number): ServerConfig {
  const isInitialMember = config.members.some((member) => member.nodeId === nodeId);
  return { ...config, nodeId, members: isInitialMember ? config.members : [] };
}
