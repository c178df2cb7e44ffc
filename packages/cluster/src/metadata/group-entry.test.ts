import { describe, expect, it } from "vitest";
import { ServerError } from "../errors.ts";
import { checkGroupEntry, decodeGroupEntry, encodeGroupEntry, groupIdOf } from "./group-entry.ts";

const ENTRY = { kind: "tree", members: [1, 2], state: "wanted", incarnation: 1 } as const;

function problemsOf(groupId: number, value: unknown): string {
  try {
    checkGroupEntry(groupId, value);
    return "";
  } catch (error) {
    return error instanceof ServerError ? error.message : "another error";
  }
}

describe("a group entry", () => {
  it("preserves fields that this version does not know", () => {
    const later = { ...ENTRY, options: {}, zone: { name: "east" } };
    const text = encodeGroupEntry(2, checkGroupEntry(2, later));
    expect(decodeGroupEntry(2, Buffer.from(text))).toEqual(later);
  });

  it("opens with a stored maxLevel below 6, which a new entry cannot have", () => {
    const old = { ...ENTRY, options: { heartbeatMs: 100, maxLevel: 4 } };
    expect(decodeGroupEntry(2, Buffer.from(JSON.stringify(old)))).toEqual({
      ...ENTRY,
      options: { heartbeatMs: 100, maxLevel: 6 },
    });
    expect(problemsOf(2, old)).toContain("remove the option");
  });

  it("is rejected with a list of all its problems", () => {
    expect(problemsOf(2, ENTRY)).toBe("");
    for (const id of [0, 1, 2 ** 32, 1.5, Number.NaN]) {
      expect(problemsOf(id, ENTRY)).toContain("the id must be within 2..4294967295");
    }
    const wrong = { ...ENTRY, kind: "A tree", members: [1, 1], incarnation: 0 };
    expect(problemsOf(2, wrong)).toMatch(
      /kind: .*; members: contains a node twice; incarnation: /u,
    );
    expect(problemsOf(2, { ...ENTRY, members: [] })).toContain("members");
    expect(problemsOf(2, { ...ENTRY, previous: 1 })).toContain(
      "previous: must be less than incarnation",
    );
    const options = { heartbeatMs: 10_000, nothing: 1 };
    expect(problemsOf(2, { ...ENTRY, options })).toContain("options.nothing: unknown option");
    expect(problemsOf(2, null)).toContain("entry: ");
    expect(decodeGroupEntry(2, Buffer.from("{"))).toBeInstanceOf(ServerError);
  });

  it("is stored under the id of a group other than the config group", () => {
    expect(["groups/2", "groups/4294967295"].map(groupIdOf)).toEqual([2, 4_294_967_295]);
    const none = ["groups/1", "groups/02", "groups/4294967296", "groups/a", "groups", "topics/2"];
    expect(none.map(groupIdOf)).toEqual(none.map(() => null));
  });
});
