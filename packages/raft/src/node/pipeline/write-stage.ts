import { asError } from "@dt/codec/internal";
import type { Clock } from "@dt/fiber";
import type { IoId } from "../../core/log/log-state.ts";
import type { Write } from "../../core/output.ts";
import { isNoSpace, type RaftLog } from "../../log/raft-log.ts";
import { DiskLatency } from "../disk/disk-latency.ts";
import { byteLength } from "../../entry/entry-batch.ts";

type Done = (error: Error | null) => void;

export interface WriteListener {
  /** This write and all earlier ones are durable. */
  onPersisted(io: IoId): void;
}

export interface WriteStageEvents {
  /** The disk is full. Outstanding writes are kept for a retry. */
  onNoSpace(error: Error): void;
  /** A write succeeded after the disk was full. */
  onSpaceReturned(): void;
  /** The log has failed permanently. Called once. */
  onFailed(error: Error): void;
}

/**
 * Submits the core's writes to the log in order. A write that fails because the disk is full stays
 * at the front of the queue until `retry`. Any other error is fatal. A write at a higher feature level
 * waits until the log has durably recorded that level, which keeps older versions from opening it.
 */
export class WriteStage {
  listener: WriteListener | null = null;
  readonly #log: Pick<RaftLog, "write" | "raiseLevel">;
  readonly #events: WriteStageEvents;
  /** Writes rejected for lack of space, oldest first. */
  readonly #rejected: Write[] = [];
  /** Writes that wait behind the rejected ones, or for the feature level. */
  readonly #held: Write[] = [];
  /** The highest feature level of the entries that have been or will be submitted. */
  level = 0;
  #recordedLevel = 0;
  /** The write that uses `#onSharedDone`. Only writes that overlap it need their own callback. */
  #shared: Write | null = null;
  readonly #latency = new DiskLatency();
  readonly #clock: Pick<Clock, "nowMs">;
  /** Total size of the entries that are not yet durable. */
  byteLength = 0;
  /** Total bytes of all entries submitted. */
  totalBytes = 0;
  /** True from the first rejection for lack of space until a write succeeds again. */
  isFull = false;
  #failed = false;

  constructor(
    log: Pick<RaftLog, "write" | "raiseLevel">,
    events: WriteStageEvents,
    clock: Pick<Clock, "nowMs">,
  ) {
    this.#log = log;
    this.#events = events;
    this.#clock = clock;
  }

  /** The current write latency in milliseconds; 0 if there were no recent writes. */
  writeMs(): number {
    return this.#latency.writeMs(this.#clock.nowMs());
  }

  submit(write: Write): void {
    if (this.#failed) {
      return;
    }
    const bytes = byteLength(write.batches);
    this.byteLength += bytes;
    this.totalBytes += bytes;
    this.#send(write);
  }

  #isBlocked(): boolean {
    return this.#rejected.length + this.#held.length > 0;
  }

  #send(write: Write): void {
    if (this.#isBlocked()) {
      this.#held.push(write);
      return;
    }
    this.#latency.started(this.#clock.nowMs());
    const { level } = this;
    const recording = level > this.#recordedLevel ? this.#log.raiseLevel?.(level) : undefined;
    if (recording === undefined) {
      this.#shared ??= write;
      this.#log.write(write, this.#shared === write ? this.#onSharedDone : this.#callbackOf(write));
      return;
    }
    this.#held.push(write);
    recording.then(
      () => {
        this.#latency.ended(this.#clock.nowMs());
        this.#recordedLevel = level;
        if (!this.#failed) {
          this.#held.splice(0).forEach((held) => this.#send(held));
        }
      },
      (error: unknown) => {
        this.#latency.ended(this.#clock.nowMs());
        this.#onError(asError(error));
      },
    );
  }

  readonly #onSharedDone: Done = (error) => {
    const write = this.#shared as Write;
    this.#shared = null;
    this.#onDone(write, error);
  };

  #callbackOf(write: Write): Done {
    return (error) => this.#onDone(write, error);
  }

  /** Retries the rejected writes. Called periodically while `isFull`. */
  retry(): void {
    if (this.#latency.inFlight === 0) {
      [...this.#rejected.splice(0), ...this.#held.splice(0)].forEach((write) => this.#send(write));
    }
  }

  #onDone(write: Write, error: Error | null): void {
    if (this.#failed) {
      return;
    }
    this.#latency.ended(this.#clock.nowMs());
    if (error !== null) {
      this.#rejected.push(write);
      this.#onError(error);
      return;
    }
    this.byteLength -= byteLength(write.batches);
    if (this.isFull && !this.#isBlocked()) {
      this.isFull = false;
      this.#events.onSpaceReturned();
    }
    this.listener?.onPersisted(write.io);
  }

  #onError(error: Error): void {
    if (this.#failed) {
      return;
    }
    if (!isNoSpace(error)) {
      this.#failed = true;
      this.#events.onFailed(error);
    } else if (!this.isFull) {
      this.isFull = true;
      this.#events.onNoSpace(error);
    }
  }
}
