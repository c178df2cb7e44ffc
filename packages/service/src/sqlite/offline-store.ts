import { closeSync, existsSync, mkdtempSync, openSync, readSync, rmSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import type { OfflineStore } from "@dt/cluster/internal";
import { DIVERGED, MethodError, UNAVAILABLE } from "../errors.ts";
import { OUTVOTED_FILE } from "../replica/replica.ts";
import { loadSqlite } from "./connection.ts";
import { streamDatabase } from "./snapshots.ts";
import { DATABASE_FILE, recordsOf } from "./sqlite-backend.ts";

/** SQLITE_CORRUPT and SQLITE_NOTADB. */
const CORRUPT = new Set([11, 26]);

/** Tells a corrupt database from another kind's file of the same name. The first pages have the schema. */
function hasServiceSchema(path: string): boolean {
  const [descriptor, head] = [openSync(path, "r"), Buffer.alloc(65_536)];
  try {
    readSync(descriptor, head);
  } finally {
    closeSync(descriptor);
  }
  return head.includes("_dt_service") || head.includes("SQLite format 3");
}

/** Reads the database of any service without its code, and never writes it. Undefined if `directory` has no such database. */
export function offlineStore(directory: string): OfflineStore | undefined {
  const path = join(directory, DATABASE_FILE);
  if (statSync(path, { throwIfNoEntry: false })?.isFile() !== true) {
    return undefined;
  }
  // Otherwise even a reader creates a write-ahead log, which fails on a read-only volume.
  const source = existsSync(`${path}-wal`) ? path : `${pathToFileURL(path).href}?immutable=1`;
  const open = () => new (loadSqlite().DatabaseSync)(source, { readOnly: true, timeout: 5000 });
  let records: ReturnType<typeof recordsOf> = [];
  try {
    using db = open();
    if (db.prepare("PRAGMA table_info(_dt_service)").get() === undefined) {
      return undefined;
    }
    records = recordsOf(db);
  } catch (error) {
    // A corrupt database covers no entries, but the log may have them all. `verifyStore` throws the error.
    if (!CORRUPT.has((error as { errcode: number }).errcode & 0xff)) {
      throw new MethodError(UNAVAILABLE, `cannot read ${path}: ${String(error)}`, { cause: error });
    }
    if (!hasServiceSchema(path)) {
      return undefined;
    }
  }
  const verifyStore = (): void => {
    if (existsSync(join(directory, OUTVOTED_FILE))) {
      throw new MethodError(DIVERGED, `${path} differs from the majority of the replicas`);
    }
    using db = open();
    const found = String(db.prepare("PRAGMA quick_check(1)").get()?.["quick_check"]);
    if (found !== "ok") {
      throw new MethodError(UNAVAILABLE, `${path} is corrupt: ${found.replaceAll("\n", " ")}`);
    }
  };
  return {
    appliesAsync: true,
    applyBatch() {},
    store: { load: () => records, commit() {}, sync() {} },
    verifyStore,
    async *streamSnapshot() {
      verifyStore();
      const temporary = mkdtempSync(join(tmpdir(), "dt-database-"));
      try {
        yield* streamDatabase(source, join(temporary, DATABASE_FILE));
      } finally {
        rmSync(temporary, { recursive: true, force: true });
      }
    },
  };
}
