import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { seededIntegers } from "@dt/test-kit";
import { scratchDirectory } from "@dt/test-kit/scratch";
import { expect, test } from "vitest";
import { importDatabase } from "../src/index.ts";
import { DatabaseExport } from "../src/inspection/database-export.ts";
import { loadSqlite } from "../src/sqlite/connection.ts";
import { openSqlite } from "./replica.kit.ts";

const FIRST_SEED = Number(process.env["DT_PROPERTY_SEED"] ?? 1);
const RUNS = 12 * Number(process.env["DT_PROPERTY_RUNS"] ?? 1);
const VALUES =
  "NULL 1 1.0 -0.0 0.1 1e300 9e999 9223372036854775807 '' '007' 'É' char(65279,97) x'' x'00ff'".split(
    " ",
  );
const WORDS = ["pear", "pears", "plum", "Pêche"];

/** Returns the script of a random database, queries, and writes that reach its triggers and counters. */
function generate(seed: number) {
  const below = seededIntegers(seed);
  const pick = (...choices: string[]): string => choices[below(choices.length)] as string;
  const script = [`PRAGMA page_size = ${pick("512", "4096", "16384")}`];
  const queries = [
    "SELECT type, name, sql FROM sqlite_schema WHERE name NOT GLOB '_dt_*' AND name <> 'sqlite_stat4' ORDER BY 1, 2",
  ];
  const writes: string[] = [];
  for (let at = below(3); at >= 0; at--) {
    const [search, view, box] = [`s${at}`, `v${at}`, `r${at}`];
    const module = pick("fts5", "fts5", "fts4");
    const content = pick("own", "none", "external");
    const table = pick(`t${at}`, `"t ${at}"`, `é${at}`);
    const key = pick("INTEGER PRIMARY KEY", "INTEGER PRIMARY KEY AUTOINCREMENT", "INT PRIMARY KEY");
    const hasRowid = content === "external" || key.endsWith("INCREMENT") || below(2) === 0;
    const rowid = hasRowid ? "rowid" : "id";
    const options = { own: "", none: ", content=''", external: `, content=${table}` }[content];
    const insert = (id: number): string =>
      `INSERT INTO ${view} VALUES (${id}, ${pick(...VALUES)}, '${pick(...WORDS)} ${pick(...WORDS)}')`;
    script.push(
      `CREATE TABLE ${table} (id ${key}, a ${pick("", "", "TEXT COLLATE NOCASE", "REAL", "NUMERIC")}, body,
        ${pick("b", "b AS (length(body))", "b AS (upper(body)) STORED", "_rowid_ DEFAULT 4")}) ${hasRowid ? "" : "WITHOUT ROWID"}`,
      `CREATE INDEX i${at} ON ${table} ${pick("(a)", "(body DESC, a)", "(lower(body))", "(a) WHERE a NOT NULL")}`,
      `CREATE VIRTUAL TABLE ${search} USING ${module} (body${options}${pick("", ", tokenize=porter", ", prefix=2")})`,
      `CREATE VIRTUAL TABLE w${at} USING ${module === "fts5" ? `fts5vocab (${search}, row)` : `fts4aux (${search})`}`,
      `CREATE VIRTUAL TABLE ${box} USING ${pick("rtree", "rtree_i32")} (id, low, high)`,
      `CREATE VIEW ${view} AS SELECT id, a, body FROM ${table}`,
      `CREATE TRIGGER ${pick(view, `g${at}`)} INSTEAD OF INSERT ON ${view} BEGIN
        INSERT INTO ${table} (id, a, body) VALUES (new.id, new.a, new.body); INSERT INTO ${box} VALUES (new.id, new.id % 7, 9.1); END`,
      `CREATE TRIGGER h${at} AFTER INSERT ON ${table} WHEN ${pick("1", "new.id % 3")} BEGIN
        INSERT INTO ${search} (rowid, body) VALUES (new.${rowid}, new.body); END`,
      module === "fts5"
        ? `INSERT INTO ${search} (${search}, rank) VALUES ('rank', 'bm25(${1 + below(5)})')`
        : "",
      ...Array.from({ length: below(60) }, (_, row) => insert((row * 37) % 101)),
      pick("", "ANALYZE"),
      `DELETE FROM ${table} WHERE id % 4 = 0 AND ${rowid} < (SELECT max(${rowid}) FROM ${table})`,
      pick("", `ALTER TABLE ${table} ADD later DEFAULT 1.0`),
      pick("", "VACUUM"),
    );
    writes.push(insert(200));
    queries.push(
      `SELECT ${rowid}, id, quote(a), hex(a), atan2(a, -1), body FROM ${table}`,
      `SELECT id FROM ${view} WHERE a > 0 AND body > 'p'`,
      `EXPLAIN QUERY PLAN SELECT 1 FROM ${view} AS x, ${view} AS y WHERE x.a = y.a AND y.body = 'p'`,
      `SELECT rowid, ${module === "fts5" ? "rank" : `hex(matchinfo(${search}))`} FROM ${search} WHERE ${search} MATCH '${pick("pear", "pe*")}'`,
      `SELECT * FROM w${at}`,
      `SELECT * FROM ${box} WHERE low < 5`,
      key.endsWith("INCREMENT") ? "SELECT * FROM sqlite_sequence" : "SELECT 1",
      script.includes("ANALYZE") ? "SELECT * FROM sqlite_stat1" : "SELECT 1",
    );
  }
  return { script: script.join(";"), queries, writes };
}

test.each(Array.from({ length: RUNS }, (_, at) => FIRST_SEED + at))(
  "a file, its import, and the import of an export give the same results with seed %i",
  async (seed) => {
    const { script, queries, writes } = generate(seed);
    const [file, exported] = [join(scratchDirectory(), "a.db"), join(scratchDirectory(), "b.db")];
    const { DatabaseSync } = loadSqlite();
    {
      using created = new DatabaseSync(file);
      created.exec(`PRAGMA synchronous = OFF; PRAGMA journal_mode = MEMORY; ${script}`);
    }
    const first = await openSqlite("effects", [importDatabase(file)], undefined, 6);
    await writeFile(exported, new DatabaseExport(join(first.directory, "state.db")).chunks());
    const second = await openSqlite("effects", [importDatabase(exported)], undefined, 6);
    // The checksums of a cluster with two versions of SQLite must change no result.
    Object.assign(second.replica.effects?.guard ?? {}, { isMixed: true });
    using plain = new DatabaseSync(file);
    for (const change of ["SELECT 1", ...writes]) {
      plain.exec(change);
      const expected = queries.map((sql) => plain.prepare(sql).all());
      for (const { errors, write, read } of [first, second]) {
        write((db) => db.run(change));
        const results = write((db) => queries.map((sql) => db.all(sql)));
        expect(errors).toEqual([]);
        expect(results).toEqual(expected);
        expect(read((db) => queries.map((sql) => db.all(sql)))).toEqual(expected);
      }
    }
  },
);
