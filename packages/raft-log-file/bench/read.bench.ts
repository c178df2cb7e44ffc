// Measures the cost of reading old segments in 1 MiB chunks, and the effect of such reads on concurrent writes.
// Run: node dist/bench/read.bench.js [directory] [seconds] [payload bytes]
import { BatchBuilder, EntryType } from "@dt/raft";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { FileLog } from "../src/file-log.ts";

const MIB = 1 << 20;
const LOG_BYTES = 256 * MIB;
const READERS = 8;

const [parent = tmpdir(), seconds = "2", size = "262144"] = process.argv.slice(2);
const payload = Buffer.alloc(Number(size), 0x5a);
const directory = mkdtempSync(join(parent, "read-bench-"));
const log = new FileLog({ directory, groupId: 1, storeId: Buffer.alloc(16, 1) });
const builder = new BatchBuilder(MIB);
let lastIndex = 0;
let chain = 0;
let sequence = 0;

async function append(bytes: number): Promise<void> {
  for (let made = 0; made < bytes; made += payload.length) {
    builder.add(EntryType.normal, 1, payload, 0, payload.length);
  }
  const batches = builder.seal(lastIndex + 1, 1, Date.now(), chain);
  lastIndex = batches.at(-1)?.lastIndex ?? 0;
  chain = batches.at(-1)?.chain ?? 0;
  const io = { term: 1, sequence: ++sequence };
  await new Promise<void>((resolve, reject) => {
    const write = { io, hardState: null, reset: null, truncateFrom: 0, batches };
    log.write(write, (error) => (error === null ? resolve() : reject(error)));
  });
}

/** Reads the whole log repeatedly and returns the number of bytes read. */
async function read(end: number, until: () => boolean): Promise<number> {
  let bytes = 0;
  for (let next = 1; !until(); next = next > end ? 1 : next) {
    for (const batch of await log.read(next, end, MIB)) {
      bytes += batch.bytes.length;
      next = batch.lastIndex + 1;
    }
  }
  return bytes;
}

async function appendFor(ms: number): Promise<string> {
  const times: number[] = [];
  for (const start = performance.now(); performance.now() - start < ms;) {
    const from = performance.now();
    await append(4096);
    times.push(performance.now() - from);
  }
  times.sort((a, b) => a - b);
  const at = (part: number): string =>
    (times[Math.floor((times.length - 1) * part)] ?? 0).toFixed(2);
  return `${times.length} appends, p50 ${at(0.5)} p99 ${at(0.99)} max ${at(1)} ms`;
}

try {
  await log.open();
  while (sequence < LOG_BYTES / MIB) {
    await append(MIB);
  }
  const end = lastIndex;
  const ms = Number(seconds) * 1000;
  let warmUps = LOG_BYTES / MIB;
  await read(end, () => warmUps-- === 0);
  const cpu = process.cpuUsage();
  const start = performance.now();
  const bytes = await read(end, () => performance.now() - start > ms);
  const { user, system } = process.cpuUsage(cpu);
  const rate = bytes / MIB / ((performance.now() - start) / 1000);
  const cost = (user + system) / 1000 / (bytes / MIB);
  process.stdout.write(
    `reads of ${size} bytes: ${rate.toFixed(0)} MiB/s, ${cost.toFixed(2)} ms of CPU per MiB\n`,
  );
  process.stdout.write(`without readers: ${await appendFor(ms)}\n`);
  let isOver = false;
  const readers = Array.from({ length: READERS }, () => read(end, () => isOver));
  process.stdout.write(`with ${READERS} readers: ${await appendFor(ms)}\n`);
  isOver = true;
  await Promise.all(readers);
  await log.close();
} finally {
  rmSync(directory, { recursive: true, force: true });
}
