import { KvError, type BatchPutResult, type KvClient } from "@dt/kv";
import { MAX_BATCH_KEYS } from "@dt/kv/internal";
import { RaftError } from "@dt/raft";
import type { StoredNode } from "@dt/server/internal";
import { CliError, messageOf } from "../../cli-error.ts";
import { isCallError } from "../../failure.ts";
import type { Progress } from "../../progress.ts";

/** Size of one batch. Well below the store's limits, so that the progress bar moves. */
const BATCH_KEYS = MAX_BATCH_KEYS / 4;
const BATCH_BYTES = 256 * 1024;
const BATCHES_IN_FLIGHT = 4;
const ATTEMPTS = 5;
/** How long to wait for responses after a stop request. */
const STOP_GRACE_MS = 1000;

type StoredValue = StoredNode & { readonly kind: "value" };

export interface RejectedKey {
  readonly key: string;
  readonly code: string;
}

/**
 * Resolves with the rejected keys. After a failure, waits for the batches in flight, then rejects
 * with DT_CLI_IMPORT_BROKEN_OFF if anything was stored, otherwise with the original error. A stop
 * request does the same, but waits only briefly.
 */
export async function storeNodes(
  tree: KvClient,
  nodes: readonly StoredNode[],
  progress: Progress,
  stop?: AbortSignal,
): Promise<RejectedKey[]> {
  const rejected: RejectedKey[] = [];
  const failures: unknown[] = [];
  let stored = 0;
  let inFlight = 0;
  const jobs = jobsOf(tree, nodes);
  const worker = async (): Promise<void> => {
    for (const job of jobs) {
      if (stop?.aborted === true) {
        return;
      }
      inFlight++;
      try {
        const found = await retry(job.run, stop);
        rejected.push(...found);
        stored += job.count - found.length;
        progress.advance(job.count);
      } catch (error) {
        failures.push(error);
        // Leaving the loop ends the generator for every worker.
        return;
      } finally {
        inFlight--;
      }
    }
  };
  await untilStopped(Promise.all(Array.from({ length: BATCHES_IN_FLIGHT }, worker)), stop);
  const failure = failures.find(isOutcomeUnknown) ?? failures[0];
  if (stop?.aborted === true && stored + rejected.length < nodes.length) {
    const mayBeMore = inFlight > 0 || isOutcomeUnknown(failure);
    throw interrupted(stored, nodes.length, mayBeMore);
  }
  if (failures.length > 0) {
    throw stored === 0 ? failure : partialImport(stored, nodes.length, failure);
  }
  return rejected;
}

/** Waits for the work, but at most `STOP_GRACE_MS` after a stop request. */
export async function untilStopped(work: Promise<unknown>, stop?: AbortSignal): Promise<void> {
  if (stop === undefined) {
    await work;
    return;
  }
  const patience = Promise.withResolvers<void>();
  let timer: NodeJS.Timeout | undefined;
  const onStop = (): void => {
    timer = setTimeout(patience.resolve, STOP_GRACE_MS);
  };
  stop.addEventListener("abort", onStop, { once: true });
  try {
    await Promise.race([work, patience.promise]);
  } finally {
    stop.removeEventListener("abort", onStop);
    clearTimeout(timer);
  }
}

function isOutcomeUnknown(error: unknown): boolean {
  return isCallError(error) && error.mayHaveExecuted;
}

function partialImport(stored: number, total: number, cause: unknown): CliError {
  const mayBeMore = isOutcomeUnknown(cause);
  const reason = messageOf(cause);
  return new CliError(
    { code: "DT_CLI_IMPORT_BROKEN_OFF", stored, total, mayBeMore, reason },
    { cause },
  );
}

export function interrupted(stored: number, total: number, mayBeMore: boolean): CliError {
  return new CliError({
    code: "DT_CLI_IMPORT_BROKEN_OFF",
    stored,
    total,
    mayBeMore,
    reason: "interrupted",
    isInterrupted: true,
  });
}

interface Job {
  readonly count: number;
  readonly run: () => Promise<RejectedKey[]>;
}

/** The workers share one generator, so each job runs once. */
function* jobsOf(tree: KvClient, nodes: readonly StoredNode[]): Generator<Job> {
  for (const node of nodes) {
    if (node.kind === "directory") {
      yield { count: 1, run: () => makeDirectory(tree, node.key) };
    }
  }
  for (const batch of batchesOf(nodes)) {
    yield { count: batch.length, run: () => putBatch(tree, batch) };
  }
}

function* batchesOf(nodes: readonly StoredNode[]): Generator<StoredValue[]> {
  let batch: StoredValue[] = [];
  let bytes = 0;
  for (const node of nodes) {
    if (node.kind === "value") {
      const nodeBytes = Buffer.byteLength(node.key) + Buffer.byteLength(node.value);
      if (batch.length === BATCH_KEYS || (batch.length > 0 && bytes + nodeBytes > BATCH_BYTES)) {
        yield batch;
        batch = [];
        bytes = 0;
      }
      batch.push(node);
      bytes += nodeBytes;
    }
  }
  if (batch.length > 0) {
    yield batch;
  }
}

async function putBatch(tree: KvClient, batch: readonly StoredValue[]): Promise<RejectedKey[]> {
  const results = await tree.batchPut(batch.map(({ key, value }) => ({ key, value })));
  return results.flatMap((result: BatchPutResult, index) => {
    const key = batch[index]?.key ?? "";
    return result.isOk ? [] : [{ key, code: result.code }];
  });
}

async function makeDirectory(tree: KvClient, key: string): Promise<RejectedKey[]> {
  try {
    await tree.mkdir(key);
    return [];
  } catch (error) {
    if (error instanceof KvError && !error.mayHaveExecuted) {
      return [{ key, code: error.code }];
    }
    throw error;
  }
}

/**
 * Retries a call whose outcome is unknown, which is safe because the writes are idempotent. If a retry
 * fails, the outcome of the first attempt is still unknown, so that error is thrown.
 */
export async function retry<T>(run: () => Promise<T>, stop?: AbortSignal): Promise<T> {
  let unknown: RaftError | null = null;
  for (let attempt = 1; ; attempt++) {
    try {
      return await run();
    } catch (error) {
      const isLost = error instanceof RaftError && error.mayHaveExecuted;
      unknown = isLost ? error : unknown;
      if (attempt === ATTEMPTS || !isLost || stop?.aborted === true) {
        throw unknown ?? error;
      }
    }
  }
}
