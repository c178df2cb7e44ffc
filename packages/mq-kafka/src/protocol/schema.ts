/** A field of a message, across all versions. */
export interface Field {
  readonly name: string;
  readonly type: FieldType;
  readonly isNullable: boolean;
  /** The range of versions that have the field. */
  readonly first: number;
  readonly last: number;
}

const SCALARS = [
  "int8",
  "int16",
  "int32",
  "int64",
  "float64",
  "bool",
  "string",
  "bytes",
  "uuid",
] as const;
export type Scalar = (typeof SCALARS)[number];

export type FieldType =
  | { readonly kind: "scalar"; readonly scalar: Scalar }
  /** An array of scalars or of messages. */
  | { readonly kind: "array"; readonly of: Scalar | readonly Field[] };

const LINE =
  /^(?<name>\w+): (?<nullable>\??)(?<type>\[\w*\]?|\w+)(?: (?<first>\d+)(?<last>\+|-\d+)?)?$/u;

/**
 * Parses the message notation, which has one `name: type versions` line per field. `?` marks a
 * nullable type, and `[int32]` is an array. `[` opens an array of messages, and `]` closes it.
 * Versions are written as `3+`, `0-7` or `1`, and default to all.
 */
export function parseFields(text: string): readonly Field[] {
  const lines = text
    .split("\n")
    .map((line) => line.trim())
    .filter((line) => line !== "");
  const fields = readBlock(lines);
  if (lines.length > 0) {
    throw new Error(`unexpected line after the end of a message: ${lines[0]}`);
  }
  return fields;
}

function readBlock(lines: string[]): readonly Field[] {
  const fields: Field[] = [];
  for (let line = lines.shift(); line !== undefined && line !== "]"; line = lines.shift()) {
    const parts = LINE.exec(line)?.groups;
    if (parts === undefined) {
      throw new Error(`invalid field definition: ${line}`);
    }
    const { name = "", nullable, type = "", first = "0", last = "+" } = parts;
    const impliedLast =
      parts["first"] === undefined || parts["last"] !== undefined ? Infinity : Number(first);
    fields.push({
      name,
      type: readType(type, line, lines),
      isNullable: nullable === "?",
      first: Number(first),
      last: last === "+" ? impliedLast : Number(last.slice(1)),
    });
  }
  return fields;
}

function readType(type: string, line: string, lines: string[]): FieldType {
  if (type === "[") {
    return { kind: "array", of: readBlock(lines) };
  }
  const isArray = type.startsWith("[");
  const scalar = SCALARS.find((each) => each === (isArray ? type.slice(1, -1) : type));
  if (scalar === undefined) {
    throw new Error(`unknown field type: ${line}`);
  }
  return isArray ? { kind: "array", of: scalar } : { kind: "scalar", scalar };
}

/** Returns the empty value of a type. */
export function defaultOf(type: FieldType): unknown {
  if (type.kind === "array") {
    return [];
  }
  if (type.scalar === "string" || type.scalar === "uuid") {
    return "";
  }
  return type.scalar === "bytes" ? Buffer.alloc(0) : 0;
}
