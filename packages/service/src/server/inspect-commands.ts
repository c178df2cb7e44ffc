import type { ReplicaContext } from "@dt/cluster";
import { BACKUP_COMMANDS } from "@dt/cluster/internal";
import { asServiceError, type RaftError } from "@dt/raft";
import { type CommandTable, type IncomingRequest, ServiceError, Status } from "@dt/rpc";
import { Rejection, SQL } from "../errors.ts";
import { InspectCommand } from "../inspection/protocol.ts";
import { runQuery } from "../inspection/run-query.ts";
import { encodeJson } from "../replica/entries.ts";
import type { ShardContext } from "../shard/shard-context.ts";
import type { Shard } from "../shard/shard.ts";
import type { Timers } from "../shard/timers.ts";
import { SqliteBackend } from "../sqlite/sqlite-backend.ts";
import { callerOf } from "./caller.ts";

/** Adds the commands of `dt service status` and `dt service sql`. */
export function addInspectCommands(
  table: CommandTable,
  context: ShardContext,
  shard: Shard,
  timers: Timers,
  { guard }: ReplicaContext,
): void {
  const { service, backend } = context.replica;
  const { name } = service;
  /** A query shows as much as a backup does, so it needs that permission too. */
  const checkAdmin = async (request: IncomingRequest): Promise<void> => {
    const { connection, groupId } = request;
    const isExempt = guard?.hasAll(connection.peer.identity) ?? true;
    if (!(await connection.allowsLater(BACKUP_COMMANDS.save, groupId)) || !isExempt) {
      const message = `${callerOf(request)} is not permitted to inspect ${name}, which requires a cluster administrator`;
      throw new ServiceError(Status.denied, "DT_RPC_DENIED", message);
    }
  };
  table.on(
    InspectCommand.status,
    async (request) => {
      await checkAdmin(request);
      request.replyBytes(encodeJson({ ...shard.report(), timerProblems: timers.problems }));
    },
    `${name}/dt.status`,
  );
  table.on(
    InspectCommand.sql,
    async (request, body, start, end) => {
      const sql = body.toString("utf8", start, end);
      await checkAdmin(request);
      if (!(backend instanceof SqliteBackend)) {
        throw new Rejection(SQL, `${name} keeps its state in memory`);
      }
      await context.confirm().catch((error: RaftError) => Promise.reject(asServiceError(error)));
      context.logger.info(
        { groupId: request.groupId, caller: callerOf(request), sql },
        "running a query",
      );
      request.replyBytes(await runQuery(backend.path, sql));
    },
    `${name}/dt.sql`,
  );
}
