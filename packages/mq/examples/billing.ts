// Reads orders until Ctrl-C. Several instances divide the partitions among themselves.
import { connect } from "@dt/mq";

await using mq = await connect(`127.0.0.1:${process.argv[2] ?? 7001}`);
await using billing = mq.group("billing", "orders");
process.once("SIGINT", () => void billing.close());

for await (const message of billing) {
  process.stdout.write(`${String(message.key)} ordered ${message.text()}\n`);
}
