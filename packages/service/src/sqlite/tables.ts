import type { DatabaseSync } from "node:sqlite";
import { crc32 } from "node:zlib";

/** Text and blobs count as one value per this length. */
const VALUE_BYTES = 64;
/** The largest rowid that a statement may set. The rowids that SQLite assigns after it never reach the last one. */
const MAX_ROWID = 2n ** 63n - 2n ** 40n;

interface Table {
  readonly name: string;
  readonly hasRowid: number;
}

/** The user's ordinary tables. The storage of a virtual table depends on how the writes were batched, so it is left out. */
export function tablesOf(db: DatabaseSync): Table[] {
  const query = db.prepare(`
    SELECT list.name, NOT wr AS hasRowid FROM pragma_table_list AS list
    WHERE schema = 'main' AND list.type = 'table' AND list.name NOT GLOB '_dt_*' AND list.name NOT GLOB 'sqlite_*'
    ORDER BY list.name`);
  return query.all() as unknown as Table[];
}

/** A checksum of about `budget` values. In a large table, `seed` selects the first row. */
export function checksumTables(db: DatabaseSync, budget: number, seed: number): number {
  const tables = tablesOf(db);
  let checksum = 0;
  for (const { name, hasRowid } of tables) {
    const from = `FROM ${quote(name)} NOT INDEXED`;
    let left = budget / tables.length;
    const addRows = (sql: string): void => {
      const rows = db.prepare(sql);
      rows.setReadBigInts(true);
      for (const row of rows.iterate()) {
        for (const value of Object.values(row)) {
          const data = value instanceof Uint8Array ? value : `${String(value)};`;
          left -= 1 + data.length / VALUE_BYTES;
          checksum = crc32(data, checksum);
        }
        if (left <= 0) {
          break;
        }
      }
    };
    if (hasRowid === 0) {
      addRows(`SELECT * ${from}`);
      continue;
    }
    const [low, high] = ["min", "max"].map((end) => `(SELECT ${end}(_rowid_) FROM ${quote(name)})`);
    const start = `${low} + (1.0 * ${high} - ${low}) * ${crc32(String(seed)) / 2 ** 32}`;
    addRows(`SELECT * ${from} WHERE _rowid_ >= ${start} ORDER BY _rowid_`);
    addRows(`SELECT * ${from} WHERE _rowid_ < ${start} ORDER BY _rowid_`);
  }
  return checksum;
}

/**
 * Keeps inputs from using up the rowids. SQLite would then pick random ones, or report a full disk with AUTOINCREMENT. An insert
 * is checked before it runs, because it advances the AUTOINCREMENT counter even if a conflict skips it.
 */
export function addRowidGuards(db: DatabaseSync): void {
  dropRowidGuards(db);
  for (const [at, { name, hasRowid }] of tablesOf(db).entries()) {
    for (const event of hasRowid === 0 ? [] : ["INSERT", "UPDATE"]) {
      const isSet = event === "UPDATE" ? "AND new._rowid_ <> old._rowid_" : "";
      db.exec(`CREATE TEMP TRIGGER _dt_${event}_${at} BEFORE ${event} ON main.${quote(name)} WHEN new._rowid_ > ${MAX_ROWID} ${isSet}
        BEGIN SELECT RAISE(ABORT, 'the rowid is too large'); END`);
    }
  }
}

export function dropRowidGuards(db: DatabaseSync): void {
  for (const { name } of db
    .prepare("SELECT name FROM temp.sqlite_schema WHERE type = 'trigger'")
    .all()) {
    db.exec(`DROP TRIGGER temp.${String(name)}`);
  }
}

/** SQLite ignores only the case of ASCII letters. */
export function foldName(name: string): string {
  return name.replaceAll(/[A-Z]/gu, (letter) => letter.toLowerCase());
}

export function quote(name: string): string {
  return `"${name.replaceAll('"', '""')}"`;
}
