import { readFileSync } from "node:fs";
import { join } from "node:path";
import { Readable } from "node:stream";
import { gunzipSync } from "node:zlib";
import { scratchDirectory } from "@dt/test-kit/scratch";
import { expect, test } from "vitest";
import {
  type Database,
  defineService,
  importDatabase,
  type ReplicatedService,
} from "../src/index.ts";
import { CHECKED, EFFECTS } from "../src/replica/capabilities.ts";
import { loadSqlite } from "../src/sqlite/connection.ts";
import { openReplica } from "./replica.kit.ts";
import { seatsInDatabase, seatsInMemory } from "./seats.kit.ts";

/** The `bizType` of the write `book` of the service `seats`. */
const BOOK = 64908;

/** Each file is a snapshot in the first format, taken after the upgrade entry and one booking of seat 7. */
async function restore(service: ReplicatedService, state: string) {
  const { replica, machine, apply } = await openReplica(service);
  const file = new URL(`../../test/golden/${state.toLowerCase()}-1.snapshot.gz`, import.meta.url);
  await machine.restoreSnapshot(Readable.from([gunzipSync(readFileSync(file))]), 3);
  return {
    replica,
    apply: (bizType: number, text: string | Buffer) => apply(bizType, Buffer.from(text)),
    code: (seat: number) =>
      replica.backend.read(
        (db) => (db as Database).get`SELECT code FROM seats WHERE seat = ${seat}`?.["code"],
      ),
  };
}

for (const [state, seats] of Object.entries({ memory: seatsInMemory, SQLite: seatsInDatabase })) {
  test(`a stored snapshot and stored inputs open with state in ${state}`, async () => {
    const { replica, apply } = await restore(seats(), state);
    expect(replica.progress.pending()).toEqual([CHECKED, EFFECTS]);
    expect(apply(BOOK, '["anonymous:",{"seat":7,"user":"bob"}]')).toMatch(/^TAKEN/u);
    expect(apply(BOOK, '["anonymous:",{"seat":8,"user":"bob"}]')).toBe(2);
    apply(0, '["checked inputs"]');
    expect(apply(BOOK, '{"c":"anonymous:","v":1,"f":0,"s":"a","i":{"seat":9,"user":"bob"}}')).toBe(
      3,
    );
    apply(2, `[[0,0],[6,${state === "memory" ? 2226203566 : 1628747662}]]`);
    expect(replica.inputs.confirmedIndex).toBe(6);
  });
}

test("stored inputs keep their random values", async () => {
  const { apply, code } = await restore(seatsInDatabase(), "sqlite");
  apply(BOOK, '["anonymous:",{"seat":8,"user":"bob"}]');
  apply(BOOK, '{"c":"anonymous:","v":1,"f":0,"s":"a","i":{"seat":9,"user":"bob"}}');
  expect([code(8), code(9)]).toEqual([-565, -785]);
});

test("stored effects apply, and inputs after the switch are declined", async () => {
  const { replica, apply, code } = await restore(seatsInDatabase(), "sqlite");
  apply(0, '["checked inputs","effects in the log"]');
  expect(apply(BOOK, '["anonymous:",{"seat":8,"user":"bob"}]')).toBe("declined");
  const insert = '["INSERT INTO seats (seat, user) VALUES (?, ?)"]';
  expect(apply(3, `["","a",1e12,"2",${insert},[[0,0,1,["i","9"],"bob"]]]`)).toBe(2);
  expect(code(9)).toBe(685);
  apply(4, '#b 0\n["a","b",1e12,"",["DROP TABLE seats"],[[0,0,-2]],');
  apply(4, '#b 1\n{"enables":["migration 2"],"foreignKeys":false}]');
  apply(1, "#b 2\n");
  expect(replica.progress.enabled).toContain("migration 2");
  expect(() => code(9)).toThrow("no such table");
});

test("stored changes of state in memory apply", async () => {
  const { replica, machine, apply } = await openReplica(seatsInMemory());
  // Seat 7, with the first part of an entry.
  const snapshot =
    "/w9BAyJ4WzEsMCw1LFsic3RhdGUgaW4gbWVtb3J5Iiwib25lIHNoYXJkIiwiY2hlY2tlZCBpbnB1dHMiLCJlZmZlY3RzIGluIHRoZSBsb2ciXSx7ImhlYWQiOiJhIiwibWFyayI6WzAsMF0sInVwZ3JhZGVJbmRleCI6MH1dO0kOIgNhbm46AkECIgFiQQFcCg1bImEiLCJiIiwiMiIsJAABJAACJAAD";
  await machine.restoreSnapshot(Readable.from([Buffer.from(snapshot, "base64")]), 7);
  apply(4, Buffer.from('#b 1\n[],[[0,0,8,"bob"]]]'));
  expect(apply(3, Buffer.from("#b 2\n"))).toBe(2);
  expect([...(replica.backend.state as Map<number, string>).values()]).toEqual(["ann", "bob"]);
  const empty = Buffer.from("ff0f3b3a00", "hex");
  apply(1, Buffer.concat([Buffer.from('=["b","c",[["migration 1"],[]]]\n'), empty]));
  expect([replica.backend.state, replica.progress.enabled.has("migration 1")]).toEqual([
    new Map(),
    true,
  ]);
});

test("stored effects of level 5 apply, and segments need all their parts", async () => {
  const { apply, code } = await restore(seatsInDatabase(), "sqlite");
  apply(0, '["checked inputs","effects in the log"]');
  apply(
    3,
    '["","a",1e12,"",["INSERT INTO seats (seat, user) VALUES (9, ?)"],[[0,0,1,"bob"]],null,5,0]',
  );
  const segment = Buffer.from(
    "LwAAAAsVgFtbIlVQREFURSBzZWF0cyBTRVQgY29kZSA9ID8iXSxbWzAsMCwyLDVdXV0D",
    "base64",
  );
  const last = '["a","b",1e12,"",[],[],{"enables":["migration 2"],"foreignKeys":true},5,2]';
  apply(4, Buffer.concat([Buffer.from("#b 0\n"), segment.subarray(0, 2)]));
  expect([apply(1, last), code(9)]).toEqual(["declined", 685]);
  apply(4, Buffer.concat([Buffer.from("#b 1\n"), segment.subarray(2)]));
  expect([apply(1, last), code(9)]).toEqual([undefined, 5]);
});

/** Written by 0.5.0: an import of `source` and two scripts, which level 6 would run differently. The snapshot follows the import. */
type Migrated = { source: string; scripts: string[]; queries: string[] } & Record<
  "database" | "state",
  { entries: [number, string][]; snapshot: string; checksum: number; rows: unknown }
>;

test.each(["database", "state"] as const)(
  "the migrations of 0.5.0 replay as they ran with %s",
  async (kind) => {
    const stored = readFileSync(
      new URL("../../test/golden/migrations-0.5.0.json.gz", import.meta.url),
    );
    const golden = JSON.parse(String(gunzipSync(stored))) as Migrated;
    const { entries, snapshot, checksum, rows } = golden[kind];
    const file = join(scratchDirectory(), "old.db");
    using source = new (loadSqlite().DatabaseSync)(file);
    source.exec(golden.source);
    const service = defineService({
      name: "test",
      database: "sqlite",
      migrations: [importDatabase(file), ...golden.scripts],
      methods: () => ({}),
    });
    for (const start of [0, 2]) {
      const { replica, machine, apply } = await openReplica(service, undefined, 5);
      if (start > 0) {
        await machine.restoreSnapshot(Readable.from([Buffer.from(snapshot, "base64")]), start);
      }
      entries.slice(start).forEach(([bizType, text]) => apply(bizType, Buffer.from(text)));
      const found = replica.backend.read((db) =>
        golden.queries.map((sql) => (db as Database).all(sql)),
      );
      expect([found, replica.progress.checksum]).toEqual([rows, checksum]);
    }
  },
);
