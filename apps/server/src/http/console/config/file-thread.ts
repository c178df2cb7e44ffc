import { once } from "node:events";
import { Worker } from "node:worker_threads";
import { errorCodeOf, ignore } from "@dt/codec/internal";
import { HttpError } from "../../http-error.ts";
import type { FileResult, ReadJob, WriteJob } from "./file-worker.ts";

/** Counts the running job and the waiting ones. */
const MAX_JOBS = 8;
const TIMEOUT_MS = 30_000;
const HEAP_MIB = 192;

/** Reads and writes files in a worker thread, one at a time. A large YAML file would block the node for seconds. */
export class FileThread {
  #queue: Promise<unknown> = Promise.resolve();
  #jobs = 0;

  /** Rejects with DT_HTTP_REQUEST and the file's problems, or with DT_HTTP_BUSY. */
  async run(job: WriteJob | ReadJob): Promise<FileResult> {
    if (this.#jobs >= MAX_JOBS) {
      throw new HttpError("DT_HTTP_BUSY", "too many files are being converted", {
        "Retry-After": "1",
      });
    }
    this.#jobs++;
    const running = this.#queue.then(() => runInThread(job)).finally(() => this.#jobs--);
    // The caller gets the error.
    this.#queue = running.then(ignore, ignore);
    const result = await running;
    if (result.problems.length > 0) {
      throw new HttpError("DT_HTTP_REQUEST", result.problems.join("; "));
    }
    return result;
  }
}

async function runInThread(workerData: WriteJob | ReadJob): Promise<FileResult> {
  const worker = new Worker(new URL("./file-worker.js", import.meta.url), {
    workerData,
    // Some flags of the process prevent a thread from starting.
    execArgv: [],
    resourceLimits: { maxOldGenerationSizeMb: HEAP_MIB },
  }).on("error", ignore);
  const signal = AbortSignal.timeout(TIMEOUT_MS);
  try {
    const [result] = await once(worker, "message", { signal });
    return result as FileResult;
  } catch (error) {
    throw signal.aborted || errorCodeOf(error) === "ERR_WORKER_OUT_OF_MEMORY"
      ? new HttpError("DT_HTTP_REQUEST", "the file is too large for the console; use dt config")
      : error;
  } finally {
    await worker.terminate();
  }
}
