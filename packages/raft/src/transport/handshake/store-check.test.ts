import assert from "node:assert/strict";
import type { PeerInfo } from "@dt/rpc";
import { test } from "vitest";
import { rejectStore, storeCapabilities } from "./store-check.ts";
import type { StoreRegistry } from "./store-registry.ts";

const OWN = "0".repeat(32);
const FIRST = "a".repeat(32);
const OTHER = "b".repeat(32);

function registry(known: Map<number, string>): StoreRegistry {
  return {
    ownStore: OWN,
    knownStore: (nodeId) => known.get(nodeId) ?? null,
    remember: (nodeId, store) => void known.set(nodeId, store),
  };
}

function member(nodeId: number, capabilities: readonly string[]): PeerInfo {
  return {
    nodeId,
    capabilities,
    processId: "1".repeat(32),
    clusterId: "c",
    role: "member",
    limits: { maxFrameBytes: 1, maxInFlightRequests: 1, maxInFlightBytes: 1 },
    protocolMinor: 0,
    address: "host:1",
    identity: { kind: "anonymous", name: "" },
  };
}

test("B2 B3 accepts a member only with the store that it first connected with", () => {
  const known = new Map<number, string>();
  const first = storeCapabilities({ ...registry(known), ownStore: FIRST });
  assert.equal(rejectStore(registry(known), member(2, ["groups", ...first])), null);
  assert.deepEqual([...known], [[2, FIRST]]);
  assert.equal(rejectStore(registry(known), member(2, first)), null);
  const rejection = rejectStore(registry(known), member(2, [`store:${OTHER}`]));
  assert.equal(rejection?.code, "DT_RAFT_WRONG_STORE");
  assert.match(rejection.message, /node 2 .*b{32} instead of a{32}/);
  assert.deepEqual([...known], [[2, FIRST]]);
});

test("rejects a known or unknown member with a copy of this node's directory", () => {
  for (const known of [new Map<number, string>(), new Map([[2, FIRST]])]) {
    const rejection = rejectStore(registry(known), member(2, [`store:${OWN}`]));
    assert.match(rejection?.message ?? "", /is a copy/);
  }
});

test("accepts a member without a valid store id, and any member without a registry", () => {
  for (const capabilities of [[], ["groups"], ["store:"], ["store:xyz"]]) {
    assert.equal(rejectStore(registry(new Map([[2, FIRST]])), member(2, capabilities)), null);
  }
  assert.equal(rejectStore(undefined, member(2, [`store:${OTHER}`])), null);
  assert.deepEqual(storeCapabilities(undefined), []);
});
