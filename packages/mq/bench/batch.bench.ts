// Measures the cost per message of writing a batch, validating it on the server and reading it.
import { measure } from "@dt/test-kit";
import { BatchWriter, type RecordInput } from "../src/batch/batch-writer.ts";
import { checkBatch } from "../src/batch/check-batch.ts";
import { BatchCodecs } from "../src/batch/compression.ts";
import { crc32c } from "@dt/codec/internal";
import { MessageReader } from "../src/client/consumer/read-messages.ts";

const RECORDS = 1000;
const RUNS = 300;
const source = { topic: "bench", partition: 0 };
const codecs = new BatchCodecs();
const inputs: Readonly<Record<string, RecordInput>> = {
  "256 bytes": { value: Buffer.alloc(256, 7) },
  "string of 256 characters": { value: "x".repeat(256) },
  "key, 20 bytes, a header": { key: "order-1", value: "y".repeat(20), headers: { type: "new" } },
};

function time(name: string, run: () => number): void {
  measure(name, RECORDS * RUNS, () => {
    for (let count = 0; count < RUNS; count++) {
      run();
    }
  });
}

for (const [name, input] of Object.entries(inputs)) {
  const writer = new BatchWriter(1 << 20);
  const write = (): Buffer => {
    writer.reset();
    for (let count = 0; count < RECORDS; count++) {
      writer.add(input, 1_700_000_000_000);
    }
    return writer.seal(null, null);
  };
  const batch = Buffer.from(write());
  time(`write, ${name}`, () => write().length);
  time(`check, ${name}`, () => (checkBatch(batch, 0, batch.length) === null ? 1 : 0));
  time(`crc only, ${name}`, () => crc32c(batch, 0, batch.length));
  time(`read, ${name}`, () => {
    let bytes = 0;
    for (const message of new MessageReader(source, batch, 0, codecs).next()) {
      bytes += message.value?.length ?? 0;
    }
    return bytes;
  });
}
