import { randomBytes } from "node:crypto";
import { join } from "node:path";
import { settled } from "@dt/codec/internal";
import {
  BatchBuilder,
  type EntryBatch,
  type EntryCursor,
  EntryType,
  RaftServer,
  type StateMachine,
} from "@dt/raft";
import { FileLog } from "@dt/raft-log-file";
import { describeEnvironment } from "../harness/environment.ts";
import { alignRows, type OutputFormat, rowsOf } from "../harness/report.ts";
import { createScratch } from "../harness/scratch.ts";
import { rounded } from "../harness/statistics.ts";

export interface RestartBenchOptions {
  readonly gib: number;
  /** The size of the entries after the last snapshot, which the state machine must apply. */
  readonly tailGib: number;
  /** The payload size in bytes. */
  readonly size: number;
  readonly directory: string;
  readonly onProgress: (line: string) => void;
}

export interface RestartReport {
  readonly workload: "log restart";
  readonly gib: number;
  readonly entries: number;
  readonly segments: number;
  readonly buildSeconds: number;
  /** The time until the log accepts reads and writes, after a writer that never closed it. */
  readonly openAfterCrashMs: number;
  /** The same time after a clean shutdown. */
  readonly openMs: number;
  readonly openMsPerGib: number;
  /** Segments that were read in full when opening after the crash. */
  readonly scannedSegments: number;
  /**
   * The time until a group with the crashed log has elected itself and committed an entry. It has a
   * single voter, so no other member's time is included.
   */
  readonly readyMs: number;
  /** The limit for `readyMs`: 3 s plus 0.2 s per GiB of the tail. */
  readonly readyLimitMs: number;
  readonly tailGib: number;
  /** The time until the group has read, verified and applied as many entries as the tail has. */
  readonly caughtUpMs: number;
  readonly applySecondsPerGib: number;
  readonly environment: ReturnType<typeof describeEnvironment>;
}

const GIB = 2 ** 30;
const BATCH_BYTES = 1 << 20;
const WAITING_WRITES = 8;
const READY_MS = 3000;
const READY_MS_PER_TAIL_GIB = 200;

/** Builds a log with the production write path and measures its recovery time. */
export async function runRestartBench(options: RestartBenchOptions): Promise<RestartReport> {
  using scratch = createScratch(options.directory);
  const storeId = randomBytes(16);
  const openLog = (): FileLog =>
    new FileLog({ directory: join(scratch.path, "1"), groupId: 1, storeId }, {});
  const built = openLog();
  try {
    const buildStart = performance.now();
    const entries = await build(built, options);
    const buildSeconds = (performance.now() - buildStart) / 1000;
    // The writer is not closed, so the disk looks as if the process had been killed.
    const crashed = await measureOpen(openLog());
    const clean = await measureOpen(openLog());
    const { gib, tailGib } = options;
    const started = await measureStart(openLog(), Math.ceil((entries * tailGib) / gib));
    return {
      workload: "log restart",
      gib,
      entries,
      segments: clean.segments,
      buildSeconds: rounded(buildSeconds),
      openAfterCrashMs: Math.round(crashed.openMs),
      openMs: Math.round(clean.openMs),
      openMsPerGib: rounded(crashed.openMs / gib),
      scannedSegments: crashed.scannedSegments,
      readyMs: Math.round(started.readyMs),
      readyLimitMs: Math.round(READY_MS + READY_MS_PER_TAIL_GIB * tailGib),
      tailGib,
      caughtUpMs: Math.round(started.caughtUpMs),
      applySecondsPerGib: rounded((started.caughtUpMs - started.readyMs) / 1000 / tailGib),
      environment: describeEnvironment("fsync"),
    };
  } finally {
    await built.close().catch(() => {}); // Another instance has already recovered the log.
  }
}

export function formatRestart(report: RestartReport, format: OutputFormat): string {
  if (format === "json") {
    return JSON.stringify(report, null, 2);
  }
  const { environment, ...figures } = report;
  return alignRows(rowsOf({ ...figures, ...environment }));
}

/** Appends until the log reaches its size. Resolves with the number of entries. */
async function build(log: FileLog, options: RestartBenchOptions): Promise<number> {
  await log.open();
  const builder = new BatchBuilder(BATCH_BYTES);
  const payload = Buffer.alloc(options.size, 7);
  const perBatch = Math.max(1, Math.floor(BATCH_BYTES / (48 + options.size)));
  const waiting: Promise<void>[] = [];
  let nextIndex = 1;
  let chain = 0;
  let bytes = 0;
  for (let sequence = 1, reportAt = GIB; bytes < options.gib * GIB; sequence++) {
    for (let i = 0; i < perBatch; i++) {
      builder.add(EntryType.normal, 1, payload, 0, payload.length);
    }
    const batches = builder.seal(nextIndex, 1, Date.now(), chain);
    const last = batches.at(-1) as EntryBatch;
    nextIndex = last.lastIndex + 1;
    chain = last.chain;
    bytes += batches.reduce((sum, batch) => sum + batch.bytes.length, 0);
    waiting.push(append(log, batches, sequence));
    if (waiting.length >= WAITING_WRITES) {
      await waiting.shift();
    }
    if (bytes >= reportAt) {
      options.onProgress(`${Math.round(bytes / GIB)} GiB of ${options.gib} written`);
      reportAt += GIB;
    }
  }
  await Promise.all(waiting);
  return nextIndex - 1;
}

function append(log: FileLog, batches: readonly EntryBatch[], sequence: number): Promise<void> {
  const hardState = sequence === 1 ? { term: 1, vote: 1, commitIndex: 0 } : null;
  const write = { io: { term: 1, sequence }, hardState, reset: null, truncateFrom: 0, batches };
  return settled((done) => log.write(write, done));
}

interface MeasuredOpen {
  readonly openMs: number;
  readonly segments: number;
  readonly scannedSegments: number;
}

/** Opens the log and closes it. */
async function measureOpen(log: FileLog): Promise<MeasuredOpen> {
  const start = performance.now();
  await log.open();
  const openMs = performance.now() - start;
  const { scannedSegments = 0, segments = 0 } = log.recovery ?? {};
  await log.close();
  return { openMs, segments, scannedSegments };
}

interface MeasuredStart {
  readonly readyMs: number;
  readonly caughtUpMs: number;
}

/** A state machine that visits every entry and stores nothing. */
class ByteCounter implements StateMachine<null> {
  payloadBytes = 0;

  applyBatch(entries: EntryCursor, results: null[]): void {
    while (entries.next()) {
      this.payloadBytes += entries.end - entries.start;
      results.push(null);
    }
  }
}

/** Starts a group with the log and waits until it has applied `tailEntries`. */
async function measureStart(log: FileLog, tailEntries: number): Promise<MeasuredStart> {
  const member = { nodeId: 1, host: "127.0.0.1", port: 1 };
  const server = new RaftServer({ clusterId: "bench", nodeId: 1, members: [member] });
  const start = performance.now();
  try {
    const group = await server.addGroup({ groupId: 1, stateMachine: new ByteCounter(), log });
    const { lastIndex } = group.status();
    const isReady = (): boolean =>
      group.status().role === "leader" && group.status().commitIndex >= lastIndex;
    const readyMs = await elapsed(start, isReady);
    const caughtUpMs = await elapsed(start, () => group.status().appliedIndex >= tailEntries);
    return { readyMs, caughtUpMs };
  } finally {
    await server.close();
    await log.close();
  }
}

async function elapsed(start: number, condition: () => boolean): Promise<number> {
  while (!condition()) {
    await new Promise(setImmediate);
  }
  return performance.now() - start;
}
