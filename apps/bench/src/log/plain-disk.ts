import * as fs from "node:fs";
import { join } from "node:path";
import { settled } from "@dt/codec/internal";
import { LatencyHistogram } from "../harness/histogram.ts";

/** The disk writes of one time slice. */
export interface PlainWrites {
  readonly writes: number;
  readonly bytes: number;
  /** The time spent in writes and syncs. */
  readonly seconds: number;
  /** CPU time of all threads of the process. */
  readonly cpuUs: number;
}

/**
 * The kind of disk space that receives the writes:
 *
 * - `new`: new files that are kept, like log segments
 * - `fresh`: a file that is deleted and recreated, so it mostly reuses its blocks, which can be twice as fast
 * - `allocated`: a file that is overwritten
 */
export type DiskSpace = "new" | "fresh" | "allocated";

const FILE_BYTES = 64 << 20;
const FILL_BYTES = 1 << 20;

/**
 * The disk baseline: sequential writes on Node's thread pool, each synced with fdatasync before the
 * next. A log writes large flushes to unallocated space and small ones to allocated space. A file
 * is as long as a segment, and the time to create it is not counted.
 */
export class PlainDisk {
  readonly latencies = new LatencyHistogram();
  readonly #path: string;
  readonly #space: DiskSpace;
  #descriptor = -1;
  #files = 0;
  #position = 0;

  constructor(directory: string, name: string, space: DiskSpace) {
    this.#path = join(directory, name);
    this.#space = space;
  }

  /** Writes `bytes` at a time for `ms`, and at least once. */
  async run(ms: number, bytes: number): Promise<PlainWrites> {
    const content = Buffer.alloc(bytes, 7);
    let writes = 0;
    let busyMs = 0;
    let cpuUs = 0;
    do {
      if (this.#descriptor < 0 || this.#position + bytes > FILE_BYTES) {
        this.#begin();
      }
      const cpu = process.cpuUsage();
      const startMs = performance.now();
      let nowMs = startMs;
      do {
        await this.#writeAndSync(content);
        this.#position += bytes;
        writes++;
        const fromMs = nowMs;
        nowMs = performance.now();
        this.latencies.recordMs(nowMs - fromMs);
      } while (this.#position + bytes <= FILE_BYTES && busyMs + nowMs - startMs < ms);
      busyMs += nowMs - startMs;
      const { user, system } = process.cpuUsage(cpu);
      cpuUs += user + system;
    } while (busyMs < ms);
    return { writes, bytes: writes * bytes, seconds: busyMs / 1000, cpuUs };
  }

  close(): void {
    if (this.#descriptor >= 0) {
      fs.closeSync(this.#descriptor);
    }
    this.#descriptor = -1;
  }

  #begin(): void {
    this.#position = 0;
    if (this.#descriptor >= 0 && this.#space === "allocated") {
      return;
    }
    this.close();
    const path = this.#space === "new" ? `${this.#path}-${this.#files++}` : this.#path;
    fs.rmSync(path, { force: true });
    this.#descriptor = fs.openSync(path, "wx+");
    if (this.#space === "allocated") {
      const zeros = Buffer.alloc(FILL_BYTES);
      for (let at = 0; at < FILE_BYTES; at += FILL_BYTES) {
        fs.writeSync(this.#descriptor, zeros, 0, FILL_BYTES, at);
      }
    }
    fs.fsyncSync(this.#descriptor);
  }

  #writeAndSync(content: Buffer): Promise<void> {
    return settled((settle) => {
      fs.write(
        this.#descriptor,
        content,
        0,
        content.length,
        this.#position,
        (writeError, written) => {
          if (writeError !== null || written !== content.length) {
            settle(writeError ?? new Error("a short write to the disk"));
          } else {
            fs.fdatasync(this.#descriptor, settle);
          }
        },
      );
    });
  }
}
