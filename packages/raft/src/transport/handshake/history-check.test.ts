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

test("members of one history, or of none, are welcome to each other", () => {
  assert.equal(codeOf(registry(FIRST), registry(FIRST)), undefined);
  assert.equal(codeOf(registry(null), registry(null)), undefined);
  assert.equal(codeOf(registry(FIRST), undefined), undefined);
  assert.equal(codeOf(undefined, registry(FIRST)), undefined);
});

test("members of two histories are refused, as one is with data from before the restore", () => {
  assert.equal(codeOf(registry(FIRST), registry(SECOND)), "DT_RAFT_WRONG_HISTORY");
  assert.equal(codeOf(registry(null), registry(FIRST)), "DT_RAFT_WRONG_HISTORY");
});

test("a new member takes over the history of the first that it meets, and is welcome from then on", () => {
  const own = registry(null, true);
  assert.equal(codeOf(own, registry(FIRST)), "DT_RAFT_NEW_HISTORY");
  assert.equal(codeOf(own, registry(FIRST)), undefined);
  assert.equal(codeOf(own, registry(SECOND)), "DT_RAFT_WRONG_HISTORY");
});

test("a member that starts its cluster takes over no history, however empty it is", () => {
  const stores = registry(null, true);
  const own = { nodeId: 1, isFounding: true, stores };
  assert.equal(rejectHistory(own, member(registry(FIRST)))?.code, "DT_RAFT_WRONG_HISTORY");
  assert.equal(stores.ownHistory, null);
});

test("a member of the first release, which knows no histories, is refused once there is one", () => {
  const first = { ...member(undefined), capabilities: ["groups", `store:${"2".repeat(32)}`] };
  const judge = (stores: StoreRegistry): string | undefined =>
    rejectHistory({ nodeId: 1, stores }, first)?.code;
  assert.equal(judge(registry(FIRST)), "DT_RAFT_WRONG_HISTORY");
  assert.equal(judge(registry(null)), undefined);
});
