// Measures the load times of console pages with many keys and groups: node console-speed.kit.js [COUNT] [KEYS]
import { KvClient } from "@dt/kv";
import { ConsumerGroups, MqClient } from "@dt/mq";
import { RaftClient } from "@dt/raft";
import { chromium, type Page } from "playwright-core";
import { CONFIG_GROUP_ID, startCluster, TopicAdmin } from "../../src/index.ts";
import { findChromium } from "./find-chromium.ts";
import { temporaryDirectory } from "./temporary-directory.ts";

const ROUNDS = 5;
const SETUP_MS = 300_000;
const BATCH = 500;

/** `text` appears once the page has its data. `response` is part of the URL that returns the data. */
const PAGES = [
  {
    name: "overview",
    place: "/",
    text: /The cluster tolerates the failure of any one node/u,
    response: "/console/overview",
  },
  {
    name: "nodes and groups",
    place: "/nodes",
    text: /^Maintenance$/u,
    response: "/console/cluster",
  },
  { name: "keys", place: "/keys/many", text: /^key-00000$/u, response: "/console/browse" },
  { name: "topics", place: "/queue", text: /^Consumer groups$/u, response: "/console/queue/" },
  { name: "a topic", place: "/queue/many", text: /^Messages of/u, response: "/console/queue/" },
] as const;

/** The times of one page load, in milliseconds. */
interface Opening {
  /** From the start of the navigation to the response with the data. */
  readonly responded: number;
  /** From that response to the frame that shows the data. */
  readonly drawn: number;
}

const [count = 1000, keys = 10_000] = process.argv.slice(2).map(Number);
const executablePath = findChromium();
if (executablePath === null) {
  throw new Error("chromium is not installed");
}
const directory = temporaryDirectory();
const cluster = await startCluster({ directory: directory.path, http: true });
const raft = new RaftClient({ endpoints: cluster.nodes, timeoutMs: SETUP_MS });
const browser = await chromium.launch({ executablePath, args: ["--no-sandbox"] });

try {
  await fill();
  const port = cluster.nodes[0]?.httpPort ?? 0;
  for (const { name, place, text, response } of PAGES) {
    const openings: Opening[] = [];
    for (let round = 0; round < ROUNDS; round++) {
      const page = await browser.newPage();
      page.setDefaultTimeout(SETUP_MS);
      await page.goto(`http://127.0.0.1:${port}/console/#${place}`, { waitUntil: "commit" });
      openings.push(await watchOpening(page, text, response));
      await page.close();
    }
    const [responded, drawn] = [
      median(openings.map((opening) => opening.responded)),
      median(openings.map((opening) => opening.drawn)),
    ];
    process.stdout.write(
      `${name}: responded after ${responded.toFixed(0)} ms, drawn ${drawn.toFixed(0)} ms later\n`,
    );
  }
} finally {
  await browser.close();
  await raft.close();
  await cluster.close();
  directory.remove();
}

/** Creates `count` groups, partitions and consumer groups, and `keys` keys in one directory. */
async function fill(): Promise<void> {
  const kv = new KvClient(raft, { groupId: CONFIG_GROUP_ID });
  for (let at = 0; at < keys; at += BATCH) {
    const entries = Array.from({ length: Math.min(BATCH, keys - at) }, (_, more) => ({
      key: `many/key-${String(at + more).padStart(5, "0")}`,
      value: "x",
    }));
    await kv.batchPut(entries);
  }
  await new TopicAdmin(raft, { timeoutMs: SETUP_MS }).create({
    name: "many",
    partitions: count,
  });
  const producer = new MqClient(raft).producer({ timeoutMs: SETUP_MS });
  await Promise.all(
    Array.from({ length: count }, (_, partition) =>
      producer.send("many", { value: "x", partition }),
    ),
  );
  await producer.close();
  const groups = new ConsumerGroups(raft);
  for (let at = 0; at < count; at++) {
    await groups.seek(`group-${at}`, "many", { offset: 0 }, at);
  }
}

/** Checks every frame for the text. Waiting for the network would also count the later requests of the page. */
async function watchOpening(page: Page, text: RegExp, response: string): Promise<Opening> {
  return page.evaluate(`new Promise((resolve) => {
    const look = () => {
      const texts = document.createTreeWalker(document.body ?? document, NodeFilter.SHOW_TEXT);
      let found = false;
      while (!found && texts.nextNode()) {
        found = ${String(text)}.test(texts.currentNode.data);
      }
      if (!found) {
        requestAnimationFrame(look);
        return;
      }
      // The frame that shows the text ends when the next one begins.
      requestAnimationFrame((now) => {
        const responses = performance.getEntriesByType("resource").filter(({ name }) => name.includes("${response}"));
        const responded = responses[0].responseEnd;
        resolve({ responded, drawn: now - responded });
      });
    };
    look();
  })`);
}

function median(values: readonly number[]): number {
  return values.toSorted((a, b) => a - b)[Math.floor(values.length / 2)] ?? 0;
}
