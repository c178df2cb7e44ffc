// Hot path: per flush. Bench: dt bench log --groups 100.
import { WriteQueue } from "./write-queue.ts";

/** The reports of all logs share one microtask, because a microtask per log would cost as much as the reports. */
let due: Reports[] = [];

/** Completed writes. Calls their callbacks in order, each with its `rejection`. */
export class Reports extends WriteQueue {
  #isRunning = false;

  /** Reports all writes, including those added in the meantime. */
  run(): void {
    if (this.#isRunning) {
      return;
    }
    this.#isRunning = true;
    try {
      for (let item = this.shift(); item !== null; item = this.shift()) {
        item.done(item.rejection);
      }
    } finally {
      this.#isRunning = false;
      this.runSoon();
    }
  }

  /** Reports all writes after the current task. */
  runSoon(): void {
    if (this.first !== null && due.push(this) === 1) {
      queueMicrotask(runDue);
    }
  }
}

/** A callback that throws does not block the other logs. */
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
