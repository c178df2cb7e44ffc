import { createHash } from "node:crypto";
import type { DatabaseSync, SQLInputValue, SQLOutputValue, StatementSync } from "node:sqlite";
import { loadSqlite } from "./connection.ts";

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
 * The date functions count as nondeterministic, so no index can depend on a value of 'now'.
 */
export class ReplicatedFunctions {
  #index = 0;
  #timestampMs = 0;
  #draws = 0;

  constructor(db: DatabaseSync) {
    const options = { useBigIntArguments: true };
    db.function("random", () => this.#bytes(8).readBigInt64BE());
    db.function("randomblob", (length) =>
      this.#bytes(Math.max(1, Math.trunc(Number(length)) || 1)),
    );
    db.function("current_timestamp", () => this.#evaluate("datetime", []));
    db.function("current_date", () => this.#evaluate("date", []));
    db.function("current_time", () => this.#evaluate("time", []));
    for (const name of Object.keys(TIME_VALUES)) {
      db.function(name, { ...options, varargs: true }, (...args) => this.#evaluate(name, args));
    }
  }

  /** Starts the next entry. */
  reset({ index, timestampMs }: { readonly index: number; readonly timestampMs: number }): void {
    this.#index = index;
    this.#timestampMs = timestampMs;
    this.#draws = 0;
  }

  #bytes(outputLength: number): Buffer {
    if (outputLength > MAX_BLOB_BYTES) {
      throw new RangeError(`randomblob is limited to ${MAX_BLOB_BYTES} bytes`);
    }
    return createHash("shake128", { outputLength })
      .update(`${this.#index} ${this.#timestampMs} ${this.#draws++}`)
      .digest();
  }

  #evaluate(name: string, given: readonly SQLOutputValue[]): SQLInputValue {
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
