// Sends one order. The optional argument is the port of a node.
import { MqClient } from "@dt/mq";
import { RaftClient } from "@dt/raft";

const port = Number(process.argv[2] ?? 7001);
await using raft = new RaftClient({ endpoints: [{ host: "127.0.0.1", port }] });
await using producer = new MqClient(raft).producer();

const { partition, offset } = await producer.send("orders", { key: "anna", value: "two apples" });
process.stdout.write(`stored in partition ${partition} at offset ${offset}\n`);
