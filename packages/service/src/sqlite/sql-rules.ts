import type { constants } from "node:sqlite";

/** What a method may do in the database. */
export type Access = "read" | "write" | "migration";

/** Strings, quoted names and comments. */
const NOT_KEYWORDS = /'[^']*'|"[^"]*"|`[^`]*`|\[[^\]]*\]|--[^\n]*|\/\*[^]*?(?:\*\/|$)/gu;
/** The pragmas that change nothing. Full-text and R-tree tables use the first two themselves. */
const PRAGMAS: ReadonlySet<string> = new Set([
  "data_version",
  "page_size",
  "table_info",
  "table_xinfo",
  "foreign_key_check",
]);
/** Functions whose result depends on the connection or the build. */
const LOCAL_FUNCTIONS =
  /^(?:total_changes|sqlite_(?:version|source_id|offset|compileoption_\w+)|fts5_source_id)$/u;
/** dt's own tables, and those that describe the file. */
const LOCAL_TABLES = /^(?:_dt_|dbstat$|sqlite_dbpage$)/iu;

/**
 * Throws for SQL that would reach beyond its own call. One transaction holds a batch of calls, so a statement must neither end
 * it nor make its commit fail.
 */
export function checkText(sql: string, isSingle: boolean = false): void {
  const keywords = sql.replaceAll(NOT_KEYWORDS, " ");
  if (/\bROLLBACK\b/iu.test(keywords)) {
    throw new Error("ROLLBACK is not allowed; use ABORT, or throw to undo the call");
  }
  if (/\bINITIALLY\s+DEFERRED\b/iu.test(keywords)) {
    throw new Error("deferred foreign keys are not allowed");
  }
  if (isSingle && /;\s*[^\s;]/u.test(keywords) && !/\bTRIGGER\b/iu.test(keywords)) {
    throw new Error("a query must be one statement");
  }
}

/** Decides one request of SQLite's authorizer. Returns null to allow it. */
export function deniedReason(
  codes: typeof constants,
  access: Access,
  action: number,
  first: string | null,
  second: string | null,
  database: string | null,
): string | null {
  switch (action) {
    case codes.SQLITE_SELECT:
    case codes.SQLITE_RECURSIVE:
      return null;
    case codes.SQLITE_FUNCTION:
      return access !== "read" && LOCAL_FUNCTIONS.test(second ?? "")
        ? `${second}() differs between replicas`
        : null;
    case codes.SQLITE_PRAGMA: {
      const name = first?.toLowerCase() ?? "";
      const isAllowed = PRAGMAS.has(name) && !(name === "page_size" && second !== null);
      return isAllowed ? null : `PRAGMA ${first} is not allowed`;
    }
    case codes.SQLITE_TRANSACTION:
    case codes.SQLITE_SAVEPOINT:
      return "transaction statements are not allowed, because each write is already a transaction";
    case codes.SQLITE_ATTACH:
    case codes.SQLITE_DETACH:
      return "other databases are not replicated";
    case codes.SQLITE_READ:
    case codes.SQLITE_INSERT:
    case codes.SQLITE_UPDATE:
    case codes.SQLITE_DELETE:
      return LOCAL_TABLES.test(first ?? "") ? `the table ${first} is reserved` : null;
    default:
      if (access !== "migration") {
        return "only a migration may change the schema";
      }
      if (database === "temp") {
        return "temporary tables, views and triggers are not replicated";
      }
      return [first, second].some((name) => LOCAL_TABLES.test(name ?? ""))
        ? "names that start with _dt_ are reserved"
        : null;
  }
}
