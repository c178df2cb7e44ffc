import { KvError, MAX_BATCH_KEYS, type BatchPutResult, type KvClient } from "@dt/kv";
import { RaftError } from "@dt/raft";
import { CliError, messageOf } from "../../cli-error.ts";
import { isCallError } from "../../failure.ts";
import type { Progress } from "../../progress.ts";
import type { StoredNode } from "../../tree/flatten-tree.ts";

/** Keys and bytes of one batch: a small part of what one may have, so that progress is seen. */
const BATCH_KEYS = MAX_BATCH_KEYS / 4;
const BATCH_BYTES = 256 * 1024;
const BATCHES_IN_FLIGHT = 4;
const ATTEMPTS = 5;
/** How long answers are waited for after the wish to stop. */
const STOP_GRACE_MS = 1000;

type StoredValue = StoredNode & { readonly kind: "value" };

export interface RejectedKey {
  readonly key: string;
  readonly code: string;
}

/**
 * Resolves with what was refused. A failure ends it when every batch under way is answered: with DT_CLI_IMPORT_BROKEN_OFF
 * when something is stored, otherwise as it is. So does the wish to stop, which waits for those answers a moment only.
 */
export async function storeNodes(
  tree: KvClient,
  nodes: readonly StoredNode[],
  progress: Progress,
  stop?: AbortSignal,
): Promise<RejectedKey[]> {
  const refused: RejectedKey[] = [];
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
        const found = await repeat(job.run, stop);
        refused.push(...found);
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
  if (stop?.aborted === true && stored + refused.length < nodes.length) {
    const mayBeMore = inFlight > 0 || isOutcomeUnknown(failure);
    throw interrupted(stored, nodes.length, mayBeMore);
  }
  if (failures.length > 0) {
    throw stored === 0 ? failure : brokenOff(stored, nodes.length, failure);
  }
  return refused;
}

/** Resolves with the work; after the wish to stop only for a moment more. */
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

function brokenOff(stored: number, total: number, cause: unknown): CliError {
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

/** Workers take from one generator, so each job runs once. */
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
  const results = await tree.batchPut(batch);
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
 * To store the same again does no harm: what may have been carried out is carried out once more. A later attempt that
 * failed does not tell what became of the first.
 */
export async function repeat<T>(run: () => Promise<T>, stop?: AbortSignal): Promise<T> {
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
