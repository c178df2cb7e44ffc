import { describe, expect, test } from "vitest";
import { encodeConfigPayload } from "../../entry/config-payload.ts";
import type { DamagedRange, LogState } from "../../log/raft-log.ts";
import type { SnapshotMeta } from "../../log/snapshot-store.ts";
import { type DamagedNode, isUndecided, withoutFormer } from "./damage-decision.ts";
import { FetchResult } from "./entry-fetch.ts";

const RANGE: DamagedRange = {
  firstIndex: 20,
  lastIndex: 25,
  prevTerm: 1,
  prevChain: 1,
  chain: 2,
  file: "",
  offset: 0,
  reason: "",
};
const WHOLE: LogState = {
  hardState: { term: 3, vote: 1, commitIndex: 0 },
  firstIndex: 1,
  lastIndex: 30,
  lastChain: 9,
  termRuns: [{ firstIndex: 1, term: 1 }],
  prevIndex: 0,
  prevTerm: 0,
  prevChain: 0,
  configs: [],
};
const CUT: LogState = { ...WHOLE, firstIndex: 11, prevIndex: 10, prevTerm: 1 };

const member = (nodeId: number) => ({ nodeId, host: "host", port: nodeId });

function payloadOf(voters: number[], observers: number[] = [], nextVoters: number[] = []): Buffer {
  const members = [...new Set([...voters, ...observers, ...nextVoters])].map(member);
  return encodeConfigPayload({
    members,
    voters,
    observers,
    nextVoters,
    nextObservers: [],
    prepareIndex: 0,
    leavesByItself: false,
    removed: [],
    isAbort: false,
  });
}

function snapshot(index: number, voters: number[]): SnapshotMeta {
  const id = String(index);
  const position = { id, index, term: 1, chain: 1, timestampMs: 0, byteLength: 0 };
  return voters.length === 0
    ? { ...position, membership: Buffer.alloc(0), membershipIndex: 0 }
    : { ...position, membership: payloadOf(voters), membershipIndex: 5 };
}

const withConfig = (state: LogState, index: number, payload: Buffer): LogState => ({
  ...state,
  configs: [{ index, term: 1, payload }],
});

/** The decision of node 1 when the nodes in `absent` report that they lack the entries. */
function decision(absent: number[], node: Partial<DamagedNode>): boolean {
  const results = new Map(absent.map((id) => [id, FetchResult.absent]));
  const start = [1, 2, 3].map(member);
  return isUndecided(RANGE, results, { nodeId: 1, start, state: WHOLE, snapshots: [], ...node });
}

describe("corrupt entries that no other member has", () => {
  test("are uncommitted if the initial members still vote", () => {
    expect(decision([2, 3], {})).toBe(true);
    expect(decision([2], {})).toBe(false);
    expect(decision([2, 3], { snapshots: [snapshot(15, [])], state: CUT })).toBe(true);
  });

  test("may be committed if a witness formed a majority with this node", () => {
    const start = [1, 2].map(member);
    expect(decision([2], { start })).toBe(true);
    expect(decision([2], { start, startWitness: 9 })).toBe(false);
  });

  test("may be committed if this node is the only voter, regardless of observers", () => {
    const state = withConfig(WHOLE, 12, payloadOf([1], [2]));
    expect(decision([2, 3], { state })).toBe(false);
    expect(decision([2, 3], { state: CUT, snapshots: [snapshot(15, [1])] })).toBe(false);
    expect(decision([2], { start: [member(1)] })).toBe(false);
  });

  test("are uncommitted if both halves of a joint configuration need other voters", () => {
    const state = withConfig(WHOLE, 12, payloadOf([1, 2], [], [1, 2, 3]));
    expect(decision([2, 3], { state })).toBe(true);
    expect(decision([2], { state })).toBe(false);
  });

  test("may be committed if this node is one half, because the first entry may end the joint configuration", () => {
    const grows = withConfig(WHOLE, 12, payloadOf([1], [], [1, 2, 3]));
    const shrinks = withConfig(WHOLE, 12, payloadOf([1, 2, 3], [], [1]));
    expect(decision([2, 3], { state: grows })).toBe(false);
    expect(decision([2, 3], { state: shrinks })).toBe(false);
  });

  test("may be committed by voters that only a snapshot names", () => {
    const node = { state: CUT, snapshots: [snapshot(15, [1, 4, 5])] };
    expect(decision([2, 3], node)).toBe(false);
    expect(decision([2, 3, 4, 5], node)).toBe(true);
  });

  test("may be committed by voters whose configuration was compacted and is in no snapshot", () => {
    expect(decision([2, 3], { state: CUT })).toBe(false);
    expect(decision([2, 3], { state: CUT, snapshots: [snapshot(8, [1, 2, 3])] })).toBe(false);
    expect(decision([2, 3], { start: [] })).toBe(false);
  });

  test("are committed if this node's hard state or snapshot covers them", () => {
    const hardState = { term: 3, vote: 1, commitIndex: 20 };
    expect(decision([2, 3], { state: { ...WHOLE, hardState } })).toBe(false);
    expect(decision([2, 3], { snapshots: [snapshot(20, [1, 2, 3])] })).toBe(false);
  });
});

test("are decided without unresponsive former members, but not without voters of the range", () => {
  const results = new Map([
    [2, FetchResult.unknown],
    [3, FetchResult.absent],
    [4, FetchResult.unknown],
  ]);
  const heard = (state: LogState): number[] => {
    const node = { nodeId: 1, start: [1, 2, 3].map(member), state, snapshots: [] };
    return [...withoutFormer(RANGE, results, node).keys()];
  };
  expect(heard(withConfig(WHOLE, 12, payloadOf([1, 3, 4])))).toEqual([3, 4]);
  expect(heard(withConfig(WHOLE, 12, payloadOf([1, 3])))).toEqual([3]);
  expect(heard(withConfig(WHOLE, 28, payloadOf([1, 3, 4])))).toEqual([2, 3, 4]);
  expect(heard(CUT)).toEqual([2, 3, 4]);
});
