import { KvError } from "@dt/kv";
import { expect, it } from "vitest";
import { toEtcdError } from "./etcd-error.ts";

it.each([
  ["a lost connection", { code: "DT_RPC_CONNECTION_LOST" }, 14, "request timed out"],
  ["an unknown outcome", { code: "DT_RAFT_OUTCOME_UNKNOWN" }, 14, "request timed out"],
  ["no leader", { code: "DT_RAFT_NO_LEADER" }, 14, "no leader"],
  ["a login that the cluster rejects", { code: "DT_RPC_DENIED" }, 14, "why"],
  ["an unexpected error", {}, 14, "why"],
  [
    "a rejection by the leader",
    { code: "DT_RPC_REFUSED", fault: { remoteCode: "DT_RAFT_TRANSFER_TARGET" } },
    9,
    "bad leader transferee",
  ],
])("reports %s with etcd's error text", (_, facts, status, text) => {
  const error = toEtcdError(Object.assign(new Error("why"), facts));
  expect([error.status, error.message]).toEqual([status, `etcdserver: ${text}`]);
});

it("does not report a write that may have been applied as an invalid argument", () => {
  expect(toEtcdError(new KvError({ code: "DT_KV_BAD_REPLY" })).status).toBe(14);
});
