import { hash } from "node:crypto";
import { serialize } from "node:v8";
import type { MigrationContext } from "../replica/backend.ts";
import type { Connection, How } from "./connection.ts";
import type { SqliteDatabase, SqlValue } from "./database.ts";
import { MAX_BYTES } from "./recording.ts";

/** The memory of a `Call` without its text and values. */
const CALL_BYTES = 160;
const READS = /^\s*(?:SELECT|PRAGMA)\b/iu;

interface Call {
  readonly how: How;
  readonly text: string;
  readonly values: readonly SqlValue[];
  readonly repeat: ((db: SqliteDatabase) => void) | undefined;
  /** The error, or a digest of the result. */
  outcome: string;
  /** The last rowid, if the function has read it. Any other write to the table changes it. */
  rowid: number | null;
}

interface Run {
  calls: Call[];
  /** The next run replaces an `unusable` one. After `differs`, the function is always called. */
  state: "replayable" | "replaying" | "unusable" | "differs";
  /** The run was interrupted to turn off foreign keys. */
  isInterrupted?: boolean;
}

/** Each trial calls a migration function. If an earlier trial has consumed the function's input, its statements are replayed instead. */
export class FunctionRuns {
  /** By the number of the migration. */
  readonly #runs = new Map<number, Run>();

  /** Call it after a failure, because an operator may then correct the input. */
  expire(): void {
    this.#runs.forEach((run) => (run.state = "unusable"));
  }

  /**
   * Keeps only the runs that have consumed their input, which an immediate second trial shows. A later trial could not distinguish
   * them from a run whose input an operator has emptied.
   */
  keepConsuming(repeatTrial: () => void): void {
    const open = (): Run[] =>
      [...this.#runs.values()].filter(({ state }) => state === "replayable");
    if (open().length > 0) {
      repeatTrial();
      open().forEach((run) => (run.state = "unusable"));
    }
    for (const run of this.#runs.values()) {
      if (run.state !== "replaying") {
        // One call per statement is enough for a warning.
        run.calls = [...new Map(run.calls.map((call) => [call.text, call] as const)).values()];
      }
    }
  }

  noteInterruption(number: number): void {
    const run = this.#runs.get(number);
    if (run !== undefined) {
      run.isInterrupted = true;
    }
  }

  clear(): void {
    this.#runs.clear();
  }

  /** Returns false if the trial must start again. */
  run(migration: (db: never) => void, writer: Connection, context: MigrationContext): boolean {
    const earlier = this.#runs.get(context.number);
    if (earlier?.state === "replaying") {
      const isSame = earlier.calls.every((call) => replay(call, writer.database));
      earlier.state = isSame ? "replaying" : "differs";
      return isSame;
    }
    const calls: Call[] = [];
    this.#runs.set(context.number, earlier ?? { calls, state: "unusable" });
    const isComplete = record(migration, writer, calls, context.isExact);
    const [before, now] = [textsOf(earlier?.calls ?? []), textsOf(calls)];
    const isCovered = [...now].every((text) => before.has(text));
    const omitsWrite = [...before].some((text) => !now.has(text) && !READS.test(text));
    if (earlier?.state === "replayable" && isCovered && omitsWrite) {
      context.warn("ran again with fewer statements, so its earlier run is replayed");
      earlier.state = "replaying";
      return false;
    }
    const isStrict = context.isExact && earlier?.isInterrupted === true;
    const starts = Map.groupBy(earlier === undefined ? [] : calls, ({ text }) => startOf(text));
    const omitted = earlier?.calls.find(({ text, values }) =>
      isStrict
        ? starts.get(startOf(text))?.pop() === undefined
        : values.length > 0 && !now.has(text) && !starts.has(startOf(text)),
    );
    if (omitted !== undefined) {
      const problem = `ran again and omitted ${startOf(omitted.text)}; create its iterators inside the function`;
      if (isStrict) {
        throw new Error(`the migration ${problem}`);
      }
      context.warn(problem);
    }
    const state = isComplete && earlier?.state !== "differs" ? "replayable" : "differs";
    this.#runs.set(context.number, { calls, state });
    return true;
  }
}

/** The first words, such as `INSERT INTO users`. The rest of a statement may vary between runs. */
function startOf(text: string): string {
  return text.trim().split(/\W+/u, 3).join(" ");
}

function textsOf(calls: readonly Call[]): Set<string> {
  return new Set(calls.map(({ text }) => text));
}

/** Returns false if `calls` is incomplete. */
function record(
  migration: (db: never) => void,
  writer: Connection,
  calls: Call[],
  isExact: boolean,
): boolean {
  let bytes = 0;
  writer.intercept = ([sql, ...given], how, execute, repeat) => {
    const values = given.map((each) => (each instanceof Uint8Array ? Buffer.from(each) : each));
    const text = typeof sql === "string" ? sql : sql.join("?");
    const last = calls.at(-1)?.text;
    const call: Call = {
      how,
      text: text === last ? last : text,
      values,
      repeat,
      outcome: "",
      rowid: null,
    };
    calls.push(call);
    bytes += CALL_BYTES + (text === last ? 0 : text.length);
    values.forEach((each) => (bytes += 8 + ((each as { length?: number } | null)?.length ?? 0)));
    const { intercept } = writer;
    writer.intercept = null;
    try {
      const result = execute();
      call.outcome = digestOf(result, how);
      return how === "run" ? watchRowid(result as RunResult, call, isExact) : result;
    } catch (error) {
      call.outcome = String(error);
      throw error;
    } finally {
      writer.intercept = bytes > MAX_BYTES ? null : intercept;
    }
  };
  try {
    migration(writer.database as never);
    return writer.intercept !== null;
  } finally {
    writer.intercept = null;
  }
}

type RunResult = ReturnType<SqliteDatabase["run"]>;

/** A getter is slow. Without `exactMigrations`, the rowid therefore counts as read, unless it is too large to be read. */
function watchRowid(result: RunResult, call: Call, isExact: boolean): RunResult {
  if (!isExact) {
    call.rowid =
      (Object.getOwnPropertyDescriptor(result, "lastInsertRowid")?.value as number | undefined) ??
      null;
    return result;
  }
  return {
    changes: result.changes,
    get lastInsertRowid() {
      return (call.rowid = result.lastInsertRowid);
    },
  };
}

/** Returns whether the call has its recorded outcome. */
function replay({ how, text, values, repeat, outcome, rowid }: Call, db: SqliteDatabase): boolean {
  try {
    const result = repeat ? repeat(db) : db[how](text, ...values);
    return (
      digestOf(result, how) === outcome &&
      (rowid === null || (result as RunResult).lastInsertRowid === rowid)
    );
  } catch (error) {
    return String(error) === outcome;
  }
}

function digestOf(result: unknown, how: How): string {
  return how === "run"
    ? String((result as RunResult).changes)
    : hash("sha256", serialize(result), "base64");
}
