import assert from "node:assert/strict";
import type { PeerInfo } from "@dt/rpc";
import { test } from "vitest";
import { historyCapabilities, refuseHistory } from "./history-check.ts";
import type { StoreBook } from "./store-registry.ts";

const FIRST = "a".repeat(32);
const SECOND = "b".repeat(32);

function book(ownHistory: string | null, isNew = false): StoreBook {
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

function member(stores: StoreBook | undefined): PeerInfo {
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

function codeOf(own: StoreBook | undefined, peer: StoreBook | undefined): string | undefined {
  return refuseHistory({ nodeId: 1, stores: own }, member(peer))?.code;
}

test("members of one history, or of none, are welcome to each other", () => {
  assert.equal(codeOf(book(FIRST), book(FIRST)), undefined);
  assert.equal(codeOf(book(null), book(null)), undefined);
  assert.equal(codeOf(book(FIRST), undefined), undefined);
  assert.equal(codeOf(undefined, book(FIRST)), undefined);
});

test("members of two histories are refused, as one is with data from before the restore", () => {
  assert.equal(codeOf(book(FIRST), book(SECOND)), "DT_RAFT_WRONG_HISTORY");
  assert.equal(codeOf(book(null), book(FIRST)), "DT_RAFT_WRONG_HISTORY");
});

test("a new member takes over the history of the first that it meets, and is welcome from then on", () => {
  const own = book(null, true);
  assert.equal(codeOf(own, book(FIRST)), "DT_RAFT_NEW_HISTORY");
  assert.equal(codeOf(own, book(FIRST)), undefined);
  assert.equal(codeOf(own, book(SECOND)), "DT_RAFT_WRONG_HISTORY");
});

test("a member that starts its cluster takes over no history, however empty it is", () => {
  const stores = book(null, true);
  const own = { nodeId: 1, isFounding: true, stores };
  assert.equal(refuseHistory(own, member(book(FIRST)))?.code, "DT_RAFT_WRONG_HISTORY");
  assert.equal(stores.ownHistory, null);
});

test("a member of the first release, which knows no histories, is refused once there is one", () => {
  const first = { ...member(undefined), capabilities: ["groups", `store:${"2".repeat(32)}`] };
  const judge = (stores: StoreBook): string | undefined =>
    refuseHistory({ nodeId: 1, stores }, first)?.code;
  assert.equal(judge(book(FIRST)), "DT_RAFT_WRONG_HISTORY");
  assert.equal(judge(book(null)), undefined);
});
