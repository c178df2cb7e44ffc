import { connect } from "@dt/mq";
import { startBroker } from "@dt/mq/broker";

await using broker = await startBroker({ dataDir: "./data" }); // In this process, and durable.
await using mq = await connect(broker.endpoints); // Or "db-1:7001,db-2:7001".
await mq.createTopic("orders", { partitions: 3, ifNotExists: true });

const orders = mq.topic<{ item: string }>("orders");
await orders.send({ item: "apple" }, { key: "anna" });

await using worker = orders.queue("shipping").worker();
await worker.run(({ key, value }) => {
  process.stdout.write(`shipped one ${value.item} to ${String(key)}\n`);
  void worker.close(); // A real worker keeps running.
});
