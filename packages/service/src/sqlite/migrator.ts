import { CONSTRAINT, Rejection } from "../errors.ts";
import type { Migration, MigrationContext } from "../replica/backend.ts";
import type { Connection } from "./connection.ts";
import type { ForeignKeys } from "./foreign-keys.ts";
import { FunctionRuns } from "./function-runs.ts";
import { droppedTable, explainTemporary, usesForeignKeys, wordsOf } from "./sql-rules.ts";
import { foldName } from "./tables.ts";
import { importedBytes } from "./import-database.ts";

const DEFERS = /^\s*PRAGMA\s+(?:\w+\s*\.\s*)?defer_foreign_keys\s*[=(]\s*(?:ON|TRUE|YES|1)\b/iu;
const CHANGES_ROWS = /\b(?<!\bON\s+)(?:DELETE|UPDATE|REPLACE)\b/iu;

/** What the trials of the pending migrations have shown. */
export class Trials {
  /** Rises when a trial fails and must start again. */
  revision = 0;
  readonly withoutForeignKeys: Set<Migration> = new Set();
  readonly functions: FunctionRuns = new FunctionRuns();

  /** Returns the error that ends the trial. */
  restart(): Rejection {
    this.revision++;
    return new Rejection(CONSTRAINT, "the trial of the migration must start again");
  }
}

/** Runs the migrations of one entry. A trial with foreign keys starts again if a statement needs them off. */
export class Migrator {
  readonly #writer: Connection;
  readonly #keys: ForeignKeys;
  readonly #hasKeys: boolean;
  /** Null outside a trial. */
  readonly #trials: Trials | null;
  #hasDropped = false;

  constructor(writer: Connection, keys: ForeignKeys, hasKeys: boolean, trials: Trials | null) {
    this.#writer = writer;
    this.#keys = keys;
    this.#hasKeys = hasKeys;
    this.#trials = trials;
  }

  checkRows(): void {
    if (!this.#hasKeys) {
      this.#keys.checkAllRows(this.#hasDropped);
    }
  }

  run(migration: Migration, context: MigrationContext): void {
    const [writer, trials] = [this.#writer, this.#trials];
    const hasEffects = writer.recording !== null;
    const mayDefer = context.isExact && hasEffects && writer.hasExactLevel;
    // A function that runs to its end can be replayed, although it has consumed its input.
    const runsToEnd =
      context.isExact && typeof migration !== "string" && importedBytes(migration) === 0;
    const seen = this.#watch(mayDefer, runsToEnd);
    let failure: { readonly error: unknown } | null = null;
    let isValid = true;
    try {
      if (typeof migration === "string") {
        writer.script(migration);
      } else if (trials !== null && hasEffects) {
        isValid = trials.functions.run(migration, writer, context);
      } else {
        migration(writer.database as never);
      }
    } catch (error) {
      failure = { error: explainTemporary(error, seen.lastText) };
    }
    writer.onText = null;
    const needsKeysOff = seen.needsKeysOff || seen.children.size > 0;
    if (trials !== null && this.#hasKeys && needsKeysOff) {
      trials.withoutForeignKeys.add(migration);
      trials.functions.noteInterruption(context.number);
      isValid = false;
    }
    if (trials !== null && !isValid) {
      throw trials.restart();
    }
    if (failure !== null) {
      throw seen.defers && !mayDefer ? explainDeferral(failure.error) : failure.error;
    }
    if (seen.defers && mayDefer) {
      writer.unlimited(() => this.#keys.checkAllRows(false));
      writer.runPrivileged("PRAGMA defer_foreign_keys = OFF");
    }
    const isOffByText = hasEffects && !context.isExact && !this.#hasKeys && !needsKeysOff;
    if (isOffByText && seen.changesRows && writer.unlimited(() => this.#keys.hasActions())) {
      context.warn(
        "runs without ON DELETE and ON UPDATE actions, because its text has DROP TABLE or foreign_keys = OFF; exactMigrations runs them, which can change its result unless it executes that pragma",
      );
    }
  }

  #watch(mayDefer: boolean, runsToEnd: boolean): Seen {
    const writer = this.#writer;
    const hasEffects = writer.recording !== null;
    const children = new Set<string>();
    const seen = { lastText: "", defers: false, needsKeysOff: false, changesRows: false, children };
    writer.forgetStatements();
    writer.onText = (sql) => {
      const words = wordsOf(sql);
      seen.lastText = sql;
      seen.changesRows ||= CHANGES_ROWS.test(words);
      if (hasEffects && this.#hasKeys && DEFERS.test(words)) {
        seen.defers = true;
        if (mayDefer) {
          writer.runPrivileged("PRAGMA defer_foreign_keys = ON");
        }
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
      if (seen.needsKeysOff && this.#hasKeys && this.#trials !== null && !runsToEnd) {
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
  readonly changesRows: boolean;
  /** The tables whose rows refer to a dropped table. That is harmless only if the next statements drop them too. */
  readonly children: ReadonlySet<string>;
}

function explainDeferral(cause: unknown): unknown {
  const hint = "defer_foreign_keys needs exactMigrations and feature level 6";
  return cause instanceof Rejection && cause.code === CONSTRAINT
    ? new Rejection(CONSTRAINT, `${cause.message}; ${hint}`, { cause })
    : cause;
}
