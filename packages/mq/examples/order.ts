// Sends one order. The optional argument is the port of a node.
import { connect } from "@dt/mq";

await using mq = await connect(`127.0.0.1:${process.argv[2] ?? 7001}`);
await using producer = mq.producer();

const { partition, offset } = await producer.send("orders", { key: "anna", value: "two apples" });
process.stdout.write(`stored in partition ${partition} at offset ${offset}\n`);
