import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { scratchDirectory } from "@dt/test-kit/scratch";
import { expect, test } from "vitest";
import { install, run } from "./support/install.ts";

const PROGRAM = `
import { RpcClient, RpcServer } from "@dt/rpc";
const server = new RpcServer();
server.commands.on(256, (request, body, start, end) => request.replyBytes(body.subarray(start, end)));
const address = await server.listen({ host: "127.0.0.1", port: 0 });
const client = new RpcClient({ address });
await client.connect();
const write = (writer, text) => writer.utf8(text);
const read = (body, start, end) => body.toString("utf8", start, end);
process.stdout.write(await client.call(256, 0, 60000, write, "installed", read));
await client.close();
await server.close();
`;

test("the packed package runs with only its declared dependencies", async () => {
  const directory = scratchDirectory();
  expect(await install("rpc", directory)).toEqual(["@dt/codec"]);
  expect(await install("codec", directory)).toEqual(["@node-rs/crc32", "protobufjs"]);
  writeFileSync(join(directory, "program.mjs"), PROGRAM);
  const { stdout, stderr } = await run(process.execPath, [join(directory, "program.mjs")]);
  expect([stdout, stderr]).toEqual(["installed", ""]);
});
