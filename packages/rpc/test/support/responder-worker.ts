// A TLS server in a worker thread, which responds while the test's thread is blocked.
import { parentPort, workerData } from "node:worker_threads";
import { RpcServer } from "../../src/index.ts";
import { ECHO } from "./bodies.ts";
import { echo } from "./pair.ts";
import type { Certificate } from "./certificates.ts";

export interface ResponderWorkerData {
  readonly tls: Certificate;
  /** Counters: [0] requests, [1] responses that were sent, [2] requests that expired here. */
  readonly shared: Int32Array;
}

const { tls, shared } = workerData as ResponderWorkerData;
const server = new RpcServer({ tls });
server.commands.on(ECHO, (request, body, start, end) => {
  echo(request, body, start, end);
  Atomics.add(shared, 0, 1);
});
server.onConnection((connection) => {
  const report = (): void => {
    if (connection.bufferedBytes === 0) {
      Atomics.store(shared, 2, server.counters.expiredBeforeReply);
      Atomics.store(shared, 1, Atomics.load(shared, 0));
      Atomics.notify(shared, 1);
    }
    if (connection.isOpen) {
      setImmediate(report);
    }
  };
  report();
});
parentPort?.once("message", () => {
  void server.close();
});
parentPort?.postMessage(await server.listen({ host: "127.0.0.1", port: 0 }));
