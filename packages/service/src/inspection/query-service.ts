import { encodeNothing } from "@dt/codec/internal";
import type { RaftClient } from "@dt/raft";
import { RpcError } from "@dt/rpc";
import { described, isUnknownMethod, writeText } from "../client/transports.ts";
import { describeCommand } from "../definition/description.ts";
import { decodeValue } from "../definition/values.ts";
import { MethodError, SHARD, UNSUPPORTED } from "../errors.ts";
import { checkFirstGroup } from "./first-group.ts";
import { InspectCommand, type QueryResult } from "./protocol.ts";

/** Runs a linearizable, read-only query on the leader of one shard. `groupId` is that of the first shard. */
export async function queryService(
  raft: RaftClient,
  {
    name,
    groupId,
    shard,
  }: { readonly name: string; readonly groupId: number; readonly shard?: number | undefined },
  sql: string,
): Promise<QueryResult> {
  const { shards, groupId: firstId } = await described(
    name,
    raft.call(describeCommand(name), groupId, encodeNothing, null, decodeValue, {
      idempotent: true,
    }),
  );
  checkFirstGroup(name, groupId, firstId);
  if (shard === undefined ? shards > 1 : shard >= shards) {
    throw new MethodError(SHARD, `choose one of the shards 0 to ${shards - 1} of ${name}`);
  }
  try {
    // An idempotent call would be sent again before a slow query has ended.
    return (await raft.call(
      InspectCommand.sql,
      groupId + (shard ?? 0),
      writeText,
      sql,
      decodeValue,
    )) as QueryResult;
  } catch (cause) {
    throw cause instanceof RpcError && isUnknownMethod(cause)
      ? new MethodError(UNSUPPORTED, "the node cannot run queries; upgrade dt on all nodes", {
          cause,
        })
      : cause;
  }
}
