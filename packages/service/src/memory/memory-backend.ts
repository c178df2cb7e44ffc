import { buffer } from "node:stream/consumers";
import { serialize } from "node:v8";
import { ignore, isPromise } from "@dt/codec/internal";
import type { SnapshotSource } from "@dt/raft";
import {
  ChangeLog,
  classOf,
  inspectState,
  type FieldTree,
  type PendingParts,
  restoreValue,
  snapshotOf,
  snapshotPauseOf,
  StateCheck,
} from "@dt/raft/internal";
import { MethodError, Rejection, VALUE } from "../errors.ts";
import type { Backend, Migration, Storage, WriteStart } from "../replica/backend.ts";
import type { Progress } from "../replica/progress.ts";

/** The encoded result of a write; or the capabilities that an upgrade enables, and `ChangeLog.fields`. */
export type Note = string | readonly [enables: readonly string[], fields: FieldTree];

type Snapshot = [
  progress: string,
  state: object,
  pendingParts?: PendingParts | null,
  fields?: FieldTree,
];

/** Keeps the state in memory. */
export class MemoryBackend implements Backend {
  readonly remedy = "If the replica stops again while a majority runs, replace the node";
  readonly log: ChangeLog<object, Note>;
  canSave = true;
  readonly #service: string;
  /** The state before a migration that no leader has tried. It is restored if the migration throws. */
  #saved: Buffer | null = null;
  /** The state after the last trial. */
  #tried: object | null = null;
  /** Migrations run on a copy, which is made when the first one starts. */
  #isOnCopy = false;

  constructor(service: string, initial: () => object) {
    this.#service = service;
    this.log = new ChangeLog(initial, (message) => new Rejection(VALUE, message));
  }

  get state(): object {
    return this.log.state;
  }

  attach(progress: Progress): Storage {
    return {
      takeSnapshot: () => this.#takeSnapshot(progress),
      snapshotPauseMs: () => snapshotPauseOf(this.state),
      restoreSnapshot: async (chunks) => {
        const [saved, state, pendingParts = null, fields = this.log.fields] = this.#decode(
          await buffer(chunks),
        );
        progress.load(saved);
        Object.assign(this.log, { state, head: progress.head, pendingParts, fields });
      },
    };
  }

  /** Runs `work`, whose migrations change a copy of the state. */
  onCopy<T>(work: () => T): T {
    const { state } = this.log;
    this.#isOnCopy = true;
    try {
      return work();
    } finally {
      this.#isOnCopy = false;
      this.log.state = state;
    }
  }

  tryOut(work: () => void): boolean {
    const saved = this.#serialized();
    if (saved === null) {
      return false;
    }
    const copy = restoreValue(saved) as object;
    try {
      work();
      this.#tried = this.state;
    } finally {
      this.log.state = copy;
    }
    return true;
  }

  keepTrial(): boolean {
    this.log.state = this.#tried ?? this.state;
    return this.#tried !== null;
  }

  suspendForeignKeys(): void {}

  beginWrite({ seed }: WriteStart, isMigration: boolean): void {
    this.#saved = isMigration && typeof seed === "number" ? this.#serialized() : null;
    this.#tried = null;
  }

  migrate(migrations: Iterable<Migration>): void {
    const { log, state } = this;
    for (const migration of migrations) {
      if (this.#isOnCopy && log.state === state) {
        log.state = log.copy();
      }
      const result = (migration as (state: unknown) => unknown)(log.state);
      if (this.#isOnCopy) {
        checkMigrated(result, log.state);
      }
    }
  }

  throwIfFaulty(): void {}

  endWrite(failed: string | null, checksum: number): number {
    if (failed !== null && this.#saved !== null) {
      this.log.state = restoreValue(this.#saved) as object;
    }
    this.#saved = null;
    return checksum;
  }

  read<T>(method: (state: unknown) => T): T {
    return this.log.read(method);
  }

  checksum(budget: number, seed: number): number {
    return inspectState(this.state, budget, seed).checksum;
  }

  close(): void {}

  #takeSnapshot(progress: Progress): SnapshotSource {
    const save = (): Buffer => {
      // It stays false if `serialize` throws for a value that the check has not reached.
      this.canSave = false;
      const { state, pendingParts, fields } = this.log;
      const bytes = serialize([
        progress.save(),
        state,
        ...(progress.hasEffects ? [pendingParts, fields] : []),
      ]);
      this.canSave = true;
      return bytes;
    };
    return snapshotOf(this.state, save, (problem) => {
      this.canSave = false;
      return new MethodError(
        VALUE,
        `cannot save the state of ${this.#service}, so its log is kept: ${problem}`,
      );
    });
  }

  #decode(snapshot: Buffer): Snapshot {
    try {
      return restoreValue(snapshot) as Snapshot;
    } catch (cause) {
      if (!(cause instanceof RangeError)) {
        throw cause;
      }
      // 0.3.0 accepted any depth.
      const message = `the snapshot of ${this.#service} links its objects too deeply; start Node with --stack-size=7000, and link them by id`;
      throw new MethodError(VALUE, message, { cause });
    }
  }

  /** Null if a copy would differ from the state. */
  #serialized(): Buffer | null {
    return new StateCheck(this.state).step(Infinity) === null ? serialize(this.state) : null;
  }
}

/** Rejects the result of a migration that expects it to replace the state, or to be awaited. An assignment may return a part of the state. */
function checkMigrated(result: unknown, state: object): void {
  if (isPromise(result)) {
    // The migration fails for the promise itself. Its rejection must not end the process.
    result.then(ignore, ignore);
    throw new Rejection(VALUE, "a migration returned a promise; it must be synchronous");
  }
  if (typeof result === "object" && result !== null && classOf(result) === classOf(state)) {
    const check = new StateCheck(state);
    if (check.step(Infinity) === null && !check.hasReached(result)) {
      const remedy = "change the state in place, and return nothing";
      throw new Rejection(VALUE, `a migration returned a new state; ${remedy}`);
    }
  }
}
