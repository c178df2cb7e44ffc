import { readFile } from "node:fs/promises";
import { ServerError } from "@dt/cluster";
import { CodecError } from "@dt/codec";
import * as kv from "@dt/kv";
import * as mq from "@dt/mq";
import * as raft from "@dt/raft";
import { LogError, SnapshotError } from "@dt/raft-log-file";
import { isDtError, RpcError, ServiceError, Status, type DtError } from "@dt/rpc";
import { expect, test } from "vitest";

test.each<[DtError, boolean]>([
  [new CodecError({ code: "DT_CODEC_UTF8", offset: 0 }), false],
  [new RpcError({ code: "DT_RPC_CLOSED", wasSent: true }), true],
  [new RpcError({ code: "DT_RPC_CLOSED", wasSent: false }), false],
  [new raft.RaftError({ code: "DT_RAFT_NOT_LEADER", leader: null }), false],
  [new LogError({ code: "DT_LOG_OPTIONS", problems: [] }), false],
  [new SnapshotError({ code: "DT_SNAPSHOT_CLOSED", directory: "data" }), true],
  [new kv.KvError({ code: "DT_KV_BAD_REPLY" }), true],
  [new mq.MqError({ code: "DT_MQ_CLOSED" }), false],
  [new ServerError({ code: "DT_SERVER_GROUP_EXISTS", groupId: 2 }), false],
  [new ServerError({ code: "DT_SERVER_BACKUP_FILE", file: "a", reason: "b" }), true],
])("isDtError accepts %s", (error: unknown, mayHaveExecuted) => {
  expect(isDtError(error) && [error.mayHaveExecuted]).toEqual([mayHaveExecuted]);
});

test("isDtError rejects other errors and values", async () => {
  const others = [
    await readFile("").catch((error: unknown) => error),
    new ServiceError(Status.denied, "DT_KV_DENIED", "denied"),
    new Error("DT_KV_DENIED"),
    { code: "DT_KV_DENIED", mayHaveExecuted: false },
    "DT_KV_DENIED",
    null,
    undefined,
  ];
  expect(others.filter(isDtError)).toEqual([]);
});

test("every client package exports the same isDtError", () => {
  expect([raft.isDtError, kv.isDtError, mq.isDtError]).toEqual([isDtError, isDtError, isDtError]);
});
