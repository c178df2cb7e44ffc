import type { GivenJob, TakeId } from "../../../command/work.ts";
import type { WorkQueue } from "../../../partition/work-queues.ts";
import type { WorkPlan } from "../plan/work-plan.ts";

/** Distinguishes these `next` notes from those of `runNow`. */
const PREFIX = "take ";
/** How long a new leader waits for the workers' reports before it redelivers expired leases. */
const GRACE_MS = 2000;
/** A worker that is forgotten at this limit costs one more scan. */
const MAX_WORKERS = 10_000;

/** Records the jobs of each take in the log, and returns them to the queue if the worker reports that they never arrived. */
export class LostTakes {
  /** For each worker, the last lost take that this leader has handled. */
  readonly #handled = new Map<number, number>();
  #graceEndMs = 0;

  get awaitsReports(): boolean {
    return performance.now() < this.#graceEndMs;
  }

  /** Call when a plan has failed. */
  reset(): void {
    this.#handled.clear();
  }

  /** Call when the queue has changes for which this node has sent no responses. */
  takeOver(queue: WorkQueue | undefined): void {
    this.reset();
    const notes = [...(queue?.control?.notes.next.all.values() ?? [])];
    if (notes.some(({ text }) => text.startsWith(PREFIX))) {
      this.#graceEndMs = performance.now() + GRACE_MS;
    }
  }

  /**
   * Adds the note `take WORKER SEQUENCE`, followed by each job's distance from the last one and its `tries`. The note
   * ends with its job, so it belongs to the last one, which is also the last to be trimmed or redelivered.
   */
  record(plan: WorkPlan, { workerId, sequence }: TakeId, jobs: readonly GivenJob[]): void {
    if (jobs.length > 0) {
      const last = jobs.reduce((max, { offset }) => Math.max(max, offset), 0);
      const numbers = [sequence];
      jobs.forEach(({ offset, tries }) => numbers.push(last - offset, tries));
      plan.control.noteNext(last, `${PREFIX}${workerId} ${numbers.join(" ")}`);
    }
  }

  /** Whether the take arrives after its worker has reported it as lost. */
  isLost({ workerId, sequence }: TakeId): boolean {
    return sequence <= (this.#handled.get(workerId) ?? 0);
  }

  /** Puts the jobs of the worker's lost takes at the front of the queue. Returns whether there were any. */
  release(plan: WorkPlan, { workerId, lost }: TakeId): boolean {
    const lastLost = lost.at(-1)?.[1] ?? 0;
    if (lastLost <= (this.#handled.get(workerId) ?? 0)) {
      return false;
    }
    if (this.#handled.size >= MAX_WORKERS) {
      this.reset();
    }
    this.#handled.set(workerId, lastLost);
    const prefix = `${PREFIX}${workerId} `;
    let hasReleased = false;
    for (const [last, text] of plan.control.nextNotes(prefix)) {
      const [sequence = 0, ...numbers] = text.slice(prefix.length).split(" ").map(Number);
      const isLost = lost.some(([from, to]) => from <= sequence && sequence <= to);
      for (let at = 0; isLost && at < numbers.length; at += 2) {
        const offset = last - (numbers[at] as number);
        const job = plan.find(offset);
        if (job?.isLeased === true && job.tries === numbers[at + 1]) {
          plan.settle({ offset, tries: job.tries, pauseMs: 0, kind: "postponed" });
          plan.control.setNext(offset, job.tries);
          hasReleased = true;
        }
      }
    }
    return hasReleased;
  }
}
