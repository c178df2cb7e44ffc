// A server that prints its port, and then opens files or a connection to itself on command.
import { open } from "node:fs/promises";
import { createInterface } from "node:readline";
import { RpcClient, RpcServer } from "../src/index.ts";

const server = new RpcServer({ handshakeTimeoutMs: 60_000 });
const address = await server.listen({ host: "127.0.0.1", port: 0 });
process.stdout.write(`${"port" in address ? address.port : 0}\n`);
for await (const line of createInterface({ input: process.stdin })) {
  if (line === "open") {
    const files = await Promise.all(Array.from({ length: 16 }, () => open(process.execPath)));
    await Promise.all(files.map((file) => file.close()));
    process.stdout.write(`${files.length} files opened\n`);
  } else {
    const client = new RpcClient({ address });
    await client.connect();
    await client.close();
    process.stdout.write("a connection is taken again\n");
  }
}
await server.close();
