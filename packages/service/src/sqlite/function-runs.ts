import { hash } from "node:crypto";
import { serialize } from "node:v8";
import type { Connection, How } from "./connection.ts";
import type { SqliteDatabase, SqlValue } from "./database.ts";
import { MAX_BYTES } from "./recording.ts";

interface Call {
  readonly how: How;
  readonly text: string;
  readonly values: readonly SqlValue[];
  readonly repeat: ((db: SqliteDatabase) => void) | undefined;
  /** What the function has learned: an `error`, a digest of the `rows`, or the fields that it has read from the result of `run`. */
  readonly seen: Record<string, unknown>;
}

interface Run {
  readonly calls: Call[];
  /** An `old` run belongs to an earlier attempt. A `partial` one cannot be replayed, and is `lost` if the function did not repeat it. */
  state: "current" | "old" | "partial" | "lost";
}

/** Replays the statements of a migration function in later trials, because the function may have consumed its input. */
export class FunctionRuns {
  readonly #runs = new Map<object, Run>();

  /** Starts an attempt. It calls each function again, because the function's input may have changed. */
  expire(): void {
    for (const [migration, run] of this.#runs) {
      if (run.state === "partial") {
        this.#runs.delete(migration);
      } else if (run.state === "current") {
        run.state = "old";
      }
    }
  }

  clear(): void {
    this.#runs.clear();
  }

  /** Returns false if the trial must start again. */
  run(migration: (db: never) => void, writer: Connection): boolean {
    const earlier = this.#runs.get(migration);
    if (earlier?.state === "current") {
      return replay(earlier, writer);
    }
    const run: Run = { calls: [], state: "partial" };
    this.#runs.set(migration, earlier ?? run);
    const isComplete = record(migration, writer, run.calls);
    const texts = new Set(run.calls.map(({ text }) => text));
    const omitted = earlier?.calls.find(
      ({ text, values }) => values.length > 0 && !texts.has(text),
    );
    if (earlier === undefined || omitted === undefined) {
      this.#runs.set(migration, { ...run, state: isComplete ? "current" : "partial" });
      return true;
    }
    if (earlier.state === "old") {
      earlier.state = "current";
      return false;
    }
    earlier.state = "lost";
    throw new Error(
      `the function had to run again, and omitted ${omitted.text.slice(0, 200)}; create its iterators inside the function`,
    );
  }
}

/** Returns false if `calls` is incomplete. */
function record(migration: (db: never) => void, writer: Connection, calls: Call[]): boolean {
  let bytes = 0;
  writer.intercept = ([sql, ...given], how, execute, repeat) => {
    const values = given.map((each) => (each instanceof Uint8Array ? Buffer.from(each) : each));
    const text = typeof sql === "string" ? sql : sql.join("?");
    const last = calls.at(-1)?.text;
    const seen: Call["seen"] = {};
    calls.push({ how, text: text === last ? last : text, values, repeat, seen });
    bytes += 8 + (text === last ? 0 : text.length);
    values.forEach((each) => (bytes += 8 + ((each as { length?: number } | null)?.length ?? 0)));
    const { intercept } = writer;
    writer.intercept = null;
    try {
      const result = execute() as Call["seen"];
      if (how === "run") {
        return new Proxy(result, { get: (_, key: string) => (seen[key] = result[key]) });
      }
      seen["rows"] = digestOf(result);
      return result;
    } catch (error) {
      seen["error"] = String(error);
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

/** Returns false at the first result on which the function might have acted differently. */
function replay(run: Run, { database }: Connection): boolean {
  const differing = run.calls.findIndex(({ how, text, values, repeat, seen }) => {
    try {
      const result: unknown = repeat ? repeat(database) : database[how](text, ...values);
      const found = (how === "run" ? result : { rows: digestOf(result) }) as Call["seen"];
      return Object.keys(seen).some((key) => seen[key] !== found[key]);
    } catch (error) {
      return seen["error"] !== String(error);
    }
  });
  if (differing >= 0) {
    run.calls.length = differing + 1;
    run.state = "partial";
  }
  return differing < 0;
}

function digestOf(rows: unknown): string {
  return hash("sha256", serialize(rows), "base64");
}
