// Starts brokers in workers of node:cluster, and prints how each start ends.
import cluster, { type Worker } from "node:cluster";
import { once } from "node:events";
import { join } from "node:path";

if (cluster.isPrimary) {
  const [directory = "", port = "", otherPort = ""] = process.argv.slice(2);
  const workers: Worker[] = [];
  const start = async (name: string, PORT: string): Promise<Worker> => {
    const worker = cluster.fork({ DATA: join(directory, name), PORT });
    workers.push(worker);
    process.stdout.write(`${(await once(worker, "message"))[0]}\n`);
    return worker;
  };
  try {
    const first = await start("one", port);
    await start("two", port);
    await once(first.disconnect(), "disconnect");
    await start("one", otherPort);
    first.process.kill("SIGKILL");
    await once(first, "exit");
    await start("one", port);
  } finally {
    workers.forEach((worker) => worker.process.kill("SIGKILL"));
  }
} else {
  const { startBroker } = await import("@dt/mq/broker");
  const { DATA: dataDir, PORT } = process.env;
  // The application still has work to finish after it is disconnected.
  setTimeout(() => process.kill(process.pid, "SIGKILL"), 120_000);
  await startBroker({ dataDir, port: Number(PORT) }).then(
    () => process.send?.("started"),
    (error: Error) => process.send?.((error.cause as { code: string }).code),
  );
}
