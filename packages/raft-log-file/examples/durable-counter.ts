// A counter on one node that survives restarts. Arguments: the data directory and the port.
import { createStateMachine, RaftServer } from "@dt/raft";
import { DataDirectory } from "@dt/raft-log-file";

const counter = createStateMachine({
  state: { total: 0 },
  apply: (state, amount: number) => (state.total += amount),
});

const [path = "./counter-data", port = "7654"] = process.argv.slice(2);
const node = { clusterId: "counter", nodeId: 1 };
const data = await DataDirectory.open({ ...node, path });
const server = new RaftServer({
  ...node,
  members: [{ nodeId: 1, host: "127.0.0.1", port: Number(port) }],
});
const group = await server.addGroup({
  groupId: 1,
  stateMachine: counter,
  log: data.log(1),
  snapshots: data.snapshots(1),
});
await group.waitForLeader();
process.stdout.write(`${await counter.write(7)}\n`);
await server.close();
await data.close();
