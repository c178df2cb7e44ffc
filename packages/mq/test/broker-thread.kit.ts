// A broker in a worker thread. It reports its address, and blocks on request until the shared flag changes.
import { parentPort, workerData } from "node:worker_threads";
import { startBroker } from "../src/broker/index.ts";

const { endpoints } = await startBroker({ dataDir: workerData as string });
parentPort?.on("message", (flag: Int32Array) => {
  parentPort?.postMessage("blocked");
  Atomics.wait(flag, 0, 0);
});
parentPort?.postMessage(endpoints);
