import { buffer } from "node:stream/consumers";
import { serialize } from "node:v8";
import type { Logger, SnapshotSource } from "@dt/raft";
import { MethodError, VALUE } from "../errors.ts";
import type { Backend, Migration, Storage, WriteStart } from "../replica/backend.ts";
import type { Progress } from "../replica/progress.ts";
import {
  inspectState,
  restoreValue,
  snapshotOf,
  snapshotPauseOf,
  StateCheck,
} from "@dt/raft/internal";

/** The number of values that are compared before and after a write that throws. */
const CHECK_BUDGET = 2000;
/** These checks take at most one part in this many of the time, after a burst of `CHECK_BURST_MS`. */
const CHECK_SHARE = 200;
const CHECK_BURST_MS = 20;

/** Keeps the state in memory, and reports a method or a state that breaks the rules for it. */
export class MemoryBackend implements Backend {
  readonly remedy = "If the replica stops again while a majority runs, replace the node";
  state: object;
  canSave = true;
  /** Checks the whole state around every write and read. */
  isStrict = false;
  readonly #service: string;
  readonly #logger: Logger;
  readonly #reported = new Set<string>();
  /** The checksum before the current write, or null if this write is not checked. */
  #before: number | null = null;
  /** The state before a migration that no leader has tried. It is restored if the migration throws. */
  #saved: Buffer | null = null;
  /** The state after the last trial. */
  #tried: object | null = null;
  #nextCheckMs = -Infinity;

  constructor(service: string, state: object, logger: Logger) {
    this.#service = service;
    this.state = state;
    this.#logger = logger;
  }

  attach(progress: Progress): Storage {
    return {
      takeSnapshot: () => this.#takeSnapshot(progress),
      snapshotPauseMs: () => snapshotPauseOf(this.state),
      restoreSnapshot: async (chunks) => {
        const [saved, state] = this.#decode(await buffer(chunks));
        progress.load(saved);
        this.state = state;
      },
    };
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
      this.state = copy;
    }
    return true;
  }

  keepTrial(): boolean {
    this.state = this.#tried ?? this.state;
    return this.#tried !== null;
  }

  suspendForeignKeys(): void {}

  beginWrite({ seed }: WriteStart, isMigration: boolean): void {
    const nowMs = performance.now();
    this.#saved = isMigration && typeof seed === "number" ? this.#serialized() : null;
    this.#before = null;
    this.#tried = null;
    if (!isMigration && (nowMs >= this.#nextCheckMs || this.isStrict)) {
      this.#before = this.checksum(this.isStrict ? Infinity : CHECK_BUDGET, 0);
      const fromMs = Math.max(this.#nextCheckMs, nowMs - CHECK_BURST_MS * CHECK_SHARE);
      this.#nextCheckMs = fromMs + (performance.now() - nowMs) * CHECK_SHARE;
    }
  }

  migrate(migrations: Iterable<Migration>): void {
    for (const migration of migrations) {
      (migration as (state: unknown) => void)(this.state);
    }
  }

  throwIfFaulty(): void {}

  endWrite(failed: string | null, checksum: number): number {
    if (failed !== null && this.#saved !== null) {
      this.state = restoreValue(this.#saved) as object;
    } else if (
      failed !== null &&
      this.#before !== null &&
      this.#before !== this.checksum(this.isStrict ? Infinity : CHECK_BUDGET, 0)
    ) {
      this.#report(`${failed} changed the state and then threw; the change remains`);
    }
    this.#saved = null;
    return checksum;
  }

  read<T>(method: (state: unknown) => T): T {
    const before = this.isStrict ? this.checksum(Infinity, 0) : 0;
    const result = method(this.state);
    if (this.isStrict && before !== this.checksum(Infinity, 0)) {
      this.#report("a read changed the state");
    }
    return result;
  }

  checksum(budget: number, seed: number): number {
    const { checksum, problem } = inspectState(this.state, budget, seed);
    if (problem !== null) {
      this.#report(`the state cannot be saved: ${problem}`);
    }
    return checksum;
  }

  close(): void {}

  #takeSnapshot(progress: Progress): SnapshotSource {
    const save = (): Buffer => {
      // It stays false if `serialize` throws for a value that the check has not reached.
      this.canSave = false;
      const bytes = serialize([progress.save(), this.state]);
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

  #decode(snapshot: Buffer): [progress: string, state: object] {
    try {
      return restoreValue(snapshot) as [string, object];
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

  #report(problem: string): void {
    if (!this.#reported.has(problem)) {
      this.#reported.add(problem);
      this.#logger.error(
        { service: this.#service, problem },
        "service broke a rule for state in memory",
      );
    }
  }
}
