// Compares generated message code on this runtime with ts-proto's default runtime.
import { BinaryWriter as PlainWriter } from "@bufbuild/protobuf/wire";
import {
  BinaryReader,
  type BinaryWriter,
  ByteWriter,
  decodeMessage,
  encodeMessage,
} from "@dt/codec";
import { measureLoop, print, printEnvironment } from "@dt/test-kit";
import { Leaf, Older, Sample } from "../test/src/gen/sample.ts";

const message = Sample.fromPartial({
  aUint64: 2 ** 40 + 7,
  aUint32: 300,
  aString: "a key of 20 letters!",
  aBytes: Buffer.alloc(128, 1),
  aSint32: -5,
  aBool: true,
});
const leaf: Leaf = { id: 2 ** 33, name: "127.0.0.1" };
const writer = new ByteWriter(1 << 16);
encodeMessage(writer, Sample, message);
const buf = Buffer.from(writer.buf.subarray(0, writer.pos));
writer.reset();
encodeMessage(writer, Leaf, leaf);
const leafBuf = Buffer.from(writer.buf.subarray(0, writer.pos));

function encode(count: number, run: () => void): number {
  for (let at = 0; at < count; at++) {
    if (writer.pos > 1 << 15) {
      writer.reset();
    }
    run();
  }
  return writer.pos;
}

printEnvironment();
print("messages");
measureLoop("encode 2 fields: encodeMessage", (count) =>
  encode(count, () => encodeMessage(writer, Leaf, leaf)),
);
measureLoop("encode 6 of 38 fields: encodeMessage", (count) =>
  encode(count, () => encodeMessage(writer, Sample, message)),
);
measureLoop("encode 6 of 38 fields: finish()", (count) => {
  let sum = 0;
  for (let at = 0; at < count; at++) {
    sum += Sample.encode(message).finish().length;
  }
  return sum;
});
measureLoop("encode 6 of 38 fields: @bufbuild/protobuf", (count) => {
  let sum = 0;
  for (let at = 0; at < count; at++) {
    const plain = new PlainWriter() as unknown as BinaryWriter;
    sum += Sample.encode(message, plain).finish().length;
  }
  return sum;
});
measureLoop("decode 2 fields: decodeMessage", (count) => {
  let sum = 0;
  for (let at = 0; at < count; at++) {
    sum += decodeMessage(Leaf, leafBuf, 0, leafBuf.length).id & 1;
  }
  return sum;
});
measureLoop("decode 6 of 38 fields: decodeMessage", (count) => {
  let sum = 0;
  for (let at = 0; at < count; at++) {
    sum += decodeMessage(Sample, buf, 0, buf.length).aUint32;
  }
  return sum;
});
measureLoop("decode 6 of 38 fields: decode(bytes)", (count) => {
  let sum = 0;
  for (let at = 0; at < count; at++) {
    sum += Sample.decode(buf).aUint32;
  }
  return sum;
});
measureLoop("skip 5 unknown fields: decodeMessage", (count) => {
  let sum = 0;
  for (let at = 0; at < count; at++) {
    sum += decodeMessage(Older, buf, 0, buf.length).aUint32;
  }
  return sum;
});
const reader = new BinaryReader(buf);
measureLoop("create a BinaryReader", (count) => {
  let sum = 0;
  for (let at = 0; at < count; at++) {
    sum += new BinaryReader(buf).len;
  }
  return sum + reader.len;
});
