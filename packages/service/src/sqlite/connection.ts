// Hot path: per statement. Bench: apps/bench service.
import type * as Sqlite from "node:sqlite";
import { crc32 } from "node:zlib";
import { checker, CONSTRAINT, MAX_MESSAGE_LENGTH, Rejection } from "../errors.ts";
import type { Database, Query, SqlValue } from "./database.ts";
import { type Access, checkText, deniedReason } from "./sql-rules.ts";

const MAX_STATEMENTS = 500;
/** The primary result codes that depend on the machine: BUSY, NOMEM, READONLY, INTERRUPT, IOERR, CORRUPT, FULL, CANTOPEN, PROTOCOL, NOLFS and NOTADB. */
const MACHINE_FAULTS: ReadonlySet<number> = new Set([5, 7, 8, 9, 10, 11, 13, 14, 15, 22, 26]);
/** CONSTRAINT and MISMATCH. */
const VIOLATIONS: ReadonlySet<number> = new Set([19, 20]);
const READONLY = 8;
/** A full-text index does not match its content table. Statements cause that, so it occurs on every replica. */
const CORRUPT_VTAB = 267;

/** Loads `node:sqlite` on first use, because older versions of Node lack it. Throws DT_RPC_OPTIONS there. */
export function loadSqlite(): typeof Sqlite {
  const sqlite = process.getBuiltinModule("node:sqlite") as typeof Sqlite | undefined;
  if (sqlite === undefined || !("setAuthorizer" in sqlite.DatabaseSync.prototype)) {
    checker.reject([`state: SQLite needs Node 24.11 or later, not ${process.versions.node}`]);
  }
  return sqlite as NonNullable<typeof sqlite>;
}

/** A connection on which a service's methods run their statements. It limits what they may do, and sorts their errors. */
export class Connection {
  /** For dt's own statements, which are not limited. */
  readonly db: Sqlite.DatabaseSync;
  readonly database: Database = Object.freeze({
    get: (...query: Query) => this.#execute(query, "get") as never,
    all: (...query: Query) => this.#execute(query, "all") as never,
    run: (...query: Query) => this.#execute(query, "run") as never,
  });
  /** What the running method may do. Null between methods. */
  access: Access | null = null;
  /** The first fault of the machine since this was reset. The method's later statements fail with it too. */
  fault: Error | null = null;
  /** A running checksum of the values of writes. SQL is deterministic here, so it covers every change. */
  checksum = 0;
  readonly #statements = new Map<Query[0], Sqlite.StatementSync>();
  #denied: string | null = null;

  constructor(path: string, isReadOnly: boolean) {
    const { DatabaseSync, constants } = loadSqlite();
    this.db = new DatabaseSync(path, { readOnly: isReadOnly });
    this.db.setAuthorizer((action, first, second, database) => {
      const reason =
        this.access === null
          ? null
          : deniedReason(constants, this.access, action, first, second, database);
      this.#denied ??= reason;
      return reason === null ? constants.SQLITE_OK : constants.SQLITE_DENY;
    });
  }

  /** Runs the statements of a migration. */
  script(sql: string): void {
    checkText(sql);
    try {
      this.db.exec(sql);
    } catch (error) {
      throw this.#sort(error);
    }
  }

  #execute([sql, ...values]: Query, how: "get" | "all" | "run"): unknown {
    if (this.access === null) {
      throw new Error("the database is valid only until the method returns");
    }
    if (this.fault !== null) {
      throw this.fault;
    }
    const bound = values.map(toBound);
    if (this.access !== "read") {
      for (const value of bound) {
        this.checksum = crc32(
          value instanceof Uint8Array ? value : `${String(value)};`,
          this.checksum,
        );
      }
    }
    try {
      return (this.#statements.get(sql) ?? this.#prepare(sql))[how](...bound);
    } catch (error) {
      throw this.#sort(error);
    }
  }

  #prepare(sql: Query[0]): Sqlite.StatementSync {
    const text = typeof sql === "string" ? sql : sql.join("?");
    checkText(text, true);
    const statement = this.db.prepare(text);
    // A migration may do more than a write, so its statements must be checked again there.
    if (this.access !== "migration") {
      if (this.#statements.size === MAX_STATEMENTS) {
        this.#statements.clear();
      }
      this.#statements.set(sql, statement);
    }
    return statement;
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

/** `node:sqlite` binds every number as a real, so a text column would store 1 as "1.0". */
function toBound(value: SqlValue): Exclude<SqlValue, boolean | undefined> {
  if (typeof value === "boolean" || (typeof value === "number" && Number.isSafeInteger(value))) {
    return BigInt(value);
  }
  if (typeof value === "object" && value !== null && !(value instanceof Uint8Array)) {
    throw new TypeError("a SQL value must not be an object or an array; use JSON.stringify");
  }
  return value ?? null;
}
