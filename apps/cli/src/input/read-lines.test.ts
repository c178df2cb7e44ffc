import { Readable } from "node:stream";
import { describe, expect, it } from "vitest";
import { parseMessage } from "../mq/parse-message.ts";
import { readLines } from "./read-lines.ts";

// In UTF-16, the bytes of a newline span the two characters after "b".
const TEXT = "a\n\nb\u0A05\u0100\u0A05 😀\n c";
const WINDOWS = `\uFEFF${TEXT.replaceAll("\n", "\r\n")}\r\n`;

async function read(input: Buffer, chunkBytes: number): Promise<string[]> {
  const chunks = Array.from({ length: Math.ceil(input.length / chunkBytes) }, (_, at) =>
    input.subarray(at * chunkBytes, (at + 1) * chunkBytes),
  );
  const lines: string[] = [];
  for (const { number, bytes } of (
    await Array.fromAsync(readLines(Readable.from(chunks)))
  ).flat()) {
    lines.push(`${number}:${bytes.toString()}`);
  }
  return lines;
}

describe.each([1, 3, 1000])("in chunks of %i bytes", (size) => {
  it.each([
    ["UTF-8 without a final newline", Buffer.from(TEXT)],
    ["a byte order mark and CRLF", Buffer.from(WINDOWS)],
    ["UTF-16", Buffer.from(WINDOWS, "utf16le")],
    ["big-endian UTF-16", Buffer.from(WINDOWS, "utf16le").swap16()],
  ])("reads %s", async (_, input) => {
    const expected = ["1:a", "2:", "3:b\u0A05\u0100\u0A05 😀", "4: c"];
    expect(await read(input, size)).toEqual(expected);
  });

  it("keeps binary lines, and rejects text that it cannot decode", async () => {
    expect(await read(Buffer.from("a\0\rb\n"), size)).toEqual(["1:a\0\rb"]);
    const torn = Buffer.from("\uFEFFa\nb", "utf16le").subarray(0, -1);
    await expect(read(torn, size)).rejects.toThrow("is not valid UTF-16");
    await expect(read(Buffer.from("fffe000061000000", "hex"), size)).rejects.toThrow("UTF-32");
  });
});

it("stops reading a line at the limit", async () => {
  const chunk = Buffer.alloc(1 << 20, "x");
  function* endless(): Generator<Buffer> {
    yield Buffer.from("first\n");
    for (;;) {
      yield chunk;
    }
  }
  await expect(Array.fromAsync(readLines(Readable.from(endless())))).rejects.toThrow(
    "line 2 of the input is larger than the limit of 128 MiB",
  );
});

it.each([
  ['{"item":"apple"}', '"value" is missing'],
  ["null", "the line must be a JSON object"],
  ['{"value":1}', '"value" must be a string or null'],
  ['{"value":"","key":7}', '"key" must be a string or null'],
  ['{"value":"","headers":"a"}', '"headers" must be a JSON object'],
  ['{"value":"","headers":{"a":1}}', '"headers.a" must be a string or null'],
  ['{"value":"","partition":"1"}', '"partition" must be a non-negative integer'],
  ['{"valueBase64":"a?b"}', '"valueBase64" must be a base64 string'],
  ['{"value":"caf\u00E9"}', "it is not UTF-8"],
])("names the line and the problem of %s", (text, problem) => {
  expect(() => parseMessage({ number: 7, bytes: Buffer.from(text, "latin1") })).toThrow(
    `line 7 of the input is not a valid message: ${problem}`,
  );
});
