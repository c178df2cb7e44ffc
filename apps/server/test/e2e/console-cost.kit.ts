// Measures the CPU cost of an open console page on an idle cluster, in alternating rounds with and without the page.
// Usage: node console-cost.kit.js [ROUNDS] [PARTITIONS] [ROUTE]
import { readdirSync, readFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { RaftClient } from "@dt/raft";
import { chromium } from "playwright-core";
import { startCluster, TopicAdmin } from "../../src/index.ts";
import { findChromium } from "./find-chromium.ts";
import { temporaryDirectory } from "./temporary-directory.ts";

/** Two polling intervals of an idle page. */
const SAMPLE_MS = 10_000;
/** Time for the work caused by startup or a page load to finish. */
const SETTLE_MS = 1500;
const SETUP_MS = 300_000;

const [rounds = 1, partitions = 0] = process.argv.slice(2, 4).map(Number);
const place = process.argv[4] ?? "/";
const executablePath = findChromium();
if (executablePath === null) {
  throw new Error("chromium is not installed");
}

/** The CPU time of all threads of a process, in nanoseconds. */
function runNs(pid: number): number {
  const threads = readdirSync(`/proc/${pid}/task`);
  const times = threads.map((id) => readFileSync(`/proc/${pid}/task/${id}/schedstat`, "utf8"));
  return times.reduce((sum, text) => sum + Number(text.split(" ")[0]), 0);
}

function median(values: readonly number[]): number {
  return values.toSorted((a, b) => a - b)[Math.floor(values.length / 2)] ?? 0;
}

const directory = temporaryDirectory();
const cluster = await startCluster({ directory: directory.path, http: true });
const browser = await chromium.launch({ executablePath, args: ["--no-sandbox"] });

/** The cluster's CPU time in milliseconds per second. */
async function sample(): Promise<number> {
  await sleep(SETTLE_MS);
  const total = (): number => cluster.nodes.reduce((sum, { pid }) => sum + runNs(pid), 0);
  const before = total();
  await sleep(SAMPLE_MS);
  return (total() - before) / 1e6 / (SAMPLE_MS / 1000);
}

try {
  if (partitions > 0) {
    const raft = new RaftClient({ endpoints: cluster.nodes, timeoutMs: SETUP_MS });
    await new TopicAdmin(raft, { timeoutMs: SETUP_MS }).create({ name: "many", partitions });
    await raft.close();
  }
  const address = `http://127.0.0.1:${cluster.nodes[0]?.httpPort}/console/#${place}`;
  const samples: Record<string, number[]> = { "no page": [], "an open page": [], "one in use": [] };
  for (let round = 0; round < rounds; round++) {
    samples["no page"]?.push(await sample());
    const page = await browser.newPage();
    await page.clock.install();
    await page.goto(address);
    await page.locator("h1").waitFor();
    samples["one in use"]?.push(await sample());
    await page.clock.fastForward(61_000);
    samples["an open page"]?.push(await sample());
    await page.close();
  }
  for (const [what, values] of Object.entries(samples)) {
    process.stdout.write(`${what}: ${median(values).toFixed(1)} ms a second\n`);
  }
} finally {
  await browser.close();
  await cluster.close();
  directory.remove();
}
