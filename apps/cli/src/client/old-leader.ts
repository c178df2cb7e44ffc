import { CONFIG_GROUP_ID, type HostPort } from "@dt/cluster";
import type { RaftClient, StatusReply } from "@dt/raft";
import type { CliContext } from "../cli-context.ts";
import { warn } from "../terminal.ts";
import { withCluster, type ConnectOptions } from "./connect.ts";

/** From this feature level on, every member runs 0.3.0 or later. */
const LEVEL = 3;
const STATUS_MS = 2000;

/** Warns that `effect` applies if the config group's leader is older than 0.3.0. */
export async function warnOfOldLeader(
  context: CliContext,
  options: ConnectOptions,
  effect: string,
): Promise<void> {
  const isOld = await withCluster(context, options, true, (client, { addresses }) =>
    hasOldLeader(client, addresses),
  );
  if (isOld) {
    warn(context.terminal.stderr, `dt: warning: the leader is older than 0.3.0, so ${effect}\n`);
  }
}

/** Returns false if the leader is unknown or unreachable. The command's own calls report that. */
export async function hasOldLeader(
  client: Pick<RaftClient, "status">,
  addresses: readonly HostPort[],
): Promise<boolean> {
  const statusOf = async (
    among: readonly HostPort[],
  ): Promise<StatusReply["groups"][number] | undefined> => {
    const reply = await Promise.any(among.map((each) => client.status(each, STATUS_MS))).catch(
      () => null,
    );
    return reply?.groups.find(({ groupId }) => groupId === CONFIG_GROUP_ID);
  };
  const first = await statusOf(addresses);
  if (first?.leader === undefined || first.level >= LEVEL) {
    return false;
  }
  const leader = first.nodeId === first.leaderId ? first : await statusOf([first.leader]);
  // A node reports this field since 0.3.0.
  return leader !== undefined && leader.divergedIndex === undefined;
}
