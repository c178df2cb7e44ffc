import type { RaftCore } from "../../src/core/raft-core.ts";
import type { EntryBatch } from "../../src/entry/entry-batch.ts";
import type { EventQueue } from "./runtime/event-queue.ts";
import { type ApplyListener, RegisterMachine } from "./register-machine.ts";
import { ensure } from "./runtime/sim-failure.ts";
import type { SimMachine } from "./sim-machine.ts";
import type { SimRandom } from "./runtime/sim-random.ts";

interface ApplyHost extends ApplyListener {
  readonly core: RaftCore;
  onBatchesApplied(): void;
}

/** Applies committed entries to the state machine, from the core's memory or else from the disk. */
export class ApplyLoop {
  readonly machine = new RegisterMachine();
  readonly #process: ApplyHost;
  readonly #node: SimMachine;
  readonly #queue: EventQueue;
  readonly #random: SimRandom;
  #isBusy = false;
  #isClosed = false;

  constructor(process: ApplyHost, node: SimMachine, queue: EventQueue, random: SimRandom) {
    this.#process = process;
    this.#node = node;
    this.#queue = queue;
    this.#random = random;
  }

  /** Applies the committed entries, or starts to do so asynchronously. */
  pump(): void {
    while (!this.#isBusy && !this.#isClosed) {
      const { core } = this.#process;
      const first = this.machine.appliedIndex + 1;
      const last = core.commitIndex;
      if (first > last) {
        return;
      }
      const batches = core.tailBatches(first, last, this.#node.host.applyBytes);
      if (batches === null) {
        this.#readAndApply(first, Math.min(last, core.durableIndex));
        return;
      }
      const start = batches[0]?.firstIndex;
      const end = batches.at(-1)?.lastIndex ?? 0;
      const isRange = start === first && end >= first && end <= last;
      ensure(
        isRange,
        "tail",
        () => `tailBatches(${first}, ${last}) returned ${String(start)}..${end}`,
      );
      if (this.#node.host.applyMaxMs === 0) {
        this.#apply(batches);
      } else {
        this.#applyLater(batches);
      }
    }
  }

  /** Called when the process dies. */
  close(): void {
    this.#isClosed = true;
  }

  #applyLater(batches: readonly EntryBatch[]): void {
    this.#isBusy = true;
    this.#queue.after(this.#random.between(0, this.#node.host.applyMaxMs), () => {
      this.#isBusy = false;
      this.#apply(batches);
    });
  }

  #readAndApply(first: number, last: number): void {
    this.#isBusy = true;
    this.#node.disk.read(first, last, this.#node.host.applyBytes, (batches) => {
      this.#isBusy = false;
      if (batches.length === 0) {
        this.#queue.after(this.#node.host.tickMs, () => this.pump());
      } else {
        this.#apply(batches);
      }
    });
  }

  #apply(batches: readonly EntryBatch[]): void {
    if (this.#isClosed) {
      return;
    }
    for (const batch of batches) {
      this.machine.apply(batch, this.#process);
    }
    this.#process.onBatchesApplied();
  }
}
