// One side of `dt bench turns`: a cluster and a client of the same build.
import { once } from "node:events";
import { pathToFileURL } from "node:url";
import { KvLoad } from "../kv/kv-load.ts";
import type { KvTarget } from "../kv-target.ts";
import type { Turn, TurnsSide } from "./turns-bench.ts";

const side = JSON.parse(process.argv[2] ?? "") as TurnsSide;
// Load the build's own modules, because its client is measured too.
const modules = new URL("../../bench/dist/src/kv-target.js", pathToFileURL(side.program));
const build = (await import(modules.href)) as { readonly KvTarget: typeof KvTarget };
const target = await build.KvTarget.open({
  // Released builds have no defaults for these two options.
  endpoints: "",
  nodeFlags: [],
  nodes: side.nodes,
  directory: side.directory,
  settings: { raft: { leaseReads: side.leaseReads } },
});
const load = new KvLoad(target.kv, side.keys, side.inFlight, side.valueSize);
await load.fill();
const operation = load.operation(side.op);

let operations = 0;
let isOver = true;

async function runSlot(slot: number): Promise<void> {
  while (!isOver) {
    await operation(slot);
    operations++;
  }
}

async function turn(ms: number): Promise<Turn> {
  operations = 0;
  isOver = false;
  const startMs = performance.now();
  const before = process.cpuUsage();
  const slots = Array.from({ length: side.inFlight }, (_, slot) => runSlot(slot));
  setTimeout(() => (isOver = true), ms);
  await Promise.all(slots);
  const { user, system } = process.cpuUsage(before);
  return {
    opsPerSec: (operations * 1000) / (performance.now() - startMs),
    clientUs: (user + system) / operations,
  };
}

process.on("message", (ms) => void turn(Number(ms)).then((done) => process.send?.(done)));
process.send?.("ready");
await once(process, "disconnect");
await target.close();
