// Hot path: per flush. Bench: dt bench log --groups 100.
import { WriteQueue } from "./write-queue.ts";

/** Those of all logs that run when the present task has ended: a microtask for each would cost as much as its reports. */
let due: Reports[] = [];

/** Finished writes. Tells their owners what became of them, in order, each with its `refusal`. */
export class Reports extends WriteQueue {
  #isRunning = false;

  /** Reports everything, also what is added meanwhile. */
  run(): void {
    if (this.#isRunning) {
      return;
    }
    this.#isRunning = true;
    try {
      for (let item = this.shift(); item !== null; item = this.shift()) {
        item.done(item.refusal);
      }
    } finally {
      this.#isRunning = false;
      this.runSoon();
    }
  }

  /** Reports everything once the running task has ended. */
  runSoon(): void {
    if (this.first !== null && due.push(this) === 1) {
      queueMicrotask(runDue);
    }
  }
}

/** An owner that throws holds up no other. */
function runDue(): void {
  const all = due;
  due = [];
  let at = 0;
  try {
    while (at < all.length) {
      all[at++]?.run();
    }
  } finally {
    all.slice(at).forEach((reports) => reports.runSoon());
  }
}
