import { describe, expect, test } from "vitest";
import { Apis, type Api } from "./apis.ts";
import { MessageReader } from "./message-reader.ts";
import { MessageWriter } from "./message-writer.ts";
import { parseFields, type Field } from "./schema.ts";

/** Returns a value for each field of a version. */
function sample(fields: readonly Field[], version: number): Record<string, unknown> {
  const there = fields.filter(({ first, last }) => version >= first && version <= last);
  return Object.fromEntries(
    there.map(({ name, type }) => {
      const scalars = {
        int8: 7,
        int16: -300,
        int32: 70_000,
        int64: 2 ** 52,
        float64: 0.5,
        bool: true,
        string: `a ${name} \u00fc`,
        bytes: Buffer.alloc(5000, name),
        uuid: "0123456789abcdef0123456789abcdef",
      };
      if (type.kind === "scalar") {
        return [name, scalars[type.scalar]];
      }
      const { of } = type;
      return [name, typeof of === "string" ? [scalars[of], scalars[of]] : [sample(of, version)]];
    }),
  );
}

async function bytesOf(
  fields: readonly Field[],
  version: number,
  isFlexible: boolean,
): Promise<Buffer> {
  const writer = new MessageWriter(version, isFlexible);
  writer.message(fields, sample(fields, version));
  return Buffer.concat(await writer.finish());
}

describe.each(Object.values(Apis) as Api[])(
  "$name",
  ({ first, last, flexible, request, response }) => {
    test("round-trips in every version", async () => {
      for (let version = first; version <= last; version++) {
        for (const fields of [request, response]) {
          const bytes = await bytesOf(fields, version, version >= flexible);
          const reader = new MessageReader(bytes, 0, bytes.length, version, version >= flexible);
          expect(reader.message(fields)).toEqual(sample(fields, version));
          const paced = new MessageReader(bytes, 0, bytes.length, version, version >= flexible);
          expect(await paced.messagePaced(fields)).toEqual(sample(fields, version));
        }
      }
    });

    test("is rejected when truncated", async () => {
      const bytes = await bytesOf(request, last, last >= flexible);
      for (let length = 0; length < Math.min(bytes.length, 200); length++) {
        const reader = new MessageReader(bytes, 0, length, last, last >= flexible);
        expect(() => reader.message(request)).toThrow("DT_KAFKA_PROTOCOL");
      }
    });
  },
);

test("decodes a long array over several turns of the event loop", async () => {
  const bytes = Buffer.alloc(4 + 90_000);
  bytes.writeInt32BE(90_000);
  let hasYielded = false;
  setImmediate(() => (hasYielded = true));
  const reader = new MessageReader(bytes, 0, bytes.length, 0, false);
  const { values } = await reader.messagePaced(parseFields("values: [int8]"));
  expect(values).toHaveLength(90_000);
  expect(hasYielded).toBe(true);
});

test("rejects an impossible array length before allocating", () => {
  const bytes = Buffer.from([0x7f, 0xff, 0xff, 0xff, 0, 0]);
  const fields = parseFields("names: [string]");
  const reader = new MessageReader(bytes, 0, bytes.length, 0, false);
  expect(() => reader.message(fields)).toThrow("an array of 2147483647 elements");
});

test("rejects an invalid schema notation", () => {
  expect(() => parseFields("name string")).toThrow("invalid field definition: name string");
  expect(() => parseFields("name: text")).toThrow("unknown field type: name: text");
  expect(() => parseFields("a: int8\n]\nb: int8")).toThrow(
    "unexpected line after the end of a message",
  );
});
