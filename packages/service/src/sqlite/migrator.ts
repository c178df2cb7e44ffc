import { CONSTRAINT, Rejection } from "../errors.ts";
import type { Migration } from "../replica/backend.ts";
import type { Connection } from "./connection.ts";
import type { ForeignKeys } from "./foreign-keys.ts";
import { FunctionRuns } from "./function-runs.ts";
import { droppedTable, explainTemporary, usesForeignKeys, wordsOf } from "./sql-rules.ts";
import { foldName } from "./tables.ts";

const DEFERS = /^\s*PRAGMA\s+(?:\w+\s*\.\s*)?defer_foreign_keys\s*[=(]\s*(?:ON|TRUE|YES|1)\b/iu;
/** It also resets what the leader's check has changed: the last rowid, the count of changes, and unflushed full-text indexes. */
const END_DEFERRAL =
  "PRAGMA defer_foreign_keys = OFF; SAVEPOINT flush; RELEASE flush; REPLACE INTO _dt_rowid VALUES (0)";

/** What the trials of the pending migrations have shown. */
export class Trials {
  /** Rises when a trial fails and must start again. */
  revision = 0;
  /** Whether a migration needs foreign key actions. False is final. */
  readonly foreignKeys: Map<Migration, boolean> = new Map();
  readonly functions: FunctionRuns = new FunctionRuns();

  /** The data may have changed since the last attempt. */
  startAttempt(): void {
    this.foreignKeys.clear();
    this.functions.expire();
  }

  /** Returns the error that ends the trial. */
  restart(migration: Migration, foreignKeys?: boolean): Rejection {
    this.revision++;
    if (foreignKeys !== undefined) {
      this.foreignKeys.set(migration, foreignKeys);
    }
    return new Rejection(CONSTRAINT, "the trial of the migration must start again");
  }
}

/** Runs the migrations of one entry. In a trial, the executed statements show whether each has the right setting of foreign keys. */
export class Migrator {
  readonly #writer: Connection;
  readonly #keys: ForeignKeys;
  readonly #hasKeys: boolean;
  /** Null outside a trial. */
  readonly #trials: Trials | null;
  /** The migrations that ran without foreign keys although no statement needed that. */
  readonly #undecided: Migration[] = [];
  #hasDropped = false;

  constructor(writer: Connection, keys: ForeignKeys, hasKeys: boolean, trials: Trials | null) {
    this.#writer = writer;
    this.#keys = keys;
    this.#hasKeys = hasKeys;
    this.#trials = trials;
  }

  run(migrations: Iterable<Migration>): void {
    for (const migration of migrations) {
      this.#retryingWithKeys(() => this.#run(migration));
    }
  }

  checkRows(): void {
    if (!this.#hasKeys) {
      this.#retryingWithKeys(() => this.#keys.checkAllRows(this.#hasDropped));
    }
  }

  /** A missing cascade may be the cause of a violation. */
  #retryingWithKeys(work: () => void): void {
    const revision = this.#trials?.revision;
    try {
      work();
    } catch (error) {
      if (isViolation(error) && revision === this.#trials?.revision) {
        this.#undecided.forEach((each) => this.#trials?.restart(each, true));
      }
      throw error;
    }
  }

  #run(migration: Migration): void {
    const [writer, trials] = [this.#writer, this.#trials];
    const hasEffects = writer.recording !== null;
    const seen = this.#watch();
    let failure: { readonly error: unknown } | null = null;
    let isValid = true;
    try {
      if (typeof migration === "string") {
        writer.script(migration);
      } else if (trials !== null && hasEffects) {
        isValid = trials.functions.run(migration, writer);
      } else {
        migration(writer.database as never);
      }
      if (seen.defers && isValid) {
        writer.unlimited(() => this.#keys.checkDeferred());
        writer.runPrivileged(END_DEFERRAL);
      }
    } catch (error) {
      failure = { error: explainTemporary(error, seen.lastText) };
    }
    writer.onText = writer.onUpdate = null;
    if (trials !== null) {
      const needsKeysOff = seen.needsKeysOff || seen.children.size > 0;
      const decision = trials.foreignKeys.get(migration);
      // A migration that fails with foreign keys may rely on its text to turn them off.
      if (this.#hasKeys && (needsKeysOff || (decision === true && isViolation(failure?.error)))) {
        throw trials.restart(migration, false);
      }
      if (!isValid) {
        throw trials.restart(migration);
      }
      if (!this.#hasKeys && hasEffects && !needsKeysOff && decision === undefined) {
        if (writer.unlimited(() => this.#keys.missesUpdate(seen.updated))) {
          throw trials.restart(migration, true);
        }
        this.#undecided.push(migration);
      }
    }
    if (failure !== null) {
      throw failure.error;
    }
  }

  #watch(): Seen {
    const writer = this.#writer;
    const hasEffects = writer.recording !== null;
    const [children, updated] = [new Set<string>(), new Set<string>()];
    const seen = { lastText: "", defers: false, needsKeysOff: false, children, updated };
    writer.forgetStatements();
    writer.onUpdate = (table, column) => updated.add(foldName(`${table}.${column}`));
    writer.onText = (sql) => {
      const words = wordsOf(sql);
      seen.lastText = sql;
      if (writer.hasExactLevel && this.#hasKeys && DEFERS.test(words)) {
        seen.defers = true;
        writer.runPrivileged("PRAGMA defer_foreign_keys = ON");
      }
      const table = hasEffects ? droppedTable(sql) : null;
      if (table === null) {
        seen.needsKeysOff ||=
          (children.size > 0 && !/^\s*DROP\b[^;]*(?:;\s*)?$/iu.test(words)) ||
          !usesForeignKeys(words, hasEffects);
      } else {
        this.#hasDropped = true;
        writer
          .unlimited(() => this.#keys.dependentsOf(table))
          .forEach((each) => children.add(foldName(each)));
        children.delete(foldName(table));
      }
      if (seen.needsKeysOff && this.#hasKeys && this.#trials !== null) {
        throw new Error("the migration starts again without foreign keys");
      }
    };
    return seen;
  }
}

/** What the statements of one migration have done. */
interface Seen {
  readonly lastText: string;
  readonly defers: boolean;
  readonly needsKeysOff: boolean;
  /** The tables whose rows refer to a dropped table. That is harmless only if the next statements drop them too. */
  readonly children: ReadonlySet<string>;
  /** Each assigned `table.column`. */
  readonly updated: ReadonlySet<string>;
}

function isViolation(error: unknown): boolean {
  return error instanceof Rejection && error.code === CONSTRAINT;
}
