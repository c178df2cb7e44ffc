import { describe, expect, it } from "vitest";

// Plain JavaScript outside of the build, because the build itself runs it.
const script = new URL("../../../gen/adapt-to-codec.mjs", import.meta.url);
const { adaptToCodec }: { adaptToCodec: (source: string, path: string) => string } = await import(
  script.href
);

const wire = 'import { BinaryReader, BinaryWriter } from "@bufbuild/protobuf/wire";\n';

describe("adaptToCodec", () => {
  it("imports the reader and writer of the codec", () => {
    expect(adaptToCodec(`${wire}new BinaryReader(x); new BinaryWriter();\n`, "a.ts")).toBe(
      'import { BinaryReader, BinaryWriter } from "@dt/codec";\nnew BinaryReader(x); new BinaryWriter();\n',
    );
  });

  it("shares one empty array", () => {
    const source = `${wire}BinaryReader; BinaryWriter; f(new Uint8Array(0), new Uint8Array(0));\n`;
    expect(adaptToCodec(source, "a.ts")).toBe(
      'import { BinaryReader, BinaryWriter, EMPTY } from "@dt/codec";\n' +
        "BinaryReader; BinaryWriter; f(EMPTY, EMPTY);\n",
    );
  });

  it("does not convert numbers through strings", () => {
    expect(adaptToCodec("const n = globalThis.Number(int64.toString());\n", "a.ts")).toBe(
      "const n = globalThis.Number(int64);\n",
    );
  });

  it("merges repeated occurrences of an embedded message", () => {
    const source = `${wire}BinaryReader; BinaryWriter;
  decode(input: BinaryReader | Uint8Array, length?: number): Leaf {
      const message = createBaseLeaf();
            message.stem = Stem.decode(reader, reader.uint32());
`;
    expect(adaptToCodec(source, "a.ts")).toContain(`
  decode(input: BinaryReader | Uint8Array, length?: number, into?: Leaf): Leaf {
      const message = into ?? createBaseLeaf();
            message.stem = Stem.decode(reader, reader.uint32(), message.stem);
`);
  });

  it("encodes -0", () => {
    const source = "if (message.a !== 0) {\n  writer.uint32(9).double(message.a);\n}\n";
    expect(adaptToCodec(source, "a.ts")).toContain("if (!globalThis.Object.is(message.a, 0)) {");
    const integer = "if (message.a !== 0) {\n  writer.uint32(8).uint64(message.a);\n}\n";
    expect(adaptToCodec(integer, "a.ts")).toBe(integer);
  });

  it("rejects any other import of the original runtime", () => {
    const source = 'import { Message } from "@bufbuild/protobuf";\n';
    expect(() => adaptToCodec(source, "a.ts")).toThrow("a.ts: an import of @bufbuild/protobuf");
  });
});
