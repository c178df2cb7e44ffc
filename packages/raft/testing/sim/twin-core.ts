import type { Input } from "../../src/core/input.ts";
import type { Output } from "../../src/core/output.ts";
import type { RaftCore } from "../../src/core/raft-core.ts";
import { ensure } from "./runtime/sim-failure.ts";

/** The number of outputs for which a clone is compared with its original. */
const COMPARED_OUTPUTS = 20;

/**
 * A core that can be replaced by its clone. The original receives the same inputs for a while, so a
 * clone with missing or shared state is detected when they diverge.
 */
export class TwinCore {
  #core: RaftCore;
  #original: RaftCore | null = null;
  #compared = 0;

  constructor(core: RaftCore) {
    this.#core = core;
  }

  get core(): RaftCore {
    return this.#core;
  }

  step(input: Input, nowMs: number, wallMs: number): void {
    this.#core.step(input, nowMs, wallMs);
    this.#original?.step(input, nowMs, wallMs);
  }

  take(): Output {
    const output = this.#core.take();
    if (this.#original !== null) {
      this.#original.take();
      this.#compare(this.#original);
    }
    return output;
  }

  /** Replaces the core with its clone. */
  cloneNow(): void {
    this.#original = this.#core;
    this.#core = this.#core.clone();
    this.#compared = 0;
    this.#compare(this.#original);
  }

  #compare(original: RaftCore): void {
    ensure(
      original.digest() === this.#core.digest(),
      "clone",
      "a clone diverged from its original",
    );
    this.#compared++;
    if (this.#compared > COMPARED_OUTPUTS) {
      this.#original = null;
    }
  }
}
