import { buffer } from "node:stream/consumers";
import { deserialize, serialize } from "node:v8";
import type { Logger } from "@dt/raft";
import { MethodError, VALUE } from "../errors.ts";
import type { Backend, Progress, Storage } from "../replica/backend.ts";
import { inspectState } from "./inspect-state.ts";

/** The number of values that are compared before and after a write that throws. */
const CHECK_BUDGET = 2000;
/** These checks take at most one part in this many of the time, after a burst of `CHECK_BURST_MS`. */
const CHECK_SHARE = 200;
const CHECK_BURST_MS = 20;

/** Keeps the state in memory, and reports a method or a state that breaks the rules for it. */
export class MemoryBackend implements Backend {
  state: object;
  /** Checks the whole state around every write. */
  isStrict = false;
  readonly #service: string;
  readonly #logger: Logger;
  readonly #reported = new Set<string>();
  /** The checksum before the current write, or null if this write is not checked. */
  #before: number | null = null;
  /** The state before a migration, which is restored if the migration throws. */
  #saved: Buffer | null = null;
  #nextCheckMs = -Infinity;

  constructor(service: string, state: object, logger: Logger) {
    this.#service = service;
    this.state = state;
    this.#logger = logger;
  }

  attach(progress: Progress): Storage {
    return {
      takeSnapshot: () => {
        const { problem } = inspectState(this.state);
        if (problem !== null) {
          throw new MethodError(VALUE, `cannot save the state of ${this.#service}: ${problem}`);
        }
        let rest = serialize([progress.save(), this.state]);
        return {
          next(maxBytes) {
            const chunk = rest.subarray(0, maxBytes);
            rest = rest.subarray(maxBytes);
            return chunk.length > 0 ? chunk : null;
          },
          close() {},
        };
      },
      restoreSnapshot: async (chunks) => {
        const [saved, state] = deserialize(await buffer(chunks)) as [string, object];
        progress.load(saved);
        this.state = state;
      },
    };
  }

  beginWrite(_entry: unknown, isMigration: boolean): void {
    const nowMs = performance.now();
    const canSave = isMigration && inspectState(this.state).problem === null;
    this.#saved = canSave ? serialize(this.state) : null;
    this.#before = null;
    if (!isMigration && (nowMs >= this.#nextCheckMs || this.isStrict)) {
      this.#before = this.checksum(this.isStrict ? Infinity : CHECK_BUDGET, 0);
      const fromMs = Math.max(this.#nextCheckMs, nowMs - CHECK_BURST_MS * CHECK_SHARE);
      this.#nextCheckMs = fromMs + (performance.now() - nowMs) * CHECK_SHARE;
    }
  }

  migrate(state: unknown, migration: string | ((state: never) => void)): void {
    (migration as (state: unknown) => void)(state);
  }

  throwIfFaulty(): void {}

  endWrite(failed: string | null, checksum: number): number {
    if (failed !== null && this.#saved !== null) {
      this.state = deserialize(this.#saved) as object;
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
    return method(this.state);
  }

  checksum(budget: number, seed: number): number {
    const { checksum, problem } = inspectState(this.state, budget, seed);
    if (problem !== null) {
      this.#report(`the state cannot be saved: ${problem}`);
    }
    return checksum;
  }

  close(): void {}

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
