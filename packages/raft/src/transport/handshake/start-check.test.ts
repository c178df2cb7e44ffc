import assert from "node:assert/strict";
import type { PeerInfo } from "@dt/rpc";
import { test } from "vitest";
import { rejectStart, startCapabilities } from "./start-check.ts";
import type { StoreRegistry, StoreStart } from "./store-registry.ts";

const [A, B, C, D] = ["a", "b", "c", "d"].map((digit) => digit.repeat(16)) as [
  string,
  string,
  string,
  string,
];

function start(number: number, ...ids: readonly string[]): StoreStart {
  return { number, ids };
}

/** Connects a member once per start and returns the rejection codes. */
function codes(...starts: readonly (StoreStart | null)[]): (string | undefined)[] {
  let known: StoreStart | null = null;
  const own: StoreRegistry = {
    ownStore: "0".repeat(32),
    knownStore: () => null,
    remember: () => {},
    knownStart: () => known,
    rememberStart: (_, { number, ids }) => void (known = { number, ids: ids.slice(0, 1) }),
  };
  return starts.map((ownStart) => rejectStart(own, member({ ...own, ownStart }))?.code);
}

function member(stores: StoreRegistry): PeerInfo {
  return {
    nodeId: 2,
    capabilities: ["groups", ...startCapabilities(stores)],
    processId: "1".repeat(32),
    clusterId: "c",
    role: "member",
    limits: { maxFrameBytes: 1, maxInFlightRequests: 1, maxInFlightBytes: 1 },
    protocolMinor: 0,
    address: "host:1",
    identity: { kind: "anonymous", name: "" },
  };
}

const WRONG = "DT_RAFT_WRONG_STORE";

test("accepts reconnects and every start that continues from the previous one", () => {
  const third = start(3, C, B, A);
  assert.deepEqual(codes(start(1, A), start(1, A), third, third), Array(4).fill(undefined));
});

test("rejects an old copy with any start count and still accepts the real member", () => {
  const [last, next] = [start(3, C, B, A), start(4, D, C, B, A)];
  const copies = [start(2, D, A), start(3, D, B, A), start(4, D, B, B, A), start(6, D, D, D, D, A)];
  assert.deepEqual(codes(last, ...copies, next), [
    undefined,
    WRONG,
    WRONG,
    WRONG,
    WRONG,
    undefined,
  ]);
});

test("accepts a start that is uncounted or too far ahead to verify", () => {
  assert.deepEqual(codes(start(3, C, B, A), null, start(90, D, D)), Array(3).fill(undefined));
});
