import type { ReplicaContext } from "@dt/cluster";
import { BACKUP_COMMANDS } from "@dt/cluster/internal";
import { is } from "@dt/codec/internal";
import { asServiceError, type RaftError } from "@dt/raft";
import { addService, type CommandTable, type IncomingRequest, ServiceError, Status } from "@dt/rpc";
import { RAW } from "@dt/rpc/internal";
import { decodeValue } from "../definition/values.ts";
import { checker, Rejection, SQL } from "../errors.ts";
import { DatabaseExport } from "../inspection/database-export.ts";
import { InspectCommand } from "../inspection/protocol.ts";
import { runQuery } from "../inspection/run-query.ts";
import { encodeJson, NO_RESULT } from "../replica/entries.ts";
import type { ShardContext } from "../shard/shard-context.ts";
import type { Shard } from "../shard/shard.ts";
import type { Timers } from "../shard/timers.ts";
import { SqliteBackend } from "../sqlite/sqlite-backend.ts";
import type { SlowCall } from "../watchdog/protocol.ts";
import { callerOf } from "./caller.ts";

const EXPORT = {
  name: "dt.export",
  requestType: RAW,
  requestStream: false,
  responseType: RAW,
  responseStream: true,
} as const;

/** Adds the commands of `dt service`, and the one with which members report a slow call. */
export function addInspectCommands(
  table: CommandTable,
  context: ShardContext,
  shard: Shard,
  timers: Timers,
  { guard, peerSecurity }: ReplicaContext,
): void {
  const { service, backend } = context.replica;
  const { name } = service;
  const { groupId } = context.group;
  /** A query shows as much as a backup does, so it needs that permission too. */
  const checkAdmin = async (request: Pick<IncomingRequest, "connection">): Promise<void> => {
    const { connection } = request;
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
      context.logger.info({ groupId, caller: callerOf(request), sql }, "running a query");
      request.replyBytes(await runQuery(backend.path, sql));
    },
    `${name}/dt.sql`,
  );
  const copies = backend instanceof SqliteBackend ? new DatabaseExport(backend.path) : null;
  addService(
    table,
    { name, fullName: name, methods: { export: EXPORT } },
    {
      async *export(_, call) {
        await checkAdmin(call);
        if (copies === null) {
          throw new Rejection(SQL, `${name} keeps its state in memory`);
        }
        await context.confirm().catch((error: RaftError) => Promise.reject(asServiceError(error)));
        if (context.replica.outvotedIndex > 0) {
          throw asServiceError(context.retry());
        }
        context.logger.info({ groupId, caller: callerOf(call) }, "exporting the database");
        yield* copies.chunks();
      },
    },
    { commands: { export: InspectCommand.export } },
  );
  table.on(
    InspectCommand.slowCall,
    async (request, body, start, end) => {
      const call = decodeValue(body, start, end) as SlowCall;
      const { connection } = request;
      // Without a list of members, `authorize` keeps users from the commands of nodes.
      const isMember =
        peerSecurity?.().isMember?.(connection.peer.identity) ??
        (await connection.allowsLater(BACKUP_COMMANDS.save, groupId));
      if (!isMember) {
        throw new ServiceError(
          Status.denied,
          "DT_RPC_DENIED",
          `${callerOf(request)} is not a member`,
        );
      }
      checker.check(call, { key: is.integer(-(2 ** 31)), ms: is.integer(0) });
      shard.slowCalls.note(call);
      request.replyBytes(NO_RESULT);
    },
    `${name}/dt.slowCall`,
  );
}
