import { RaftAdmin, type Member, type RaftClient } from "@dt/raft";
import { formatAddress } from "../address.ts";
import { errorCode } from "../error-code.ts";
import { ServerError } from "../errors.ts";
import { CONFIG_GROUP_ID } from "../metadata/names.ts";
import { connectToNode } from "../status/node-reports.ts";
import { invalidMembers } from "./admin-errors.ts";

/** A running node accepts a connection within this time. */
const RESPONSE_MS = 2000;

/**
 * Checks the addresses that a membership change would store. Rejects with DT_SERVER_WRONG_NODE if another node responds at
 * one, and with DT_RAFT_MEMBERS_INVALID if a member does not respond at its new address, which would cut it off.
 * A new node may still be starting. The change itself waits for it. The members in `voters` must respond also at their old address.
 * Those in `named` must still have their data.
 */
export async function checkAddresses(
  raft: RaftClient,
  members: readonly Member[],
  wanted: readonly Member[],
  timeoutMs: number,
  voters: readonly number[] = [],
  named: readonly number[] = voters,
): Promise<void> {
  const known = new Map(members.map((member) => [member.nodeId, formatAddress(member)]));
  const check = async (node: Member): Promise<void> => {
    const [before, address] = [known.get(node.nodeId), formatAddress(node)];
    if (before === address && !voters.includes(node.nodeId)) {
      return;
    }
    try {
      await connectToNode(raft, node, Math.min(timeoutMs, RESPONSE_MS));
    } catch (cause) {
      if (cause instanceof ServerError) {
        throw cause;
      }
      if (before !== undefined) {
        throw invalidMembers(
          `node ${node.nodeId}: is a member at ${before}, and does not respond at ${address} (${errorCode(cause)}); start it there first`,
          { cause },
        );
      }
    }
  };
  await Promise.all(wanted.map(check));
  const staying = wanted.filter(
    (node) => named.includes(node.nodeId) && known.get(node.nodeId) === formatAddress(node),
  );
  if (staying.length > 0) {
    await checkStores(raft, staying, timeoutMs);
  }
}

/** A wiped member responds to clients. A refusal does not say which side is wrong, so only those of the leader count. */
async function checkStores(
  raft: RaftClient,
  members: readonly Member[],
  timeoutMs: number,
): Promise<void> {
  const { leader } = await new RaftAdmin(raft, CONFIG_GROUP_ID).status({ timeoutMs });
  const refusals = leader ? (await raft.status(leader, timeoutMs)).refusals : [];
  const wiped = members.find((member) =>
    refusals.some(({ nodeId, code }) => nodeId === member.nodeId && code === "DT_RAFT_WRONG_STORE"),
  );
  if (wiped !== undefined) {
    throw invalidMembers(
      `node ${wiped.nodeId}: is a member, but has another data directory than before; start it with that directory, or run dt cluster remove ${wiped.nodeId}, and add it with a new id and an empty directory`,
    );
  }
}
