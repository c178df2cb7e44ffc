import { createHash } from "node:crypto";
import type { DatabaseSync, SQLInputValue, SQLOutputValue, StatementSync } from "node:sqlite";
import { EXACT_LEVEL, type WriteStart } from "../replica/backend.ts";
import { loadSqlite } from "./connection.ts";
import { keywordsOf } from "./sql-rules.ts";
import { TimeGuard } from "./time-guard.ts";

const MAX_BLOB_BYTES = 1 << 20;
/** The date functions, with the positions of their time values. */
const TIME_VALUES: Readonly<Record<string, readonly number[]>> = {
  date: [0],
  time: [0],
  datetime: [0],
  julianday: [0],
  unixepoch: [0],
  strftime: [1],
  timediff: [0, 1],
};

/** Evaluates the built-in date functions. All replicas of the process share it. */
let builtIn: DatabaseSync | undefined;
const statements = new Map<string, StatementSync>();

/**
 * Replaces SQLite's clock and random numbers with values that derive from the log entry, also in column defaults and triggers.
 * An index or a generated column must not depend on the time, which `TimeGuard` ensures. Below `SQL_LEVEL`, a date function that
 * one of them uses rejects 'now' everywhere instead.
 */
export class ReplicatedFunctions {
  /** The number of random values that the current write has drawn. */
  draws = 0;
  readonly #db: DatabaseSync;
  #seed: WriteStart["seed"] = 0;
  #timestampMs = 0;
  /** The date functions that an index or a generated column uses. */
  #indexed: ReadonlySet<string> = new Set();
  /** The date functions that have read the clock in the current write. */
  readonly #timed = new Set<string>();
  readonly #guard: TimeGuard;
  #isGuarded = false;
  #checksAllRows = true;
  /** A function of `#indexed` is in `#timed`. */
  #mayIndexTime = false;

  constructor(db: DatabaseSync) {
    this.#db = db;
    this.#guard = new TimeGuard(db, (hasChanged) =>
      this.#checksAllRows ? this.#timed.size > 0 : hasChanged && this.#mayIndexTime,
    );
    db.function("random", () => this.#bytes(8).readBigInt64BE());
    db.function("randomblob", (length) =>
      this.#bytes(Math.max(1, Math.trunc(Number(length)) || 1)),
    );
    db.function("current_timestamp", () => this.#evaluate("datetime", []));
    db.function("current_date", () => this.#evaluate("date", []));
    db.function("current_time", () => this.#evaluate("time", []));
    this.allowInIndexes(true);
  }

  /** Whether an index or a generated column may use a date function. 0.3.0 did not allow that. */
  allowInIndexes(deterministic: boolean): void {
    const options = { useBigIntArguments: true, varargs: true, deterministic };
    for (const name of Object.keys(TIME_VALUES)) {
      this.#db.function(name, options, (...args) => this.#evaluate(name, args, true));
    }
  }

  /** Starts the next entry. */
  reset(
    { seed, timestampMs, level = 0 }: WriteStart,
    hasSqlLevel: boolean,
    isMigration: boolean,
  ): void {
    this.#isGuarded = hasSqlLevel;
    this.#guard.setTriggers(hasSqlLevel && !isMigration);
    this.#checksAllRows = level < EXACT_LEVEL;
    this.#mayIndexTime = false;
    this.#seed = seed;
    this.#timestampMs = timestampMs;
    this.draws = 0;
    if (this.#timed.size > 0) {
      this.#timed.clear();
    }
  }

  /** An index or a generated column uses a date function. */
  get isIndexed(): boolean {
    return this.#indexed.size > 0;
  }

  readSchema(): void {
    const uses = indexedFunctions(this.#db);
    this.#indexed = new Set(uses.map(({ name }) => name));
    this.#guard.watch([...new Set(uses.map(({ table }) => table))]);
  }

  /** Throws if the current migration may have stored the time in an index or a generated column. */
  checkMigration(): void {
    const use = indexedFunctions(this.#db).find(({ name }) => this.#timed.has(name));
    if (use === undefined) {
      return;
    }
    if (!this.#isGuarded) {
      throw timeInIndex(use.name);
    }
    this.readSchema();
    this.#guard.checkAllRows();
  }

  #bytes(outputLength: number): Buffer {
    if (outputLength > MAX_BLOB_BYTES) {
      throw new RangeError(`randomblob is limited to ${MAX_BLOB_BYTES} bytes`);
    }
    return createHash("shake128", { outputLength })
      .update(`${this.#seed} ${this.#timestampMs} ${this.draws++}`)
      .digest();
  }

  #evaluate(name: string, given: readonly SQLOutputValue[], mayBeIndexed = false): SQLInputValue {
    const now = new Date(this.#timestampMs).toISOString();
    const args = [...given];
    // SQLite reads a word in a blob too, and only up to a NUL character.
    const words = given.map((value) =>
      (value instanceof Uint8Array ? Buffer.from(value).toString() : String(value))
        .split("\0", 1)
        .join("")
        .toLowerCase(),
    );
    if (words.includes("localtime") || words.includes("utc")) {
      throw new Error("the modifiers localtime and utc depend on the machine's time zone");
    }
    for (const at of TIME_VALUES[name] ?? []) {
      if (at === given.length || words[at] === "now") {
        args[at] = now;
      } else if (words[at] === "subsec" || words[at] === "subsecond") {
        args.splice(at, 1, now, ...(name === "timediff" ? [] : ["subsec"]));
      }
    }
    const readsClock = args.some((value, at) => value !== given[at]);
    if (readsClock && mayBeIndexed) {
      if (!this.#isGuarded && this.#indexed.has(name)) {
        throw timeInIndex(name);
      }
      this.#timed.add(name);
      this.#mayIndexTime ||= this.#indexed.has(name);
    }
    const sql = `SELECT ${name}(${args.map(() => "?").join()}) AS value`;
    let statement = statements.get(sql);
    if (statement === undefined) {
      builtIn ??= new (loadSqlite().DatabaseSync)(":memory:", { readBigInts: true });
      statement = builtIn.prepare(sql);
      statements.set(sql, statement);
    }
    return statement.get(...args)?.["value"] ?? null;
  }
}

function timeInIndex(name: string): Error {
  return new Error(
    `an index or a generated column uses ${name}(), so it does not accept 'now'; outside of them, pass CURRENT_TIMESTAMP instead`,
  );
}

function indexedFunctions(db: DatabaseSync): { table: string; name: string }[] {
  const rows = db
    .prepare(
      "SELECT type, tbl_name, sql FROM sqlite_schema WHERE type IN ('index', 'table') AND sql NOT NULL",
    )
    .all();
  return rows.flatMap(({ type, tbl_name: table, sql }) => {
    // A function's name may be quoted.
    const text = keywordsOf(String(sql).replaceAll(/["`[](\w+)["`\]]/gu, " $1 "));
    const expressions =
      type === "index" ? text.slice(text.indexOf("(")) : generatedValues(text).join();
    return Object.keys(TIME_VALUES)
      .filter((name) => new RegExp(`\\b${name}\\s*\\(`, "iu").test(expressions))
      .map((name) => ({ table: String(table), name }));
  });
}

/** The expressions in `AS (...)` of a table's definition. */
function generatedValues(definition: string): string[] {
  return Array.from(definition.matchAll(/\bAS\s*\(/giu), ({ index, 0: opening }) => {
    let end = index + opening.length;
    for (let depth = 1; depth > 0 && end < definition.length; end++) {
      depth += Number(definition[end] === "(") - Number(definition[end] === ")");
    }
    return definition.slice(index, end);
  });
}
