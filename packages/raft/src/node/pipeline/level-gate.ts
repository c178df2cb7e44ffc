import type { Write } from "../../core/output.ts";
import type { RaftLog } from "../../log/raft-log.ts";

interface HeldWrite {
  readonly write: Write;
  readonly done: (error: Error | null) => void;
}

/**
 * Lets writes through to a log. Those that come with a higher level wait until the log keeps away software that knows
 * less; where the disk has no room to note it, they are refused as writes are, and may come again.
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

  /** Writes from now on hold entries of this level. */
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
        const reason = error instanceof Error ? error : new Error(String(error));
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
