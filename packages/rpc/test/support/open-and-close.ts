// Runs as a separate process. It uses a server and a client, closes them, prints the remaining
// resources, and must exit without help.
import { until } from "@dt/test-kit";
import { RpcClient, RpcServer } from "../../src/index.ts";
import { ECHO, readText, writeText } from "./bodies.ts";

const server = new RpcServer();
server.commands.on(ECHO, (request, body, start, end) => {
  request.replyBytes(body.subarray(start, end));
});
const address = await server.listen({ host: "127.0.0.1", port: 0 });
const client = new RpcClient({ address });
await client.connect();
const calls = Array.from({ length: 100 }, (_, index) =>
  client.call(ECHO, 0, 60_000, writeText, `${index}`, readText),
);
const replies = await Promise.all(calls);
await client.close();
await server.close();

/** The handles and requests of this process, except those of its standard streams. */
function resources(): string[] {
  const standard = ["PipeWrap", "TTYWrap", "FileHandle", "Immediate"];
  return process.getActiveResourcesInfo().filter((name) => !standard.includes(name));
}

// A handle leaves the list one turn after its close is reported.
await until("the end of all resources", () => resources().length === 0);
process.stdout.write(`replies ${replies.length}, resources: none\n`);
