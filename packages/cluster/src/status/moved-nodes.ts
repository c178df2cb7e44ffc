import type { StatusReply } from "@dt/raft";
import { formatAddress } from "../address.ts";
import { CONFIG_GROUP_ID } from "../metadata/names.ts";

/** Describes a node that has no leader and advertises another address than its membership has. Null for any other node. */
export function describeMove({ nodeId, address, groups }: StatusReply): string | null {
  const group = groups.find(({ groupId }) => groupId === CONFIG_GROUP_ID);
  const member = group?.configuration?.members.find((each) => each.nodeId === nodeId);
  if (group?.leaderId !== 0 || member === undefined || address === undefined) {
    return null;
  }
  const stored = formatAddress(member);
  return stored === address
    ? null
    : `node ${nodeId} runs at ${address}, but its stored address is ${stored}`;
}

/** Returns null if no node has moved. */
export function adviceOnMoves(moves: readonly string[]): string | null {
  return moves.length === 0
    ? null
    : `${[...new Set(moves)].join("; ")}. Return the nodes to their stored addresses, or follow "Change all addresses" in the recovery manual`;
}
