import assert from "node:assert/strict";
import type { PeerInfo } from "@dt/rpc";
import { test } from "vitest";
import { historyCapabilities, rejectHistory } from "./history-check.ts";
import type { StoreRegistry } from "./store-registry.ts";

const FIRST = "a".repeat(32);
const SECOND = "b".repeat(32);

function registry(ownHistory: string | null, isNew = false): StoreRegistry {
  const stores = {
    ownStore: "0".repeat(32),
    ownHistory,
    knownStore: () => null,
    remember: () => {},
    takeHistory(history: string): boolean {
      stores.ownHistory = isNew ? history : stores.ownHistory;
      return isNew;
    },
  };
  return stores;
}

function member(stores: StoreRegistry | undefined): PeerInfo {
  return {
    nodeId: 2,
    capabilities: ["groups", "level:1", ...historyCapabilities(stores)],
    processId: "1".repeat(32),
    clusterId: "c",
    role: "member",
    limits: { maxFrameBytes: 1, maxInFlightRequests: 1, maxInFlightBytes: 1 },
    protocolMinor: 0,
    address: "host:1",
    identity: { kind: "anonymous", name: "" },
  };
}

function codeOf(
  own: StoreRegistry | undefined,
  peer: StoreRegistry | undefined,
): string | undefined {
  return rejectHistory({ nodeId: 1, stores: own }, member(peer))?.code;
}

test("accepts members with the same history or none", () => {
  assert.equal(codeOf(registry(FIRST), registry(FIRST)), undefined);
  assert.equal(codeOf(registry(null), registry(null)), undefined);
  assert.equal(codeOf(registry(FIRST), undefined), undefined);
  assert.equal(codeOf(undefined, registry(FIRST)), undefined);
});

test("rejects a member with a different history or with data from before a restore", () => {
  assert.equal(codeOf(registry(FIRST), registry(SECOND)), "DT_RAFT_WRONG_HISTORY");
  assert.equal(codeOf(registry(null), registry(FIRST)), "DT_RAFT_WRONG_HISTORY");
});

test("a new member adopts the history of its first peer and is then accepted", () => {
  const own = registry(null, true);
  assert.equal(codeOf(own, registry(FIRST)), "DT_RAFT_NEW_HISTORY");
  assert.equal(codeOf(own, registry(FIRST)), undefined);
  assert.equal(codeOf(own, registry(SECOND)), "DT_RAFT_WRONG_HISTORY");
});

test("an initial member adopts no history, even if it is empty", () => {
  const stores = registry(null, true);
  const own = { nodeId: 1, isFounding: true, stores };
  assert.equal(rejectHistory(own, member(registry(FIRST)))?.code, "DT_RAFT_WRONG_HISTORY");
  assert.equal(stores.ownHistory, null);
});
