import { CONSTRAINT, Rejection } from "../errors.ts";
import type { Migration } from "../replica/backend.ts";
import type { Change, Connection } from "./connection.ts";
import type { ForeignKeys } from "./foreign-keys.ts";
import { isRepeatable, runTwice } from "./function-check.ts";
import { isImport } from "./import-database.ts";
import { droppedTable, explainTemporary, pragmaValues, wordsOf } from "./sql-rules.ts";
import { foldName } from "./tables.ts";

/** What the trials of the pending migrations have shown. */
export class Trials {
  /** Rises when a trial fails and must start again. */
  revision = 0;
  readonly withoutForeignKeys: Set<Migration> = new Set();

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

  run(migration: Migration): void {
    const [writer, trials] = [this.#writer, this.#trials];
    const hasEffects = writer.recording !== null;
    const isUnproven =
      hasEffects &&
      typeof migration !== "string" &&
      !isImport(migration) &&
      !isRepeatable(migration);
    let seen!: Seen;
    if (isUnproven) {
      // An interrupted run could hide that it has consumed an iterator.
      runTwice(migration, writer, () => (seen = this.#watch(migration, false)).failure === null);
    } else {
      seen = this.#watch(migration, trials !== null && this.#hasKeys);
    }
    if (trials !== null && this.#hasKeys && (seen.needsKeysOff || seen.children.size > 0)) {
      trials.withoutForeignKeys.add(migration);
      throw trials.restart();
    }
    if (seen.failure !== null) {
      throw seen.failure.error;
    }
    if (seen.lostAction !== null) {
      throw new Rejection(
        CONSTRAINT,
        `PRAGMA foreign_keys = ON cannot take effect within a migration, so ${seen.lostAction}; move the later statements to a migration of their own`,
      );
    }
    if (seen.defers) {
      writer.unlimited(() => this.#keys.checkAllRows(false));
      writer.runPrivileged("PRAGMA defer_foreign_keys = OFF");
    }
  }

  /** Runs the migration once. With `mayInterrupt`, it ends at the first statement that needs foreign keys off. */
  #watch(migration: Migration, mayInterrupt: boolean): Seen {
    const writer = this.#writer;
    const seen = new Seen();
    writer.forgetStatements();
    writer.onText = (sql) => {
      this.#findLostAction(seen);
      this.#note(sql, seen);
      if (seen.needsKeysOff && mayInterrupt) {
        throw new Error("the migration starts again without foreign keys");
      }
    };
    try {
      if (typeof migration === "string") {
        writer.script(migration);
      } else {
        migration(writer.database as never);
      }
      this.#findLostAction(seen);
    } catch (error) {
      seen.failure = { error: explainTemporary(error, seen.lastText) };
    }
    writer.onText = writer.onChange = null;
    return seen;
  }

  #note(sql: string, seen: Seen): void {
    const writer = this.#writer;
    const { children } = seen;
    const words = wordsOf(sql);
    const keys = pragmaValues(words, "foreign_keys");
    seen.lastText = sql;
    seen.needsKeysOff ||= keys.includes(false);
    // A migration in a log of inputs keeps the rules under which it was logged.
    if (writer.recording === null) {
      return;
    }
    if (this.#hasKeys && pragmaValues(words, "defer_foreign_keys").includes(true)) {
      seen.defers = true;
      writer.runPrivileged("PRAGMA defer_foreign_keys = ON");
    }
    if (!this.#hasKeys && keys.length > 0) {
      // The authorizer sees a statement only when it is compiled.
      writer.forgetStatements();
      writer.onChange = keys.at(-1) ? (change) => void seen.changes.push(change) : null;
    }
    const table = droppedTable(sql);
    if (table === null) {
      seen.needsKeysOff ||= children.size > 0 && !/^\s*DROP\b[^;]*(?:;\s*)?$/iu.test(words);
    } else {
      this.#hasDropped = true;
      writer
        .unlimited(() => this.#keys.dependentsOf(table))
        .forEach((each) => children.add(foldName(each)));
      children.delete(foldName(table));
    }
  }

  /** Examines the changes of the last text. A table that it has dropped no longer counts, because its child rows are meant to stay. */
  #findLostAction(seen: Seen): void {
    for (const change of seen.changes.splice(0)) {
      const replaces = /\bOR\s+REPLACE\b|\bREPLACE\s+INTO\b/iu.test(wordsOf(seen.lastText));
      const child = this.#writer.unlimited(() => this.#keys.childWithAction(change, replaces));
      if (child !== null) {
        seen.lostAction ??= `a change of ${change.table} would not reach ${child}`;
      }
    }
  }
}

/** What the statements of one run of a migration have done. */
class Seen {
  lastText = "";
  defers = false;
  needsKeysOff = false;
  /** The tables whose rows refer to a dropped table. That is harmless only if the next statements drop them too. */
  readonly children = new Set<string>();
  /** What the last text has changed without foreign keys, although the migration has turned them on again. */
  readonly changes: Change[] = [];
  lostAction: string | null = null;
  failure: { readonly error: unknown } | null = null;
}
