import { describe, expect, it } from "vitest";
import { ServerError } from "../errors.ts";
import type { GroupEntry } from "../metadata/group-entry.ts";
import { nextMembers, nextWitness } from "../metadata/next-members.ts";
import { nextStep, type GroupRecord, type SeenEntry } from "./next-step.ts";

const NODE = 1;

function entryOf(more: Partial<GroupEntry> = {}): GroupEntry {
  return {
    kind: "tree",
    members: [1, 2, 3],
    options: {},
    state: "wanted",
    incarnation: 5,
    ...more,
  };
}

function record(more: Partial<GroupRecord> = {}): GroupRecord {
  return { entry: entryOf(), revision: 10, phase: "here", began: [], ...more };
}

function seen(more: Partial<GroupEntry> = {}, revision = 10): SeenEntry {
  return { entry: entryOf(more), revision };
}

function stepOf(local: GroupRecord | null, entry: SeenEntry | null) {
  const step = nextStep(2, NODE, local, entry);
  return { kind: step.kind, code: "problem" in step ? (step.problem?.code ?? "") : "" };
}

const broken: SeenEntry = {
  entry: new ServerError({ code: "DT_SERVER_GROUP_INVALID", groupId: 2, problems: ["x"] }),
  revision: 11,
};
const unknown = record({ entry: null, revision: 0 });

describe("a group's data", () => {
  it("is removed if the metadata marks this incarnation or a later one as removed", () => {
    const remove = { kind: "remove", code: "" };
    expect(stepOf(record(), seen({ state: "removed" }, 11))).toEqual(remove);
    expect(stepOf(record(), seen({ state: "removed", incarnation: 9 }, 11))).toEqual(remove);
    expect(stepOf(record(), seen({ incarnation: 9, previous: 5 }, 11))).toEqual(remove);
    expect(stepOf(record({ phase: "left" }), seen({ state: "removed" }, 11))).toEqual(remove);
    expect(stepOf(unknown, seen({ state: "removed" }))).toEqual(remove);
    // A removal in progress is completed, whatever the metadata contains after a restart.
    expect(stepOf(record({ phase: "removing" }), null)).toEqual(remove);
    expect(stepOf(record({ phase: "removing" }), seen())).toEqual(remove);
  });

  it("is kept in every other case, and the group keeps running", () => {
    const keepsRunning = { kind: "run", code: "DT_SERVER_GROUP_OTHER" };
    expect(stepOf(record(), null)).toEqual(keepsRunning);
    expect(stepOf(record(), seen({ state: "removed", incarnation: 4 }, 11))).toEqual(keepsRunning);
    expect(stepOf(record(), seen({ incarnation: 9, previous: 4 }, 11))).toEqual(keepsRunning);
    expect(stepOf(record(), seen({ incarnation: 9 }, 11))).toEqual(keepsRunning);
    expect(stepOf(record(), seen({ kind: "counter" }, 11))).toEqual(keepsRunning);
    expect(stepOf(record(), broken)).toEqual({ kind: "run", code: "DT_SERVER_GROUP_INVALID" });
    // A replica that has just started may see stale metadata.
    expect(stepOf(record(), seen({ state: "removed" }, 9))).toEqual({ kind: "run", code: "" });
  });

  it("is set aside if a recovery has started the group empty, whether or not the node is a member", () => {
    for (const members of [[NODE], [NODE + 1]]) {
      const restarted = seen({ incarnation: 9, firstTerm: 2 ** 24, members }, 11);
      for (const local of [record(), record({ phase: "left" })]) {
        expect(nextStep(2, NODE, local, restarted, () => true).kind).toBe("set-aside");
        // Not so a replica whose files must stay.
        expect(stepOf(local, restarted).code).toBe("DT_SERVER_GROUP_OTHER");
      }
    }
  });

  it("stays idle if its incarnation is unknown", () => {
    expect(stepOf(unknown, null)).toEqual({ kind: "rest", code: "DT_SERVER_GROUP_OTHER" });
    expect(stepOf(unknown, seen())).toEqual({ kind: "rest", code: "DT_SERVER_GROUP_OTHER" });
  });
});

describe("a node", () => {
  it("joins, runs and leaves groups according to their member lists", () => {
    const others = { members: [2, 3] };
    expect(stepOf(null, seen())).toEqual({ kind: "join", code: "" });
    expect(stepOf(null, seen(others))).toEqual({ kind: "none", code: "" });
    expect(stepOf(null, seen({ state: "removed" }))).toEqual({ kind: "none", code: "" });
    expect(stepOf(null, null)).toEqual({ kind: "none", code: "" });
    expect(stepOf(record(), seen())).toEqual({ kind: "run", code: "" });
    expect(stepOf(record(), seen(others, 11))).toEqual({ kind: "leave", code: "" });
    expect(stepOf(record({ phase: "left" }), seen(others, 11))).toEqual({ kind: "rest", code: "" });
    expect(stepOf(null, broken)).toEqual({ kind: "rest", code: "DT_SERVER_GROUP_INVALID" });
  });
});

describe("members", () => {
  it("are added one at a time, and the group never shrinks below its initial and final sizes", () => {
    const way: (readonly number[])[] = [];
    for (
      let at: readonly number[] | null = [1, 2, 3];
      at !== null;
      at = nextMembers(at, [4, 5, 3], 3)
    ) {
      way.push(at.toSorted((a, b) => a - b));
    }
    expect(way).toEqual([
      [1, 2, 3],
      [2, 3, 4],
      [3, 4, 5],
    ]);
    expect(nextMembers([1, 2, 3], [3, 1], 1)).toEqual([1, 3]);
    expect(nextMembers([1], [1, 2, 3], 1)).toEqual([1, 2]);
    expect(nextMembers([2, 1], [1, 2], 1)).toBeNull();
    // Node 1 may have the only copy, so it stays until another node has caught up.
    expect(nextMembers([1, 2], [3, 4], 1)).toEqual([1, 3]);
    expect(nextMembers([1, 3], [3, 4], 1)).toEqual([3, 4]);
  });

  it("leave together, except the leader", () => {
    expect(nextMembers([1, 2, 3], [3], 3)).toEqual([3]);
    expect(nextMembers([1, 2, 3, 4, 5], [4, 5], 1)).toEqual([1, 4, 5]);
    expect(nextMembers([1, 4, 5], [4, 5], 1)).toEqual([4, 5]);
  });

  it("never return to a retired witness", () => {
    expect(nextWitness({ witnesses: [99] }, 98)).toBe(98);
    expect(nextWitness({ witnesses: [98] }, 99)).toBe(98);
    expect(nextWitness({}, 99)).toBe(99);
    expect(nextWitness({ witnesses: [98] }, undefined)).toBeUndefined();
  });
});
