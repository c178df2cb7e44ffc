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
 * at the front of the queue until `retry`. Any other error is fatal.
 */
export class WriteStage {
  listener: WriteListener | null = null;
  readonly #log: Pick<RaftLog, "write">;
  readonly #events: WriteStageEvents;
  /** Writes rejected for lack of space, oldest first. While there are any, new writes are held. */
  #rejected: Write[] = [];
  /** Writes queued after the rejected ones. */
  #held: Write[] = [];
  /** The write that uses `#onSharedDone`. Only writes that overlap it need their own callback. */
  #shared: Write | null = null;
  readonly #latency = new DiskLatency();
  readonly #clock: Pick<Clock, "nowMs">;
  #bytes = 0;
  /** Total bytes of all entries submitted. */
  totalBytes = 0;
  #isFull = false;
  #failed = false;

  constructor(log: Pick<RaftLog, "write">, events: WriteStageEvents, clock: Pick<Clock, "nowMs">) {
    this.#log = log;
    this.#events = events;
    this.#clock = clock;
  }

  /** Total size of the entries that are not yet durable. */
  get byteLength(): number {
    return this.#bytes;
  }

  /** The current write latency in milliseconds; 0 if there were no recent writes. */
  writeMs(): number {
    return this.#latency.writeMs(this.#clock.nowMs());
  }

  /** True from the first rejection for lack of space until a write succeeds again. */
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
    this.#send(write);
  }

  #send(write: Write): void {
    if (this.#isFull && this.#rejected.length > 0) {
      this.#held.push(write);
      return;
    }
    this.#latency.started(this.#clock.nowMs());
    this.#log.write(write, this.#shared === null ? this.#share(write) : this.#callbackOf(write));
  }

  #share(write: Write): Done {
    this.#shared = write;
    return this.#onSharedDone;
  }

  readonly #onSharedDone: Done = (error) => {
    const write = this.#shared as Write;
    this.#shared = null;
    this.#onDone(write, error);
  };

  /** A callback must identify its write, because `LevelGate` can reject one before the earlier ones complete. */
  #callbackOf(write: Write): Done {
    return (error) => this.#onDone(write, error);
  }

  /** Retries the rejected writes. Called periodically while `isFull`. */
  retry(): void {
    if (this.#latency.inFlight > 0 || this.#rejected.length === 0) {
      return;
    }
    const writes = [...this.#rejected, ...this.#held];
    this.#rejected = [];
    this.#held = [];
    for (const write of writes) {
      this.#send(write);
    }
  }

  #onDone(write: Write, error: Error | null): void {
    if (this.#failed) {
      return;
    }
    this.#latency.ended(this.#clock.nowMs());
    if (error === null) {
      this.#bytes -= byteLength(write.batches);
      if (this.#isFull && this.#rejected.length === 0) {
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
    this.#rejected.push(write);
    if (!this.#isFull) {
      this.#isFull = true;
      this.#events.onNoSpace(error);
    }
  }
}
