import { once } from "node:events";
import { Worker } from "node:worker_threads";
import { ignore, messageOf } from "@dt/codec/internal";
import { KvError } from "../../errors.ts";
import type { SchemaOutcome, SchemaRequest, SchemaResponse } from "./schema-worker.ts";
import { packValues, type StoredValues } from "../values/stored-values.ts";

const MAX_SCHEMA_VALUES = 5000;

interface SchemaLimits {
  /** Counts the running check and the waiting ones. */
  readonly maxChecks: number;
  /** The time for one check, without its wait in the queue. */
  readonly timeoutMs: number;
  readonly heapMiB: number;
  /** An unused thread ends after this time. */
  readonly idleMs: number;
}

/**
 * Checks values against JSON Schemas in a worker thread, one check at a time. Compiling a schema is slow, and its regular
 * expressions and references can take exponential time. The thread starts on demand.
 */
export class SchemaThread {
  readonly #limits: SchemaLimits;
  #worker: Worker | null = null;
  #queue: Promise<unknown> = Promise.resolve();
  #checkCount = 0;
  #idleTimer: NodeJS.Timeout | undefined;

  constructor(limits: SchemaLimits) {
    this.#limits = limits;
  }

  /** Rejects with DT_KV_RELEASE_INVALID if the schema is at fault, and otherwise with DT_KV_RELEASE_UNCHECKED. */
  async check(values: StoredValues, schema: object, isExact: boolean): Promise<SchemaOutcome> {
    if (this.#checkCount >= this.#limits.maxChecks) {
      throw unchecked(`${this.#checkCount} other checks are pending`);
    }
    const schemaJson = toJson(schema);
    this.#checkCount++;
    const running = this.#queue
      .then(async () => this.#run({ schemaJson, values: await packValues(values), isExact }))
      .finally(() => this.#checkCount--);
    // The caller gets the error.
    this.#queue = running.then(ignore, ignore);
    const response = await running;
    if ("error" in response) {
      throw unusable(messageOf(response.error), { cause: response.error });
    }
    return JSON.parse(response.json) as SchemaOutcome;
  }

  async #run(request: SchemaRequest): Promise<SchemaResponse> {
    const { timeoutMs, heapMiB, idleMs } = this.#limits;
    clearTimeout(this.#idleTimer);
    const deadline = new AbortController();
    // This timer keeps the process alive during the check. The thread does not.
    const timer = setTimeout(() => deadline.abort(), timeoutMs);
    try {
      const worker = (this.#worker ??= this.#start());
      worker.postMessage(request, []);
      const [response] = await once(worker, "message", { signal: deadline.signal });
      this.#idleTimer = setTimeout(() => this.#stop(), idleMs).unref();
      return response as SchemaResponse;
    } catch (cause) {
      this.#stop();
      if (deadline.signal.aborted) {
        throw unusable(`the check takes more than ${timeoutMs} ms`, { cause });
      }
      throw (cause as { code?: unknown }).code === "ERR_WORKER_OUT_OF_MEMORY"
        ? unusable(`the check needs more than ${heapMiB} MiB of memory`, { cause })
        : unchecked("the worker thread failed", { cause });
    } finally {
      clearTimeout(timer);
    }
  }

  #start(): Worker {
    const worker = new Worker(new URL("./schema-worker.js", import.meta.url), {
      // Some flags of the process, such as --input-type, prevent a thread from starting.
      execArgv: [],
      resourceLimits: { maxOldGenerationSizeMb: this.#limits.heapMiB },
    });
    // `#run` reports an error during a check. At other times, it is enough to replace the thread.
    worker.on("error", () => {
      if (this.#worker === worker) {
        this.#worker = null;
      }
    });
    worker.unref();
    return worker;
  }

  #stop(): void {
    void this.#worker?.terminate();
    this.#worker = null;
  }
}

function toJson(schema: object): string {
  let count = 0;
  try {
    return JSON.stringify(schema, (_, value: unknown) => {
      if (++count > MAX_SCHEMA_VALUES) {
        throw new RangeError(`it has more than ${MAX_SCHEMA_VALUES} JSON values`);
      }
      return value;
    });
  } catch (cause) {
    throw unusable(messageOf(cause), { cause });
  }
}

function unusable(reason: string, options: ErrorOptions): KvError {
  const problems = [`the schema cannot be used: ${reason}`];
  return new KvError({ code: "DT_KV_RELEASE_INVALID", problems }, options);
}

function unchecked(reason: string, options?: ErrorOptions): KvError {
  const problems = [`the schema check did not run: ${reason}`];
  return new KvError({ code: "DT_KV_RELEASE_UNCHECKED", problems }, options);
}
