import { dirname } from "node:path";
import { CONFIG_GROUP_ID, ExitCode } from "@dt/cluster";
import { startStep } from "@dt/cluster/internal";
import { RaftAdmin, type RaftClient } from "@dt/raft";
import { nodeFileSystem, type FileSystem } from "@dt/raft-log-file";
import type { Logger } from "pino";
import type { ServerConfig } from "../config/server-config.ts";
import type { Security } from "../security/security.ts";
import { REMOVED } from "./former-peers.ts";
import { untilDone, type JoinConfig } from "./join-cluster.ts";

/**
 * Asks whether the cluster has committed the removal of this node, until a leader responds or `signal` is aborted. The node runs
 * meanwhile, because it may be needed for the quorum.
 */
export function wasRemoved(
  config: JoinConfig,
  security: Security,
  logger: Logger,
  signal: AbortSignal,
): Promise<boolean> {
  const ask = async (raft: RaftClient): Promise<boolean | null> => {
    const status = await new RaftAdmin(raft, CONFIG_GROUP_ID).status();
    if (status.configuration?.removed.includes(config.nodeId) !== true) {
      return false;
    }
    return status.configurationIndex > status.commitIndex ? null : true;
  };
  const retrying = "cannot check yet whether this node was removed; retrying";
  return untilDone(config, security, logger, signal, ask, retrying);
}

/** Renames the data directory of a removed node that has stopped. Deletes nothing. */
export async function setAside(
  { nodeId, dataDir }: ServerConfig,
  logger: Logger,
  fileSystem: FileSystem = nodeFileSystem,
): Promise<void> {
  const movedTo = `${dataDir}${REMOVED}${nodeId}`;
  await startStep(
    ExitCode.dataDirectory,
    `cannot rename the data directory to ${movedTo}`,
    async () => {
      await fileSystem.rename(dataDir, movedTo);
      await fileSystem.syncDirectory(dirname(dataDir));
    },
  );
  logger.warn({ movedTo }, "this node was removed; it rejoins without its old data");
}
