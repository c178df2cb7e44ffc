import type { Connection } from "./connection.ts";
import { Recording } from "./recording.ts";

/** What one call of a migration function has changed. */
interface Run {
  readonly steps: number;
  readonly rows: number;
  /** The last changing statement, if the call has thrown. */
  readonly failure: { readonly text: string; readonly values: string } | null;
}

/**
 * What this process knows of each migration function. An iterator outside the function is shared by all shards, and stays consumed.
 * `owes` is a statement at which two runs have failed with different values, as they do when each failure consumes one item.
 */
const FINDINGS = new WeakMap<object, "repeatable" | "refused" | { readonly owes: string }>();

export function isRepeatable(migration: object): boolean {
  return FINDINGS.get(migration) === "repeatable";
}

/**
 * Calls `run` twice on the same state, and keeps the second run. Throws if they differ, because every trial on every shard calls
 * the function again. `run` returns whether it has reached the end of the function.
 */
export function runTwice(migration: object, writer: Connection, run: () => boolean): void {
  const found = FINDINGS.get(migration);
  if (typeof found !== "string") {
    let isOwing = found !== undefined;
    const scratch = new Recording({
      add: ([texts]) => void (isOwing &&= !texts.includes(found?.owes ?? "")),
    });
    const first = undone(writer, scratch, () => measure(writer, run));
    const second = measure(writer, run);
    scratch.flush();
    if (first.steps !== second.steps || first.rows !== second.rows) {
      FINDINGS.set(migration, "refused");
    } else if (second.failure === null) {
      FINDINGS.set(migration, isOwing ? "refused" : "repeatable");
    } else if (first.failure?.values !== second.failure.values) {
      FINDINGS.set(migration, { owes: second.failure.text });
    }
  }
  if (FINDINGS.get(migration) === "refused") {
    throw new Error(
      "the migration made other changes when it was called again; create its iterators inside the function",
    );
  }
}

/** Throws a fault of the machine, which says nothing about the function. */
function measure(writer: Connection, run: () => boolean): Run {
  const recording = writer.recording as Recording;
  const { stepCount, rowCount } = recording;
  const isComplete = run();
  if (writer.fault !== null) {
    throw writer.fault;
  }
  const steps = recording.stepCount - stepCount;
  const [at = -1, , , ...values] = (steps > 0 && recording.steps.at(-1)) || [];
  return {
    steps,
    rows: recording.rowCount - rowCount,
    failure: isComplete
      ? null
      : { text: recording.texts[at] ?? "", values: JSON.stringify(values) },
  };
}

function undone<T>(writer: Connection, scratch: Recording, work: () => T): T {
  const { db, recording, random, unreplayable } = writer;
  const { draws } = random;
  const rowid = db.prepare("SELECT CAST(last_insert_rowid() AS TEXT) AS id").get()?.["id"];
  writer.unlimited(() => db.exec("SAVEPOINT first_run"));
  writer.recording = scratch;
  const result = work();
  writer.recording = recording;
  writer.unreplayable = unreplayable;
  random.draws = draws;
  writer.unlimited(() => {
    db.exec("ROLLBACK TO first_run; RELEASE first_run; PRAGMA defer_foreign_keys = OFF");
    // A rollback restores neither `last_insert_rowid()` nor `changes()`, and a savepoint flushes full-text indexes. This step
    // gives the replay the same conditions.
    writer.script(
      `SAVEPOINT flush; RELEASE flush; REPLACE INTO _dt_rowid VALUES (${String(rowid)})`,
    );
  });
  return result;
}
