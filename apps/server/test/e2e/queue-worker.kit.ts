import { MqClient } from "@dt/mq";
import { RaftClient } from "@dt/raft";

// A queue worker that prints each message that it completes. In "hold" mode, it claims messages and
// never completes them.
const [endpoints = "", mode = ""] = process.argv.slice(2);
const client = new RaftClient({
  endpoints: endpoints.split(",").map((address) => {
    const [host = "", port] = address.split(":");
    return { host, port: Number(port) };
  }),
  timeoutMs: 60_000,
});
const worker = new MqClient(client).worker("mail", "jobs", { leaseMs: 3000 });
await worker.run(
  async (message) => {
    process.stdout.write(`${message.text()}\n`);
    if (mode === "hold") {
      await new Promise(() => {});
    }
  },
  { concurrency: 10 },
);
