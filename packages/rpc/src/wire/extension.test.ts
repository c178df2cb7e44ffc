import { ByteWriter } from "@dt/codec";
import { describe, expect, test } from "vitest";
import {
  RequestExtension,
  readErrorExtension,
  readNoteExtension,
  readRequestExtension,
  skipExtension,
  writeErrorExtension,
  writeNoteExtension,
  writeRequestExtension,
} from "./extension.ts";

function writeText(writer: ByteWriter, text: string): void {
  writer.utf8(text);
}

function written(code: string, detail: string | null): Buffer {
  const writer = new ByteWriter();
  if (detail === null) {
    writeErrorExtension(writer, code, null, undefined);
  } else {
    writeErrorExtension(writer, code, writeText, detail);
  }
  return writer.buf.subarray(0, writer.pos);
}

function read(block: Buffer): ReturnType<typeof readErrorExtension> {
  return readErrorExtension(block, 0, block.length);
}

describe("an extension block", () => {
  test("has a u16 length, then a u8 tag, a u16 length and a value per field", () => {
    expect(written("AB", null).toString("hex")).toBe("0005" + "01" + "0002" + "4142");
    expect(written("AB", "xyz").toString("hex")).toBe(
      "000b" + "01" + "0002" + "4142" + "02" + "0003" + "78797a",
    );
  });

  test("round-trips", () => {
    expect(read(written("DT_X", "detail"))).toEqual({
      code: "DT_X",
      detail: Buffer.from("detail"),
    });
    expect(read(written("DT_X", null))).toEqual({ code: "DT_X", detail: null });
    expect(read(written("DT_X", ""))).toEqual({ code: "DT_X", detail: Buffer.alloc(0) });
  });

  test("skips unknown tags", () => {
    const block = Buffer.from("000c" + "7f0002ffff" + "01" + "0002" + "4142" + "800000", "hex");
    expect(read(block)).toEqual({ code: "AB", detail: null });
  });

  test("can carry a note for callers that request one, which others skip", () => {
    const asking = new ByteWriter();
    writeRequestExtension(asking, new RequestExtension(null, null, true));
    expect(asking.buf.toString("hex", 0, asking.pos)).toBe("0003" + "05" + "0000");
    expect(readRequestExtension(asking.buf, 0, asking.pos)).toMatchObject({ asksNote: true });
    const response = new ByteWriter();
    writeNoteExtension(response, writeText, "hello");
    const { buf, pos } = response;
    expect(buf.toString("hex", 0, pos)).toBe("0008" + "05" + "0005" + "68656c6c6f");
    expect(readNoteExtension(buf, 0, pos)).toEqual(Buffer.from("hello"));
    expect(readNoteExtension(buf, 0, pos - 1)).toBeNull();
    expect(readNoteExtension(written("AB", null), 0, 7)).toBeNull();
  });

  test("may be empty", () => {
    expect(read(Buffer.from("0000", "hex"))).toEqual({ code: null, detail: null });
  });

  test("is rejected by the reader if a field overruns the block", () => {
    expect(read(Buffer.from("0005" + "01" + "0003" + "4142", "hex"))).toBeNull();
    expect(read(Buffer.from("0002" + "0100", "hex"))).toBeNull();
  });

  test("is rejected by the writer beyond 64 KiB", () => {
    expect(() => written("AB", "x".repeat(65_536))).toThrow(RangeError);
    expect(() => written("AB", "x".repeat(65_530))).toThrow(RangeError);
    const largest = written("AB", "x".repeat(65_527));
    expect(largest.length).toBe(2 + 65_535);
    expect(read(largest)?.detail?.length).toBe(65_527);
  });

  test("is skipped without parsing its fields", () => {
    const frame = Buffer.from("aa" + "0002" + "ffff" + "0102", "hex");
    expect(skipExtension(frame, 1, 7)).toBe(5);
    expect(skipExtension(frame, 1, 5)).toBe(5);
    expect(skipExtension(frame, 1, 4)).toBe(-1);
    expect(skipExtension(frame, 1, 2)).toBe(-1);
  });
});

describe("the extension block of a request", () => {
  const stream = { messages: 3, bytes: 4 };

  test.each(["", "short", "0".repeat(54), "0".repeat(56), "\u20ac".repeat(55)])(
    "omits the invalid traceparent %j",
    (traceparent) => {
      const writer = new ByteWriter();
      writeRequestExtension(writer, new RequestExtension(traceparent, stream));
      const block = writer.buf.subarray(0, writer.pos);
      expect(skipExtension(block, 0, block.length)).toBe(block.length);
      expect(readRequestExtension(block, 0, block.length)).toEqual(
        new RequestExtension(null, stream),
      );
    },
  );
});
