import { asError } from "@dt/codec/internal";
import type { Write } from "../../core/output.ts";
import type { RaftLog } from "../../log/raft-log.ts";

interface HeldWrite {
  readonly write: Write;
  readonly done: (error: Error | null) => void;
}

/**
 * Passes writes to the log. A write at a higher feature level waits until the log has durably recorded that level,
 * which keeps older versions from opening it. If that fails for lack of space, the writes fail too and can be retried.
 */
export class LevelGate implements Pick<RaftLog, "write"> {
  readonly #log: RaftLog;
  #promised: number;
  #wanted = 0;
  #isRaising = false;
  #held: HeldWrite[] = [];

  constructor(log: RaftLog) {
    this.#log = log;
    this.#promised = log.raiseLevel === undefined ? Infinity : 0;
  }

  /** Declares that subsequent writes contain entries of this feature level. */
  raise(level: number): void {
    this.#wanted = Math.max(this.#wanted, level);
  }

  write(write: Write, done: (error: Error | null) => void): void {
    if (this.#wanted <= this.#promised && !this.#isRaising) {
      this.#log.write(write, done);
      return;
    }
    this.#held.push({ write, done });
    if (!this.#isRaising) {
      this.#promise(this.#wanted);
    }
  }

  #promise(level: number): void {
    this.#isRaising = true;
    const raised = this.#log.raiseLevel?.(level) ?? Promise.resolve();
    raised.then(
      () => {
        this.#isRaising = false;
        this.#promised = level;
        for (const { write, done } of this.#takeHeld()) {
          this.write(write, done);
        }
      },
      (error: unknown) => {
        this.#isRaising = false;
        const reason = asError(error);
        for (const { done } of this.#takeHeld()) {
          done(reason);
        }
      },
    );
  }

  #takeHeld(): HeldWrite[] {
    const held = this.#held;
    this.#held = [];
    return held;
  }
}
