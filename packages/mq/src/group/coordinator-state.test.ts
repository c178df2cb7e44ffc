import { expect, it } from "vitest";
import { oneEntry } from "../partition/one-entry.test.kit.ts";
import { CoordinatorState } from "./coordinator-state.ts";
import { GROUP_CHANGE, type GroupChange, type GroupOutcome } from "./group-entry.ts";

it("does not mix native and Kafka members in a group, because each kind assigns all partitions", () => {
  const state = new CoordinatorState();
  const apply = (change: GroupChange): string | undefined => {
    const results: GroupOutcome[] = [];
    state.applyBatch(oneEntry(GROUP_CHANGE, Buffer.from(JSON.stringify(change)), 0), results);
    return results[0]?.code;
  };
  const group = "billing";
  const of = { instanceId: "", clientId: "", sessionTimeoutMs: 1000 };
  const native = { ...of, memberId: "native", topics: ["orders"] };
  const join = { kind: "join", group, member: native, topics: [["orders", 4]] } as const;
  const kafka = { ...of, memberId: "kafka", clientHost: "", rebalanceTimeoutMs: 1, protocols: [] };
  const generation = { generation: 1, protocolType: "consumer", protocol: "range", leaderId: "" };
  const classicOf = (members: readonly (typeof kafka & { assignment: string })[]) =>
    ({ kind: "classic", group, classic: { ...generation, members } }) as const;
  const one = classicOf([{ ...kafka, assignment: "" }]);
  expect(apply(join)).toBe("");
  expect(apply(one)).toBe("DT_MQ_GROUP_PROTOCOL");
  expect(state.groups.get(group)?.classic).toBeNull();
  expect(apply({ kind: "leave", group, memberId: "native" })).toBe("");
  expect(apply(one)).toBe("");
  expect(apply(join)).toBe("DT_MQ_GROUP_PROTOCOL");
  expect(state.groups.get(group)?.members.size).toBe(0);
  expect(apply(classicOf([]))).toBe("");
  expect(apply(join)).toBe("");
});

it("expires an unused group by log timestamps, regardless of the leader's clock", () => {
  const state = new CoordinatorState();
  const apply = (change: GroupChange, logTimeMs: number): boolean => {
    state.applyBatch(oneEntry(GROUP_CHANGE, Buffer.from(JSON.stringify(change)), logTimeMs), []);
    return state.groups.has("billing");
  };
  const positions = [["orders/0", { offset: 5, metadata: "" }]] as const;
  const known = { kind: "commit", group: "billing", memberId: "", positions } as const;
  const forget = { kind: "forget", group: "billing", unusedMs: 500 } as const;
  expect(apply(known, 1000)).toBe(true);
  expect(apply({ ...forget, usedMs: 1000 }, 1499)).toBe(true);
  expect(apply(known, 1500)).toBe(true);
  // The group has been used since.
  expect(apply({ ...forget, usedMs: 1000 }, 9000)).toBe(true);
  expect(apply({ ...forget, usedMs: 1500 }, 2000)).toBe(false);
});

const SESSION = { memberId: "m", instanceId: "", clientId: "", sessionTimeoutMs: 1000 };
const KAFKA = { ...SESSION, clientHost: "", rebalanceTimeoutMs: 1, protocols: [], assignment: "" };
const GENERATION = { generation: 1, protocolType: "consumer", protocol: "range", leaderId: "m" };

it.each<GroupChange>([
  {
    kind: "join",
    group: "billing",
    member: { ...SESSION, topics: ["orders"] },
    topics: [["orders", 1]],
  },
  { kind: "classic", group: "billing", classic: { ...GENERATION, members: [KAFKA] } },
])("seekEntries sets the offset of a group that has a member from a $kind entry", (join) => {
  const state = new CoordinatorState();
  state.applyBatch(oneEntry(GROUP_CHANGE, Buffer.from(JSON.stringify(join)), 0), []);
  expect(state.groups.get("billing")?.hasMembers).toBe(true);
  const positions = [["orders/0", { offset: 2, metadata: "" }]] as const;
  for (const { bizType, payload } of state.seekEntries("billing", positions)) {
    state.applyBatch(oneEntry(bizType, payload, 0), []);
  }
  expect(state.groups.get("billing")).toMatchObject({
    hasMembers: false,
    positions: new Map(positions),
  });
});

it("keeps the offset of a recreated topic when it deletes those of deleted partitions", () => {
  const state = new CoordinatorState();
  const group = "billing";
  const positions = [
    ["deleted/0", { offset: 5, metadata: "", groupId: 7 }],
    ["recreated/0", { offset: 1, metadata: "", groupId: 9 }],
  ] as const;
  const changes: GroupChange[] = [
    { kind: "commit", group, memberId: "", positions },
    { kind: "deleteOffsets", group, partitions: ["deleted/0", "recreated/0"], groupIds: [7, 8] },
  ];
  for (const change of changes) {
    state.applyBatch(oneEntry(GROUP_CHANGE, Buffer.from(JSON.stringify(change)), 0), []);
  }
  expect(state.groups.get(group)?.toStored().positions).toEqual([positions[1]]);
});
