// Reads orders until Ctrl-C. Several instances divide the partitions among themselves.
import { MqClient } from "@dt/mq";
import { RaftClient } from "@dt/raft";

const port = Number(process.argv[2] ?? 7001);
await using raft = new RaftClient({ endpoints: [{ host: "127.0.0.1", port }] });
await using billing = new MqClient(raft).group("billing", "orders");
process.once("SIGINT", () => void billing.close());

for await (const message of billing) {
  process.stdout.write(`${String(message.key)} ordered ${message.text()}\n`);
}
