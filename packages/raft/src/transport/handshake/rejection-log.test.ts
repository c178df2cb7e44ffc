import assert from "node:assert/strict";
import { RpcError } from "@dt/rpc";
import { test } from "vitest";
import { SILENT_LOGGER } from "../../node/logger.ts";
import { RejectionLog } from "./rejection-log.ts";

const HOUR_MS = 3_600_000;

function rejected(fact: string): RpcError {
  return new RpcError({ code: "DT_RPC_REJECTED", reason: "DT_RAFT_WRONG_STORE", fact });
}

function unauthenticated(port: number): RpcError {
  const address = `10.0.0.1:${port}`;
  return new RpcError({ code: "DT_RPC_UNAUTHENTICATED", address, reason: "wrong password" });
}

test("logs each rejection reason once an hour, with a count and without a stack", () => {
  const lines: object[] = [];
  let nowMs = 0;
  const log = new RejectionLog(
    { ...SILENT_LOGGER, warn: (facts) => void lines.push(facts) },
    () => nowMs,
  );
  for (let i = 0; i < 10; i++) {
    nowMs = i;
    for (const err of [rejected("node 3"), rejected("node 4"), unauthenticated(40_000 + i)]) {
      log.warn({ err }, "a handshake failed");
    }
  }
  assert.equal(lines.length, 3);
  nowMs = HOUR_MS;
  const err = rejected("node 3");
  log.warn({ err }, "a handshake failed");
  assert.deepEqual(lines.at(-1), { code: err.code, reason: err.message, suppressed: 9 });
});

test("logs other errors every time", () => {
  const lines: object[] = [];
  const logger = { ...SILENT_LOGGER, warn: (facts: object) => void lines.push(facts) };
  const log = new RejectionLog(logger, () => 0);
  const facts = { err: new RpcError({ code: "DT_RPC_CONNECTION_LOST", wasSent: false }) };
  log.warn(facts, "a handshake failed");
  log.warn(facts, "a handshake failed");
  assert.deepEqual(lines, [facts, facts]);
});
