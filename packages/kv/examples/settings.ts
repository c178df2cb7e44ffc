// Runs a one-node store in memory. A durable service uses several nodes and @dt/raft-log-file.
import { KvStateMachine, addKvCommands, connect } from "@dt/kv";
import { MemoryLog, RaftServer } from "@dt/raft";

const node = { nodeId: 1, host: "127.0.0.1", port: Number(process.argv[2] ?? 7400) };
await using server = new RaftServer({ clusterId: "settings", nodeId: 1, members: [node] });
const stateMachine = new KvStateMachine();
const group = await server.addGroup({ groupId: 1, stateMachine, log: new MemoryLog() });
addKvCommands(server.commands(1), group, stateMachine);
await server.listen();

await using kv = await connect([node]);
await kv.put("web/port", "8080");
const { isSwapped } = await kv.cas("web/port", { value: "8080" }, "8081");
process.stdout.write(`swapped: ${isSwapped}\n`);
