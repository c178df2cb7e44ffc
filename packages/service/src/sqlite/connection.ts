// Hot path: per statement. Bench: apps/bench service.
import type * as Sqlite from "node:sqlite";
import { crc32 } from "node:zlib";
import type { Logger } from "@dt/raft";
import { CONSTRAINT, MAX_MESSAGE_LENGTH, Rejection } from "../errors.ts";
import type { Query, SqliteDatabase, SqlValue } from "./database.ts";
import { FAILS, PRIVILEGED, type Recording, restore, type Step, SUCCEEDS } from "./recording.ts";
import {
  type Access,
  checkText,
  deniedReason,
  isSkipped,
  keywordsOf,
  kindOf,
  splitScript,
  type StatementKind,
} from "./sql-rules.ts";

const MAX_STATEMENTS = 500;
/** The primary result codes that depend on the machine: BUSY, NOMEM, READONLY, INTERRUPT, IOERR, CORRUPT, FULL, CANTOPEN, PROTOCOL, NOLFS and NOTADB. */
const MACHINE_FAULTS: ReadonlySet<number> = new Set([5, 7, 8, 9, 10, 11, 13, 14, 15, 22, 26]);
/** CONSTRAINT and MISMATCH. */
const VIOLATIONS: ReadonlySet<number> = new Set([19, 20]);
const READONLY = 8;
/** A full-text index does not match its content table. Statements cause that, so it occurs on every replica. */
const CORRUPT_VTAB = 267;

/** Loads `node:sqlite` on first use, so that other services do not pay for it. */
export function loadSqlite(): typeof Sqlite {
  return process.getBuiltinModule("node:sqlite");
}

/** The connection of each `database`. */
export const CONNECTIONS: WeakMap<object, Connection> = new WeakMap();

type How = "get" | "all" | "values" | "run";
type Bound = Exclude<SqlValue, boolean | undefined>;

/** What SQLite's authorizer reports of a statement, or of a trigger that it fires. */
export interface Change {
  readonly kind: "insert" | "update" | "delete";
  readonly table: string;
  readonly column: string | null;
}

interface Prepared {
  readonly statement: Sqlite.StatementSync;
  readonly text: string;
  readonly kind: StatementKind;
  /** More statements follow the prepared one. */
  readonly isScript: boolean;
  readsBigInts: boolean;
  returnsArrays: boolean;
}

/** A connection on which a service's methods run their statements. It limits what they may do, and sorts their errors. */
export class Connection {
  /** For dt's own statements, which are not limited. */
  readonly db: Sqlite.DatabaseSync;
  readonly database: SqliteDatabase = Object.freeze({
    get: (...query: Query) => this.#execute(query, "get") as never,
    all: (...query: Query) => this.#execute(query, "all") as never,
    values: (...query: Query) => this.#execute(query, "values") as never,
    run: (...query: Query) => this.#execute(query, "run") as never,
  });
  /** What the running method may do. Null between methods. */
  access: Access | null = null;
  /** The entry is in the format of 0.3.0, where `run` fails after it has inserted a rowid that is too large for a number. */
  isOldEntry = false;
  /** The entry has the rules of `SQL_LEVEL`. */
  hasSqlLevel = false;
  /** The entry has the rules of `EXACT_LEVEL`. */
  hasExactLevel = false;
  /** A query may flush a full-text index, as one of `fts5vocab` does. */
  mayFlush = false;
  /** Receives each text of a migration before it runs, and may throw. */
  onText: ((sql: string) => void) | null = null;
  /** Receives each table that a statement of a migration may change, with the column of an update. It must run no statement. */
  onChange: ((change: Change) => void) | null = null;
  /** For the warnings of an import. */
  logger: Logger | null = null;
  /** The first fault of the machine since this was reset. The method's later statements fail with it too. */
  fault: Error | null = null;
  /** An error that a replay would not repeat. It fails the write or the migration, even if that catches it. */
  unreplayable: Error | null = null;
  /** A running checksum of the values of writes whose input is logged. SQL is deterministic here, so it covers every change. */
  checksum = 0;
  /** Receives the changing statements while the leader prepares a write. */
  recording: Recording | null = null;
  /** The position in the random sequence of the current write. */
  random: { draws: number } = { draws: 0 };
  readonly #statements = new Map<Query[0], Prepared>();
  /** Replayed statements are not checked, so methods must not share them. */
  readonly #replayed = new Map<string, Prepared>();
  #changes: Sqlite.StatementSync | null = null;
  /** What the last step did, as its entry stores it. */
  #outcome = FAILS;
  #denied: string | null = null;

  constructor(path: string, isReadOnly: boolean) {
    const { DatabaseSync, constants } = loadSqlite();
    this.db = new DatabaseSync(path, { readOnly: isReadOnly });
    CONNECTIONS.set(this.database, this);
    const kinds: Readonly<Record<number, Change["kind"]>> = {
      [constants.SQLITE_INSERT]: "insert",
      [constants.SQLITE_UPDATE]: "update",
      [constants.SQLITE_DELETE]: "delete",
    };
    this.db.setAuthorizer((action, first, second, database) => {
      const { access } = this;
      if (access !== null && isSkipped(constants, access, action, first)) {
        return constants.SQLITE_IGNORE;
      }
      const kind = kinds[action];
      if (access !== null && kind !== undefined) {
        this.onChange?.({ kind, table: first ?? "", column: second });
      }
      const reason =
        access === null ? null : deniedReason(constants, access, action, first, second, database);
      this.#denied ??= reason;
      return reason === null ? constants.SQLITE_OK : constants.SQLITE_DENY;
    });
  }

  /** Runs the statements of a migration. */
  script(sql: string): void {
    for (const text of this.recording === null ? [sql] : splitScript(sql)) {
      this.#checkText(text, false);
      this.#record(text, null, "run", [], []);
    }
  }

  /** Runs and logs dt's own script in a migration. It needs `EXACT_LEVEL`. */
  runPrivileged(sql: string): void {
    const { db } = this;
    this.unlimited(() => {
      // The default depends on Node's version. A defensive connection ignores this pragma.
      db.exec("PRAGMA writable_schema = ON");
      const isDefensive = db.prepare("PRAGMA writable_schema").get()?.["writable_schema"] === 0;
      const defend = (isOn: boolean): unknown =>
        isDefensive &&
        (db as unknown as { enableDefensive(isOn: boolean): void }).enableDefensive(isOn);
      try {
        defend(false);
        db.exec(`PRAGMA writable_schema = ON; ${sql}`);
      } catch (error) {
        this.unreplayable = this.#sort(error) as Error;
        throw this.unreplayable;
      } finally {
        db.exec("PRAGMA writable_schema = OFF");
        defend(true);
      }
    });
    this.forgetStatements();
    this.recording?.add(sql, this.random.draws, PRIVILEGED, []);
  }

  /** Runs a logged statement. Calls `onDifference` unless it does what it did on the leader. Throws a fault of the machine. */
  replay(text: string, step: Step, onDifference: (what: string, cause?: unknown) => void): void {
    const [, draws, expected, ...values] = step;
    this.random.draws = draws;
    let changes = FAILS;
    let cause: unknown;
    try {
      if (expected === PRIVILEGED) {
        this.runPrivileged(text);
        return;
      }
      const isScript = expected === SUCCEEDS && values.length === 0;
      const bound = values.map((value) => toBound(restore(value)));
      this.#step(text, isScript ? null : this.#replayedStatement(text), "run", bound);
      changes = this.#outcome;
    } catch (error) {
      cause = this.#sort(error);
      if (this.fault !== null) {
        throw this.fault;
      }
    }
    if (changes !== expected) {
      onDifference(
        `${JSON.stringify(text.slice(0, 200))} ${describe(changes)} here, but ${describe(expected)} there`,
        cause,
      );
    }
  }

  /** Runs dt's own statements during a method. */
  unlimited<T>(work: () => T): T {
    const { access } = this;
    this.access = null;
    try {
      return work();
    } finally {
      this.access = access;
    }
  }

  /** Call it when the schema has changed. */
  forgetStatements(): void {
    this.#statements.clear();
    this.#replayed.clear();
  }

  #execute([sql, ...values]: Query, how: How): unknown {
    if (this.access === null) {
      throw new Error("the database is valid only until the method returns");
    }
    if (this.fault !== null) {
      throw this.fault;
    }
    const { recording } = this;
    const bound = values.map(toBound);
    if (this.access !== "read" && recording === null) {
      for (const value of bound) {
        this.checksum = crc32(
          value instanceof Uint8Array ? value : `${String(value)};`,
          this.checksum,
        );
      }
    }
    try {
      const prepared = this.#statements.get(sql) ?? this.#prepare(sql);
      if (prepared.isScript && recording !== null) {
        return this.#runAsScript(prepared.text, how, values);
      }
      if (recording === null || prepared.kind === "query") {
        const isWide = how === "run" && !this.isOldEntry;
        const result =
          recording !== null && this.mayFlush
            ? this.#runFlushing(prepared, how, bound, isWide)
            : run(prepared, how, bound, isWide);
        return isWide ? narrow(result, how) : result;
      }
      return narrow(this.#record(prepared.text, prepared, how, values, bound), how);
    } catch (error) {
      throw this.#sort(error);
    }
  }

  /** A flush sets `changes()`, so the replay must flush where the query has. A savepoint does that. */
  #runFlushing(...query: Parameters<typeof run>): unknown {
    const total = (): unknown =>
      this.unlimited(
        () => this.#replayedStatement("SELECT total_changes() AS n").statement.get()?.["n"],
      );
    const before = total();
    try {
      return run(...query);
    } finally {
      if (total() !== before) {
        this.unlimited(() => this.#record("SAVEPOINT flush; RELEASE flush", null, "run", [], []));
      }
    }
  }

  /** 0.4.0 has accepted several statements with a trigger among them, and its replicas have run all of them. */
  #runAsScript(text: string, how: How, values: SqlValue[]): unknown {
    if (this.access !== "migration" || values.length > 0) {
      throw new Error("a query must be one statement");
    }
    this.#record(text, null, how, [], []);
    // It returns no rows, and the counts of its last change.
    return this.#execute(["SELECT 1 WHERE 0"], how);
  }

  #record(
    text: string,
    prepared: Prepared | null,
    how: How,
    values: SqlValue[],
    bound: Bound[],
  ): unknown {
    this.recording?.checkSize();
    const { draws } = this.random;
    try {
      return this.#step(text, prepared, how, bound);
    } catch (error) {
      // A replay denies nothing, and would run only the first statement of a script that has failed.
      if (prepared === null || this.#denied !== null) {
        this.unreplayable = this.#sort(error) as Error;
        throw this.unreplayable;
      }
      throw error;
    } finally {
      this.recording?.add(text, draws, this.#outcome, values);
    }
  }

  /**
   * Runs one step, on the leader and in the replay. `prepared` is null for a script. Returns integers as bigints, because a
   * conversion that throws would look like a statement that has failed.
   */
  #step(text: string, prepared: Prepared | null, how: How, bound: Bound[]): unknown {
    this.#outcome = FAILS;
    const result = prepared === null ? this.db.exec(text) : run(prepared, how, bound, true);
    if (prepared?.kind !== "rows") {
      this.#outcome = SUCCEEDS;
      if (this.access !== null) {
        this.forgetStatements();
      }
    } else if (how === "run") {
      this.#outcome = Number((result as Sqlite.StatementResultingChanges).changes);
    } else {
      this.#changes ??= this.db.prepare("SELECT changes() AS count");
      this.#outcome = Number(this.#changes.get()?.["count"]);
    }
    return result;
  }

  #checkText(text: string, isSingle: boolean): void {
    checkText(text, isSingle, this.hasSqlLevel && this.recording !== null);
    this.onText?.(text);
  }

  #prepare(sql: Query[0]): Prepared {
    const text = typeof sql === "string" ? sql : sql.join("?");
    this.#checkText(text, true);
    const prepared = this.#compile(text);
    // A migration may do more than a write. Only a recorded one is sure to end before the next write, which clears the cache.
    if (this.access === "read" || this.access === "write" || this.recording !== null) {
      keep(this.#statements, sql, prepared);
    }
    return prepared;
  }

  #replayedStatement(text: string): Prepared {
    let prepared = this.#replayed.get(text);
    if (prepared === undefined) {
      prepared = this.#compile(text);
      keep(this.#replayed, text, prepared);
    }
    return prepared;
  }

  #compile(text: string): Prepared {
    const statement = this.db.prepare(text);
    const isScript = /[^\s;]/u.test(keywordsOf(text.slice(statement.sourceSQL.length)));
    return {
      statement,
      text,
      kind: kindOf(text),
      isScript,
      readsBigInts: false,
      returnsArrays: false,
    };
  }

  #sort(cause: unknown): unknown {
    const { errcode = 0, message } = cause as Error & { readonly errcode?: number };
    const code = errcode & 0xff;
    const denied = this.#denied;
    this.#denied = null;
    if (denied !== null || (code === READONLY && this.access === "read")) {
      return new Error(denied ?? "a read must not change the database", { cause });
    }
    if (MACHINE_FAULTS.has(code) && errcode !== CORRUPT_VTAB) {
      this.fault = cause as Error;
    }
    return VIOLATIONS.has(code)
      ? new Rejection(CONSTRAINT, message.slice(0, MAX_MESSAGE_LENGTH), { cause })
      : cause;
  }
}

function keep<Key, Value>(cache: Map<Key, Value>, key: Key, value: Value): void {
  if (cache.size === MAX_STATEMENTS) {
    cache.clear();
  }
  cache.set(key, value);
}

function run(prepared: Prepared, how: How, bound: Bound[], readsBigInts: boolean): unknown {
  if (prepared.readsBigInts !== readsBigInts) {
    prepared.readsBigInts = readsBigInts;
    prepared.statement.setReadBigInts(readsBigInts);
  }
  if (prepared.returnsArrays !== (how === "values")) {
    prepared.returnsArrays = how === "values";
    prepared.statement.setReturnArrays(prepared.returnsArrays);
  }
  return prepared.statement[how === "values" ? "all" : how](...bound);
}

/** Converts the bigints of a result to numbers. A rowid that is too large fails only a method that reads it. */
function narrow(result: unknown, how: How): unknown {
  if (how === "run") {
    const { changes, lastInsertRowid: rowid } = result as Sqlite.StatementResultingChanges;
    const counted = { changes: Number(changes), lastInsertRowid: Number(rowid) };
    return Number.isSafeInteger(counted.lastInsertRowid)
      ? counted
      : Object.defineProperty(counted, "lastInsertRowid", { get: () => toNumber(rowid) });
  }
  for (const row of (how === "get" ? [result] : result) as Record<string, unknown>[]) {
    for (const key in row) {
      const value = row[key];
      row[key] = typeof value === "bigint" ? toNumber(value) : value;
    }
  }
  return result;
}

function toNumber(integer: number | bigint): number {
  if (!Number.isSafeInteger(Number(integer))) {
    throw new RangeError(`${integer} is too large for a number; select it with CAST(... AS TEXT)`);
  }
  return Number(integer);
}

function describe(changes: number): string {
  if (changes === FAILS) {
    return "failed";
  }
  return changes < 0 ? "succeeded" : `changed ${changes} rows`;
}

/** `node:sqlite` binds every number as a real, so a text column would store 1 as "1.0". */
function toBound(value: SqlValue): Bound {
  if (typeof value === "boolean" || (typeof value === "number" && Number.isSafeInteger(value))) {
    return BigInt(value);
  }
  const isObject = typeof value === "object" && value !== null && !(value instanceof Uint8Array);
  if (isObject || typeof value === "function" || typeof value === "symbol") {
    throw new TypeError("a SQL value must not be an object or an array; use JSON.stringify");
  }
  return value ?? null;
}
