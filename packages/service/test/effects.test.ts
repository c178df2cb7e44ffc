import { partHead, partsOf } from "@dt/raft/internal";
import { randomUUID } from "node:crypto";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import type { Database } from "../src/index.ts";
import { EntryKind } from "../src/replica/entries.ts";
import { loadSqlite } from "../src/sqlite/connection.ts";
import { openReplica, openSqlite } from "./replica.kit.ts";

const SCHEMA = "CREATE TABLE t (id INTEGER PRIMARY KEY, value UNIQUE)";
const open = (directory?: string) => openSqlite("effects", [SCHEMA], directory);
const add = (value: string) => (db: Database) =>
  db.run`INSERT INTO t (value) VALUES (${value})`.lastInsertRowid;
const values = (db: Database) =>
  db.all`SELECT quote(value) AS text FROM t ORDER BY id`.map(({ text }) => text);

describe("effects", () => {
  test.each<[string, (db: Database) => unknown]>([
    [
      "the clock and random ids",
      (db) => db.run`INSERT INTO t (value) VALUES (${randomUUID()}), (${performance.now()})`,
    ],
    [
      "random values after a query that drew some",
      (db) =>
        [
          db.get`SELECT random() % 9, randomblob(3) AS b`,
          db.run`INSERT INTO t (value) VALUES (random())`,
        ][1],
    ],
    [
      "every type of value",
      (db) =>
        [
          2n ** 62n,
          -Infinity,
          0.1 + 0.2,
          true,
          undefined,
          "\uD800\0ü",
          Uint8Array.of(0, 255),
        ].forEach((value) => db.run`INSERT INTO t (value) VALUES (${value})`),
    ],
    [
      "RETURNING",
      (db) => [
        db.get`INSERT INTO t (value) VALUES (1), (2) RETURNING id`,
        db.all`UPDATE t SET value = -value RETURNING value`,
      ],
    ],
    [
      "a change after WITH and a comment",
      (db) => db.get`/* SELECT */ WITH n AS (SELECT 5 AS v) INSERT INTO t (value) SELECT v FROM n`,
    ],
    [
      "the last rowid and the count of changes",
      (db) => [
        add("a")(db),
        db.run`INSERT INTO t (value) VALUES (last_insert_rowid() || changes())`,
      ],
    ],
    [
      "a caught failure that keeps rows",
      (db) =>
        expect(() => db.run`INSERT OR FAIL INTO t (value) VALUES (1), (2), (1)`).toThrow("UNIQUE"),
    ],
    [
      "a caught failure to convert a result",
      (db) =>
        expect(() => db.get`INSERT INTO t (value) VALUES (1 << 60) RETURNING value`).toThrow(
          "too large",
        ),
    ],
  ])("reproduce %s on a follower", async (_, run) => {
    const [leader, follower] = [await open(), await open()];
    let seen: unknown;
    const [entry] = leader.prepare((db) => void (seen = [run(db), values(db)][1]));
    expect(leader.read(values)).toEqual([]);
    expect(follower.apply(EntryKind.effects, entry!.payload)).toBeUndefined();
    expect(seen).not.toEqual([]);
    expect(follower.read(values)).toEqual(seen);
  });

  test("apply only after the entry that their write has seen", async () => {
    const { prepare, apply, read } = await open();
    const [first, duplicate, third] = prepare(add("a"), add("a"), add("c")).map(
      ({ payload }) => payload,
    );
    const results = [duplicate, first, first, third, duplicate, third].map((payload) =>
      apply(EntryKind.effects, payload!),
    );
    expect(results).toEqual([
      "declined",
      1,
      "declined",
      "declined",
      expect.stringContaining("UNIQUE"),
      2,
    ]);
    expect(read(values)).toEqual(["'a'", "'c'"]);
  });

  test("in parts survive a restart, and are declined if a part is missing", async () => {
    const first = await open();
    const { seed, payload } = first.prepare(add("x".repeat(1000)))[0]!;
    const parts = [...partsOf(seed, payload, 300)];
    const last = partHead(seed, parts.length);
    parts.slice(0, -1).forEach((part) => first.apply(EntryKind.part, part));
    expect(first.apply(EntryKind.effects, last)).toBe("declined");
    parts.forEach((part) => first.apply(EntryKind.part, part));
    const { head } = first.replica.progress;
    first.replica.close();
    const second = await openReplica(first.replica.service, first.directory);
    expect(second.replica.progress.head).toBe(head);
    expect(second.apply(EntryKind.effects, last)).toBe(1);
  });

  test("above 64 MiB fail the write, even if it catches the error", async () => {
    const { write, read } = await open();
    const big = "x".repeat(8 << 20);
    const result = write((db) => {
      for (let at = 0; at < 100; at++) {
        try {
          void db.run`INSERT INTO t (value) VALUES (length(${big}) + ${at})`;
        } catch {
          // The write ignores it.
        }
      }
    });
    expect(result).toContain("DT_SERVICE_TOO_LARGE");
    expect(read(values)).toEqual([]);
  });

  test("that change other rows than on the leader stop the replica, and name a way out", async () => {
    const { write, prepare, apply, directory } = await open();
    write(add("a"));
    const [entry] = prepare((db) => db.run`DELETE FROM t`);
    const other = new (loadSqlite().DatabaseSync)(join(directory, "state.db"));
    other.exec("INSERT INTO t (value) VALUES ('edited')");
    other.close();
    expect(() => apply(EntryKind.effects, entry!.payload)).toThrow(
      /DT_SERVICE_DIVERGED: .* changed 2 rows here, but changed 1 rows there.* delete .*ignoreDivergence/u,
    );
  });
});
