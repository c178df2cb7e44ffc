import { connect } from "dt/mq";
import { startBroker } from "dt/mq/broker";

// To use a cluster, remove the broker and pass the nodes' addresses to `connect`.
await using broker = await startBroker({ dataDir: "data" });
await using mq = await connect(broker.endpoints);
await mq.createTopic("orders", { ifNotExists: true });

const orders = mq.topic<{ item: string }>("orders");
const pending = new Set(["apple", "pear"]);
for (const item of pending) {
  await orders.send({ item });
}

await using worker = orders.queue("shipping").worker({
  retryMs: 100,
  onError: (error) => console.log(String(error)),
});
await worker.run(({ value: { item } }, job) => {
  if (item === "pear" && job.tries === 1) {
    throw new Error("the courier is busy");
  }
  console.log(`shipped one ${item} on attempt ${job.tries}`);
  pending.delete(item);
  if (pending.size === 0) {
    void worker.close();
  }
});
