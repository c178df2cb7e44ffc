// Measures the cost of watches. Puts go over loopback to one in-memory node, with client and server in this
// process. The difference from the first line of output is the cost of the watches on both sides.
// Run: node dist/bench/watch.bench.js
import { MemoryLog, RaftClient, RaftServer } from "@dt/raft";
import { freePorts } from "@dt/raft/testing/internal";
import { print, printEnvironment } from "@dt/test-kit";
import { addKvCommands, KvClient, KvStateMachine, type KvWatch } from "../src/index.ts";

const PUTS = 100_000;
const DEPTH = 1000;
const ROUNDS = 5;
const VALUE = Buffer.alloc(256, "v");

const [port = 0] = await freePorts(1);
const node = { nodeId: 1, host: "127.0.0.1", port };
const server = new RaftServer({ clusterId: "bench", nodeId: 1, members: [node] });
const stateMachine = new KvStateMachine();
const group = await server.addGroup({ groupId: 1, stateMachine, log: new MemoryLog() });
addKvCommands(server.commands(1), group, stateMachine);
await server.listen();
const writer = new RaftClient({ endpoints: [node] });
const reader = new RaftClient({ endpoints: [node] });
const puts = new KvClient(writer, { groupId: 1 });
const watches = new KvClient(reader, { groupId: 1 });

let seen = 0;

async function follow(key: string, recursive: boolean): Promise<KvWatch> {
  const watch = await watches.watch(key, { recursive });
  return watch.onEnd(() => {}).onChange(({ events }) => (seen += events.length));
}

/** Measures the CPU time of a put and of the `eventsEach` events that it causes. */
async function measurePuts(name: string, eventsEach: number): Promise<void> {
  const rounds: number[] = [];
  for (let round = 0; round < ROUNDS; round++) {
    seen = 0;
    const before = process.cpuUsage();
    for (let i = 0; i < PUTS; i += DEPTH) {
      await Promise.all(
        Array.from({ length: DEPTH }, (_, slot) => puts.put(`dir/${(i + slot) % 5000}`, VALUE)),
      );
    }
    while (seen < PUTS * eventsEach) {
      await new Promise((resolve) => {
        setImmediate(resolve);
      });
    }
    const { user, system } = process.cpuUsage(before);
    rounds.push(((user + system) * 1000) / PUTS);
  }
  print(
    `${name.padEnd(52)} ${Math.min(...rounds)
      .toFixed(0)
      .padStart(6)} ns`,
  );
}

printEnvironment();
await measurePuts("put without watches", 0);
const others = await Promise.all(
  Array.from({ length: 100_000 }, (_, i) => follow(`other/${i % 100}/${i}`, false)),
);
await measurePuts("put with 100 000 watches on other keys", 0);
others.splice(0).forEach((watch) => watch.close());
const one = await follow("dir", true);
await measurePuts("put with one event", 1);
await Promise.all(Array.from({ length: 99 }, () => follow("dir", true)));
await measurePuts("put with 100 events at one client", 100);
one.close();
await Promise.all([writer.close(), reader.close()]);
await server.close();
