// Hosts two counters, each in its own raft group. Arguments: the data directory and the port.
import { GroupAdmin, startNode, type GroupKind } from "@dt/cluster";
import { failRequest, RaftClient } from "@dt/raft";

const INCREMENT = 256;

const counter: GroupKind<number> = () => {
  let value = 0;
  return {
    stateMachine: {
      applyBatch(entries, results) {
        while (entries.next()) {
          results.push(++value);
        }
      },
    },
    commands(table, group) {
      table.on(INCREMENT, (request, body, start, end) => {
        group.propose(0, body, start, end, {
          succeed: (count) => request.replyBytes(Buffer.from(String(count))),
          fail: (error) => failRequest(request, error),
        });
      });
    },
  };
};

const [dataDir = "./counters", port = "7001"] = process.argv.slice(2);
const members = [{ nodeId: 1, host: "127.0.0.1", port: Number(port) }];
const node = await startNode({
  clusterId: "demo",
  nodeId: 1,
  members,
  dataDir,
  kinds: { counter },
});

const client = new RaftClient({ endpoints: members });
const groups = new GroupAdmin(client);
for (const groupId of [2, 3]) {
  if ((await groups.get(groupId)) === null) {
    await groups.add({ groupId, kind: "counter", members: [1] });
  }
  const count = await client.call(
    INCREMENT,
    groupId,
    () => {},
    null,
    (body, start, end) => body.toString("utf8", start, end),
  );
  process.stdout.write(`counter ${groupId} is ${count}\n`);
}
await client.close();
await node.close();
