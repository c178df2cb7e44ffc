import type { constants } from "node:sqlite";

/**
 * What a method may do in the database. A migration that 0.3.0 has logged keeps that version's rules, because one that failed must
 * fail again. The leader has already checked a replayed migration.
 */
export type Access = "read" | "write" | "migration" | "old migration" | "replayed migration";

/** What a statement does: it only reads, it changes rows, or it does something else. */
export type StatementKind = "query" | "rows" | "other";

/** Strings, quoted names and comments. */
const NOT_KEYWORDS = /'[^']*'|"[^"]*"|`[^`]*`|\[[^\]]*\]|--[^\n]*|\/\*[^]*?(?:\*\/|$)/gu;
const DROP_TABLE =
  /^\s*DROP\s+TABLE\b\s*(?:IF\s+EXISTS\b\s*)?(?:['"`[]?main['"`\]]?\s*\.\s*)?(?:([\w$\P{ASCII}]+)|\[([^\]]*)\]|(['"`])((?:\3\3|(?!\3)[^])*)\3)[\s;]*$/iu;
const SETS_KEYS = /\bPRAGMA\s+(?:\w+\s*\.\s*)?((?:defer_)?foreign_keys)\s*[=(]\s*(\w+)/giu;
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
const NO_TEMPORARY = "temporary tables, views and triggers are not replicated";

/**
 * Throws for SQL that would reach beyond its own call. One transaction holds a batch of calls, so a statement must neither end
 * it nor make its commit fail. With `mayDefer`, the caller checks deferred foreign keys.
 */
export function checkText(sql: string, isSingle: boolean = false, mayDefer: boolean = false): void {
  const keywords = keywordsOf(sql);
  if (/\bROLLBACK\b/iu.test(keywords)) {
    throw new Error("ROLLBACK is not allowed; use ABORT, or throw to undo the call");
  }
  if (!mayDefer && /\bINITIALLY\s+DEFERRED\b/iu.test(keywords)) {
    throw new Error("deferred foreign keys are not allowed");
  }
  // The body of a trigger has semicolons, so only SQLite can tell where such a statement ends.
  if (isSingle && /;\s*[^\s;]/u.test(keywords) && !/\bTRIGGER\b/iu.test(keywords)) {
    throw new Error("a query must be one statement");
  }
}

/** Removes what is not a keyword, a name or punctuation. */
export function keywordsOf(sql: string): string {
  return sql.replaceAll(NOT_KEYWORDS, " ");
}

/** Like `keywordsOf`, but keeps a quoted word without its quotes. */
export function wordsOf(sql: string): string {
  return sql.replaceAll(NOT_KEYWORDS, (text) => ` ${/^['"`[](\w+).$/u.exec(text)?.[1] ?? ""} `);
}

export function withoutComments(sql: string): string {
  return sql.replaceAll(NOT_KEYWORDS, (text) => (/^[-/]/u.test(text) ? " " : text));
}

/** Divides a script so that each `DROP` and `PRAGMA` statement is a text of its own. The body of a trigger has neither. */
export function splitScript(sql: string): string[] {
  const masked = sql.replaceAll(NOT_KEYWORDS, (text) => " ".repeat(text.length));
  const found = [...masked.matchAll(/(?<=^|;)\s*(?:DROP|PRAGMA)\b[^;]*;?/giu)];
  const cuts = [0, ...found.flatMap(({ index, 0: text }) => [index, index + text.length])];
  return cuts.map((cut, at) => sql.slice(cut, cuts[at + 1])).filter((text) => text !== "");
}

/** The table's name if the text is one `DROP TABLE` statement, or null. */
export function droppedTable(sql: string): string | null {
  const [, bare, bracketed, mark = "", quoted] = DROP_TABLE.exec(withoutComments(sql)) ?? [];
  return bare ?? bracketed ?? quoted?.replaceAll(mark + mark, mark) ?? null;
}

/** The module of a virtual table with this definition. */
export function moduleOf(sql: string): string | undefined {
  return /^CREATE VIRTUAL\b.*?\bUSING\s+(\w+)/isu.exec(wordsOf(sql))?.[1]?.toLowerCase();
}

export function kindOf(sql: string): StatementKind {
  const keywords = keywordsOf(sql);
  const first = /\w+/u.exec(keywords)?.[0].toUpperCase() ?? "";
  if (first === "WITH") {
    return /\b(?:INSERT|UPDATE|DELETE|REPLACE\s+INTO)\b/iu.test(keywords) ? "rows" : "query";
  }
  if (["INSERT", "REPLACE", "UPDATE", "DELETE"].includes(first)) {
    return "rows";
  }
  return ["SELECT", "VALUES", "PRAGMA", "EXPLAIN"].includes(first) ? "query" : "other";
}

/** The values to which these words set a pragma, in their order. */
export function pragmaValues(
  words: string,
  name: "foreign_keys" | "defer_foreign_keys",
): boolean[] {
  return [...words.matchAll(SETS_KEYS)]
    .filter(([, found]) => found?.toLowerCase() === name)
    .map(([, , value = ""]) => /^(?:ON|TRUE|YES|0*[1-9]\d*)$/iu.test(value));
}

/** Whether SQLite should skip this part of a migration. Schema tools write it, and dt does the same around the migration. */
export function isSkipped(
  codes: typeof constants,
  access: Access,
  action: number,
  first: string | null,
): boolean {
  if (access !== "migration" && access !== "replayed migration") {
    return false;
  }
  switch (action) {
    case codes.SQLITE_TRANSACTION:
      return true;
    case codes.SQLITE_PRAGMA:
      return /^(?:defer_)?foreign_keys$/iu.test(first ?? "");
    case codes.SQLITE_ANALYZE:
      return LOCAL_TABLES.test(first ?? "");
    default:
      return false;
  }
}

/** Adds the statement and the remedy if `sql` has failed because it creates a temporary object. */
export function explainTemporary(cause: unknown, sql: string): unknown {
  if (!(cause instanceof Error) || cause.message !== NO_TEMPORARY) {
    return cause;
  }
  const code = withoutComments(sql);
  const statement = /\bCREATE\s+(?:TEMP|[\w\s]*\btemp\.)[^;]*/iu.exec(code)?.[0] ?? code;
  const remedy = "use an ordinary one, and drop it in the same migration";
  return new Error(`${NO_TEMPORARY}; ${remedy}: ${statement.slice(0, 200)}`, { cause });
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
  if (access === "replayed migration") {
    return null;
  }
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
      // SQLite runs it when a column is added to a STRICT table, or has a CHECK or a generated value.
      const isCheck = access === "migration" && name === "quick_check";
      return isAllowed || isCheck ? null : `PRAGMA ${first} is not allowed`;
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
      if (access === "read" || access === "write") {
        const analyzes = action === codes.SQLITE_ANALYZE || first === "sqlite_stat1";
        return `only a migration may change the schema${analyzes ? " or run ANALYZE" : ""}`;
      }
      if (database === "temp") {
        return NO_TEMPORARY;
      }
      return [first, second].some((name) => LOCAL_TABLES.test(name ?? ""))
        ? "names that start with _dt_ are reserved"
        : null;
  }
}
