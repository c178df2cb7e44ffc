import { randomBytes } from "node:crypto";
import { MAX_LOST_RANGES, type TakeId } from "../../command/work.ts";

/** Numbers a worker's takes from one partition, of which one is in flight at a time, and remembers those without a response. */
export class TakeIds {
  readonly #workerId = randomBytes(6).readUIntBE(0, 6);
  #sent = 0;
  #received = 0;
  #lastWithJobs = 0;
  /** Reported ranges stay, because a delayed take may still reach a later leader. */
  #lost: TakeId["lost"] = [];

  /** Call only when no response to an earlier id can arrive. */
  next(): TakeId {
    if (this.#received < this.#sent) {
      const first = this.#lastWithJobs + 1;
      const earlier = this.#lost.filter(([from]) => from < first).slice(1 - MAX_LOST_RANGES);
      this.#lost = [...earlier, [first, this.#sent]];
    }
    return { workerId: this.#workerId, sequence: ++this.#sent, lost: this.#lost };
  }

  /** Call with the response to the last transmission. */
  received(jobCount: number): void {
    this.#received = this.#sent;
    if (jobCount > 0) {
      this.#lastWithJobs = this.#sent;
    }
  }
}
