import { describe, expect, it } from "vitest";
import {
  applyDraft,
  checkedKey,
  toEntry,
  withEntry,
  type DraftEdit,
  type DraftEntry,
} from "./draft.ts";
import { diffValues, type StoredValues } from "../values/stored-values.ts";

function valuesOf(values: Readonly<Record<string, string | null>>): StoredValues {
  return new Map(
    Object.entries(values).map(([key, value]) => [key, value === null ? null : Buffer.from(value)]),
  );
}

function draftOf(...edits: DraftEdit[]): DraftEntry[] {
  return edits
    .map((edit) => toEntry(edit, "ann", 1))
    .reduce<DraftEntry[]>((draft, entry) => withEntry(draft, entry), []);
}

const BASE = valuesOf({ "db/host": "a", "db/port": "1", dbx: "near", log: null });

describe("a draft", () => {
  it("changes keys and replaces conflicting ones", () => {
    const draft = draftOf(
      { op: "put", key: "/db", value: "url" },
      { op: "put", key: "log/level", value: "info" },
      { op: "delete", key: "dbx" },
      { op: "mkdir", key: "empty" },
    );
    expect(applyDraft(BASE, draft)).toEqual(
      valuesOf({ db: "url", "log/level": "info", empty: null }),
    );
  });

  it("applies edits in order and drops superseded ones", () => {
    const draft = draftOf(
      { op: "put", key: "db/host", value: "b" },
      { op: "delete", key: "db" },
      { op: "put", key: "db/name", value: "c" },
    );
    expect(draft.map(({ key }) => key)).toEqual(["db", "db/name"]);
    expect(applyDraft(BASE, draft)).toEqual(valuesOf({ "db/name": "c", dbx: "near", log: null }));
  });

  it("rejects keys that are invalid in a tree", () => {
    for (const key of ["", "/", "a//b", "a/", "\uD800", 7]) {
      expect(() => checkedKey(key)).toThrow(/^DT_KV_/u);
    }
  });
});

it("a diff lists added, removed and changed keys in tree order", () => {
  const after = valuesOf({ "db/host": "b", "db/port": "1", "db-2": "new", log: null });
  expect(diffValues(BASE, after)).toEqual([
    { key: "db/host", before: Buffer.from("a"), after: Buffer.from("b") },
    { key: "db-2", before: undefined, after: Buffer.from("new") },
    { key: "dbx", before: Buffer.from("near"), after: undefined },
  ]);
});
