import type { Clock } from "@dt/fiber";
import type { IoId } from "../../core/log/log-state.ts";
import type { Write } from "../../core/output.ts";
import { isNoSpace, type RaftLog } from "../../log/raft-log.ts";
import { DiskLatency } from "../disk/disk-latency.ts";
import { byteLength } from "../../entry/entry-batch.ts";

export interface WriteListener {
  /** This write, and so every earlier one, is durable. */
  onPersisted(io: IoId): void;
}

export interface WriteStageEvents {
  /** The disk is full: everything outstanding is kept and will be tried again. */
  onNoSpace(error: Error): void;
  /** The first write after a full disk went through. */
  onSpaceReturned(): void;
  /** The log is poisoned. Called once. */
  onFailed(error: Error): void;
}

/**
 * Hands the core's writes to the log in order. A write refused because the disk is full stays first in line
 * and is repeated by `retry`; any other error is final.
 */
export class WriteStage {
  listener: WriteListener | null = null;
  readonly #log: Pick<RaftLog, "write">;
  readonly #events: WriteStageEvents;
  /** Refused for lack of space, oldest first; while there are any, nothing new goes to the log. */
  #refused: Write[] = [];
  /** Submitted while there are refused ones; behind them. */
  #held: Write[] = [];
  readonly #pace = new DiskLatency();
  readonly #clock: Pick<Clock, "nowMs">;
  #bytes = 0;
  /** Bytes of all entries so far. */
  totalBytes = 0;
  #isFull = false;
  #failed = false;

  constructor(log: Pick<RaftLog, "write">, events: WriteStageEvents, clock: Pick<Clock, "nowMs">) {
    this.#log = log;
    this.#events = events;
    this.#clock = clock;
  }

  /** Bytes of the entries that are not durable. */
  get byteLength(): number {
    return this.#bytes;
  }

  /** Milliseconds that a write takes at present; 0 = none was made lately. */
  writeMs(): number {
    return this.#pace.writeMs(this.#clock.nowMs());
  }

  /** True from the first rejection for lack of space until a write goes through again. */
  get isFull(): boolean {
    return this.#isFull;
  }

  submit(write: Write): void {
    if (this.#failed) {
      return;
    }
    const bytes = byteLength(write.batches);
    this.#bytes += bytes;
    this.totalBytes += bytes;
    this.#give(write);
  }

  #give(write: Write): void {
    if (this.#isFull && this.#refused.length > 0) {
      this.#held.push(write);
      return;
    }
    this.#pace.started(this.#clock.nowMs());
    const bytes = byteLength(write.batches);
    this.#log.write(write, (error) => this.#onDone(write, bytes, error));
  }

  /** Tries the refused writes again; called now and then while `isFull`. */
  retry(): void {
    if (this.#pace.underWay > 0 || this.#refused.length === 0) {
      return;
    }
    const writes = [...this.#refused, ...this.#held];
    this.#refused = [];
    this.#held = [];
    for (const write of writes) {
      this.#give(write);
    }
  }

  #onDone(write: Write, bytes: number, error: Error | null): void {
    if (this.#failed) {
      return;
    }
    this.#pace.ended(this.#clock.nowMs());
    if (error === null) {
      this.#bytes -= bytes;
      if (this.#isFull && this.#refused.length === 0) {
        this.#isFull = false;
        this.#events.onSpaceReturned();
      }
      this.listener?.onPersisted(write.io);
      return;
    }
    if (!isNoSpace(error)) {
      this.#failed = true;
      this.#events.onFailed(error);
      return;
    }
    this.#refused.push(write);
    if (!this.#isFull) {
      this.#isFull = true;
      this.#events.onNoSpace(error);
    }
  }
}
