import { expect, test } from "vitest";
import { ECHO, HOLD, readText, writeText } from "./support/bodies.ts";
import { startPair } from "./support/pair.ts";

test("chunks are read into the same memory", async () => {
  const { server, client } = await startPair();
  const memory = new Set<ArrayBufferLike>();
  server.commands.on(HOLD, (request, body) => {
    memory.add(body.buffer);
    request.replyEmpty();
  });
  for (let i = 0; i < 20; i++) {
    await client.request(HOLD, `message ${i}`);
  }
  expect(memory.size).toBe(1);
});

test("request bodies stay intact for async handlers", async () => {
  const { server, client } = await startPair();
  const release = Promise.withResolvers<void>();
  server.commands.on(HOLD, async (request, body, start, end) => {
    await release.promise;
    request.replyBytes(body.subarray(start, end));
  });
  const texts = Array.from({ length: 50 }, (_, i) => `body ${i} `.repeat(i + 1));
  const responses: Promise<Buffer>[] = [];
  for (const text of texts) {
    responses.push(client.request(HOLD, text));
    // This arrives in a separate chunk, which must not overwrite the previous one.
    await client.request(ECHO, "x".repeat(1000));
  }
  release.resolve();
  expect((await Promise.all(responses)).map(String)).toEqual(texts);
});

test("responses stay intact for async decoders", async () => {
  const { client } = await startPair();
  const release = Promise.withResolvers<void>();
  const late = async (body: Buffer, start: number, end: number): Promise<string> => {
    await release.promise;
    return readText(body, start, end);
  };
  const first = client.call(ECHO, 0, 0, writeText, "first", late);
  const second = client.call(ECHO, 0, 0, writeText, "second", late);
  await client.request(ECHO, "x".repeat(1000));
  release.resolve();
  expect(await Promise.all([first, second])).toEqual(["first", "second"]);
});

test("a large message arrives intact, however it is split", async () => {
  const { client } = await startPair();
  const text = "0123456789".repeat(200_000);
  for (let i = 0; i < 3; i++) {
    expect(String(await client.request(ECHO, text))).toBe(text);
  }
});
