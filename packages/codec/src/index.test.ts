import { describe, expect, it } from "vitest";
import * as codec from "./index.ts";

describe("the entry point", () => {
  it("exports these names and no others", () => {
    expect(Object.keys(codec).sort()).toEqual([
      "BinaryReader",
      "BinaryWriter",
      "ByteReader",
      "ByteWriter",
      "BytesBody",
      "CodecError",
      "EMPTY",
      "FrameDecoder",
      "MessageBody",
      "MessageRegistry",
      "PbParser",
      "SequenceBody",
      "SlabPool",
      "crc32",
      "decodeMessage",
      "encodeMessage",
      "joinInt64",
      "joinSint64",
      "joinUint64",
    ]);
  });
});
