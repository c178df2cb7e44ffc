import { blob, request } from "@dt/test-kit/kafka-frames";
import { mutations, RUNS, split } from "@dt/test-kit/property";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { decodeRequest } from "../../src/handlers/dispatch.ts";
import type { KafkaLogin } from "../../src/handlers/kafka-login.ts";
import { ReceivedBytes } from "../../src/port/received-bytes.ts";
import { Apis, type Api } from "../../src/protocol/apis.ts";
import { MAX_ELEMENTS, MessageReader } from "../../src/protocol/message-reader.ts";
import { MessageWriter } from "../../src/protocol/message-writer.ts";
import { ProtocolError } from "../../src/protocol/protocol-error.ts";
import type { Field, Scalar } from "../../src/protocol/schema.ts";

const LOGIN = { isRaw: false, peer: {} } as KafkaLogin;
const BYTES = fc.uint8Array({ maxLength: 100 }).map((bytes) => Buffer.from(bytes));
const SIZES = fc.array(fc.integer({ min: 1, max: 50 }), { minLength: 1 });
const SCALARS: Readonly<Record<Scalar, fc.Arbitrary<unknown>>> = {
  int8: fc.integer({ min: -128, max: 127 }),
  int16: fc.integer({ min: -32_768, max: 32_767 }),
  int32: fc.integer(),
  int64: fc.maxSafeInteger(),
  float64: fc.double(),
  bool: fc.boolean(),
  string: fc.string(),
  bytes: BYTES,
  uuid: fc.uuid().map((id) => id.replaceAll("-", "")),
};

function messageOf(
  fields: readonly Field[],
  version: number,
): fc.Arbitrary<Record<string, unknown>> {
  const entries = fields
    .filter(({ first, last }) => version >= first && version <= last)
    .map(({ name, type }) => {
      if (type.kind === "scalar") {
        return [name, SCALARS[type.scalar]] as const;
      }
      const item = typeof type.of === "string" ? SCALARS[type.of] : messageOf(type.of, version);
      // Repetition makes some messages long enough for several slices.
      const repeated = fc
        .tuple(item, fc.constantFrom(1, 1, 1, 25))
        .map(([each, length]) => Array.from({ length }, () => each));
      return [name, fc.oneof(fc.array(item, { maxLength: 2 }), repeated)] as const;
    });
  return fc.record(Object.fromEntries(entries), { noNullPrototype: true });
}

const MESSAGES = fc
  .constantFrom<Api>(...Object.values(Apis))
  .chain((api) =>
    fc
      .integer({ min: api.first, max: api.last })
      .chain((version) =>
        messageOf(api.request, version).map((message) => ({ api, version, message })),
      ),
  );

async function encode(
  api: Api,
  version: number,
  message: Record<string, unknown>,
): Promise<Buffer> {
  const writer = new MessageWriter(version, version >= api.flexible);
  writer.message(api.request, message);
  return Buffer.concat(await writer.finish());
}

function expectProtocolError(error: unknown): void {
  expect(error).toBeInstanceOf(ProtocolError);
  expect((error as Error).message.length).toBeLessThan(200);
}

test("every request round-trips", async () => {
  const property = fc.property(MESSAGES, async ({ api, version, message }) => {
    const bytes = await encode(api, version, message);
    const reader = new MessageReader(bytes, 0, bytes.length, version, version >= api.flexible);
    expect(reader.message(api.request)).toEqual(message);
  });
  await fc.assert(property, RUNS);
});

test("any frame gives a request with no more elements than bytes, or a protocol error", async () => {
  const valid = await Promise.all(
    (await fc.sample(MESSAGES, { ...RUNS, numRuns: 200 })).map(
      async ({ api, version, message }) => {
        const tags = Buffer.alloc(version >= api.flexible ? 1 : 0);
        return request(api.key, version, tags, await encode(api, version, message));
      },
    ),
  );
  const property = fc.property(fc.oneof(BYTES, mutations(fc.constantFrom(...valid))), (frame) => {
    let elementCount = 0;
    try {
      ({ elementCount } = decodeRequest(frame, LOGIN, MAX_ELEMENTS));
    } catch (error) {
      expectProtocolError(error);
    }
    expect(elementCount).toBeLessThanOrEqual(frame.length);
  });
  await fc.assert(property, { ...RUNS, numRuns: 5 * RUNS.numRuns });
});

test("any byte stream gives the same frames in chunks of any size, or a protocol error", async () => {
  const stream = mutations(
    fc.array(BYTES, { minLength: 1 }).map((all) => Buffer.concat(all.map(blob))),
  );
  const framesOf = (chunks: readonly Buffer[]): readonly Buffer[] => {
    const received = new ReceivedBytes();
    try {
      chunks.forEach((chunk) => received.push(chunk, chunk.length, 32 << 20));
      expect(received.neededBytes).toBeLessThanOrEqual(64 << 10);
    } catch (error) {
      expectProtocolError(error);
    }
    const frames: Buffer[] = [];
    for (let frame = received.next(); frame !== null; frame = received.next()) {
      frames.push(frame.bytes);
    }
    return frames;
  };
  const property = fc.property(stream, SIZES, (bytes, sizes) => {
    expect(framesOf(split(bytes, sizes))).toEqual(framesOf([bytes]));
  });
  await fc.assert(property, RUNS);
});
