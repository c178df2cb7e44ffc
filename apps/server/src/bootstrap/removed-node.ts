import { addAbortListener } from "node:events";
import { dirname } from "node:path";
import { CONFIG_GROUP_ID, ExitCode } from "@dt/cluster";
import { startStep } from "@dt/cluster/internal";
import { RaftAdmin, RaftClient } from "@dt/raft";
import { DataDirectory, type FileSystem } from "@dt/raft-log-file";
import type { Logger } from "pino";
import type { ServerConfig } from "../config/server-config.ts";
import type { Security } from "../security/security.ts";

/** The node may be needed for the quorum, so it cannot wait for a leader indefinitely. */
const ASK_MS = 10_000;

/**
 * Renames the data directory if the cluster has committed the removal of its node, and returns whether it did. Deletes nothing.
 * A node that reaches no leader keeps its data.
 */
export async function setAsideIfRemoved(
  config: ServerConfig,
  security: Security,
  logger: Logger,
  signal: AbortSignal,
  fileSystem: FileSystem,
): Promise<boolean> {
  const { clusterId, nodeId, dataDir, members } = config;
  const raft = new RaftClient({ endpoints: members, rpc: security.clientOptions });
  using _ = addAbortListener(signal, () => void raft.close());
  const status = await new RaftAdmin(raft, CONFIG_GROUP_ID)
    .status({ timeoutMs: ASK_MS })
    .catch((error: unknown) => {
      logger.info({ error }, "cannot check whether this node was removed; starting with its data");
      return null;
    });
  await raft.close();
  signal.throwIfAborted();
  if (
    status?.configuration?.removed.includes(nodeId) !== true ||
    status.configurationIndex > status.commitIndex
  ) {
    return false;
  }
  const movedTo = `${dataDir}.removed-${nodeId}`;
  await startStep(
    ExitCode.dataDirectory,
    `cannot rename the data directory to ${movedTo}`,
    async () => {
      // This fails if the directory is in use, or belongs to another cluster.
      await (await DataDirectory.open({ path: dataDir, clusterId, nodeId })).close();
      await fileSystem.rename(dataDir, movedTo);
      await fileSystem.syncDirectory(dirname(dataDir));
    },
  );
  logger.warn({ nodeId, movedTo }, "this node was removed; it rejoins without its old data");
  return true;
}
