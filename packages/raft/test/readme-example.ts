import { MemoryLog, RaftServer, type StateMachine } from "@dt/raft";

let total = 0;
const counter: StateMachine<number> = {
  applyBatch(entries, results) {
    while (entries.next()) {
      total += entries.buf.readUInt8(entries.start);
      results.push(total);
    }
  },
};

const members = [{ nodeId: 1, host: "127.0.0.1", port: 7101 }];
const server = new RaftServer({ clusterId: "demo", nodeId: 1, members });
let onLeading!: () => void;
const elected = new Promise<void>((resolve) => {
  onLeading = resolve;
});
const log = new MemoryLog();
const group = await server.addGroup({ groupId: 1, stateMachine: counter, log, onLeading });
await elected;

const result = await new Promise<number>((succeed, fail) => {
  group.propose(0, Buffer.of(42), 0, 1, { succeed, fail });
});
process.stdout.write(`${result}\n`);
await server.close();
