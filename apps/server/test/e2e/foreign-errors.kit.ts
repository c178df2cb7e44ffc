// Uses an embedded broker while the global `Error` is not the one of Node's built-in modules, as in Jest.
import { runInNewContext } from "node:vm";

globalThis.Error = runInNewContext("Error") as ErrorConstructor;
const { connect } = await import("@dt/mq");
const { startBroker } = await import("@dt/mq/broker");

for (const value of ["first start", "second start"]) {
  await using broker = await startBroker({ dataDir: process.argv[2] });
  await using mq = await connect(broker.endpoints, { timeoutMs: 60_000 });
  await mq.createTopic("orders", { ifNotExists: true });
  process.stdout.write(`${(await mq.topic("orders").send(value)).offset}\n`);
}
