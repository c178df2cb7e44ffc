import type { Given, GivenJob, TakeRequest } from "../../../command/work.ts";
import type { BatchFinder, OpenBatch } from "./open-batch.ts";
import { MAX_OPEN, type WorkPlan } from "../plan/work-plan.ts";

/** No more messages are added to a response of this size. */
const RESPONSE_BYTES = 1 << 20;
/** No more batches are opened for a response after this many bytes. The worker then asks again. */
const MAX_OPENED_BYTES = 32 << 20;

/** The messages of one response. */
export class TakeResponse {
  readonly leaseMs: number;
  readonly #plan: WorkPlan;
  readonly #count: number;
  readonly #countsStalls: boolean;
  readonly #jobs: GivenJob[] = [];
  readonly #batches: Buffer[] = [];
  #bytes = 0;
  #openedBytes = 0;
  /** The messages of the last batch, which are not copied yet. */
  #last: { readonly batch: OpenBatch; readonly offsets: number[] } | null = null;

  constructor(plan: WorkPlan, { count, leaseMs, countsStalls = false }: TakeRequest) {
    this.leaseMs = leaseMs;
    this.#plan = plan;
    this.#count = count;
    this.#countsStalls = countsStalls;
  }

  /** Whether another job fits. */
  get hasRoom(): boolean {
    return this.#jobs.length < this.#count && this.#bytes < RESPONSE_BYTES;
  }

  /** Whether another job fits, and the queue's limits allow it. */
  get isOpen(): boolean {
    return this.hasRoom && this.#plan.mayStart;
  }

  get mayOpen(): boolean {
    return this.#openedBytes < MAX_OPENED_BYTES;
  }

  /** Whether more jobs may be read and added to the open jobs. */
  get wantsMore(): boolean {
    return this.isOpen && this.mayOpen && this.#plan.openCount < MAX_OPEN;
  }

  async open(finder: Pick<BatchFinder, "find">, offset: number): Promise<OpenBatch | null> {
    // The response must not retain the previous batch while the next one is decompressed.
    this.#pick();
    const batch = await finder.find(offset);
    this.#openedBytes += batch?.cost ?? 0;
    return batch;
  }

  /** Leases a job. Without a batch, its message was deleted, and the job is dropped. */
  add(batch: OpenBatch | null, offset: number): void {
    if (batch === null) {
      this.#plan.drop(offset);
      return;
    }
    this.#last ??= { batch, offsets: [] };
    this.#last.offsets.push(offset);
    this.#jobs.push(this.#plan.give(offset, this.leaseMs, this.#countsStalls));
    this.#bytes += batch.byteLength(offset);
  }

  toGiven(): Given {
    this.#pick();
    return { jobs: this.#jobs, batches: this.#batches };
  }

  /** Copies the messages out of the last batch. */
  #pick(): void {
    if (this.#last !== null) {
      this.#batches.push(this.#last.batch.pick(this.#last.offsets));
      this.#last = null;
    }
  }
}
