const wireImport = /^import \{ [^}]+ \} from "@bufbuild\/protobuf\/wire";\n/m;

const decodeSignature = /\bdecode\(input: BinaryReader \| Uint8Array, length\?: number\): (\w+)/g;
const embedded = /^( +message\.(\w+) = \w+\.decode\(reader, reader\.uint32\(\))\);$/gm;
const floating = /if \((message\.\w+) !== 0\) \{(\n +writer\.uint32\(\d+\)\.(?:double|float)\()/g;

/**
 * Rewrites generated message code to use the reader and writer of @dt/codec.
 *
 * ts-proto has no option to select a runtime. Its default runtime is several times slower per message, allocates an
 * empty array for every bytes field that it decodes, and converts 64-bit integers through strings.
 *
 * This also fixes two deviations of ts-proto from the protobuf specification: a repeated occurrence
 * of an embedded message is merged, and -0 is not treated as the default value.
 */
export function adaptToCodec(source, path) {
  let text = source
    .replaceAll("new Uint8Array(0)", "EMPTY")
    .replace(/\bNumber\(int64\.toString\(\)\)/g, "Number(int64)")
    .replace(
      decodeSignature,
      "decode(input: BinaryReader | Uint8Array, length?: number, into?: $1): $1",
    )
    .replace(/^( {6}const message) = (createBase\w+\(\));/gm, "$1 = into ?? $2;")
    .replace(embedded, "$1, message.$2);")
    .replace(floating, "if (!globalThis.Object.is($1, 0)) {$2");
  const names = ["BinaryReader", "BinaryWriter", "EMPTY"].filter((name) =>
    new RegExp(`\\b${name}\\b`).test(text.replace(wireImport, "")),
  );
  if (names.length > 0) {
    text = text.replace(wireImport, `import { ${names.join(", ")} } from "@dt/codec";\n`);
  }
  if (text.includes("@bufbuild/protobuf")) {
    throw new Error(
      `${path}: an import of @bufbuild/protobuf remains; add a rule for it to adapt-to-codec.mjs`,
    );
  }
  return text;
}
