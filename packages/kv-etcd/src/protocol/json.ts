import protobuf from "protobufjs";
import { EtcdError, GrpcStatus } from "./etcd-error.ts";
import type { Plain } from "./messages.ts";

const BASE64 = /^[A-Za-z0-9+/_-]*={0,2}$/u;
const WIDE = new Set(["int64", "uint64"]);

/**
 * Parses a message in protobuf's JSON form. Throws an EtcdError that names the invalid field. Like
 * etcd, ignores unknown fields from newer clients.
 */
export function readJson(type: protobuf.Type, value: unknown): Plain {
  if (typeof value !== "object" || value === null || Array.isArray(value)) {
    throw wrong(`${type.name} must be an object`);
  }
  const message: Record<string, unknown> = {};
  for (const [name, given] of Object.entries(value)) {
    const field = findField(type, name);
    if (field === undefined || given === null) {
      continue;
    }
    if (field.repeated && !Array.isArray(given)) {
      throw wrong(`${name} must be an array`);
    }
    message[field.name] = field.repeated
      ? (given as unknown[]).map((each) => readField(field, each))
      : readField(field, given);
  }
  return message;
}

const FIELDS = new Map<protobuf.Type, ReadonlyMap<string, protobuf.Field>>();

/** Accepts both spellings, such as `range_end` and `rangeEnd`. */
function findField(type: protobuf.Type, name: string): protobuf.Field | undefined {
  let fields = FIELDS.get(type);
  if (fields === undefined) {
    fields = new Map(
      type.fieldsArray.flatMap((field) => [
        [field.name, field],
        // oxlint-disable-next-line typescript/no-deprecated -- the released JSON names derive from it
        [protobuf.util.camelCase(field.name), field],
      ]),
    );
    FIELDS.set(type, fields);
  }
  return fields.get(name);
}

function readField(field: protobuf.Field, value: unknown): unknown {
  const { resolvedType, type, name } = field;
  if (resolvedType instanceof protobuf.Type) {
    return readJson(resolvedType, value);
  }
  if (resolvedType instanceof protobuf.Enum) {
    const found = typeof value === "number" ? resolvedType.valuesById[value] : value;
    if (typeof found === "string" && Object.hasOwn(resolvedType.values, found)) {
      return found;
    }
  } else if (type === "bytes") {
    if (typeof value === "string" && BASE64.test(value)) {
      return Buffer.from(value, "base64");
    }
  } else if (type === "string" || type === "bool") {
    if (typeof value === (type === "bool" ? "boolean" : type)) {
      return value;
    }
  } else if (
    (typeof value === "string" || typeof value === "number") &&
    /^-?\d{1,20}$/u.test(String(value))
  ) {
    const exact = BigInt(value);
    if (exact === (type === "uint64" ? BigInt.asUintN(64, exact) : BigInt.asIntN(64, exact))) {
      return WIDE.has(type) ? String(exact) : Number(exact);
    }
  }
  const expected = type === "bytes" ? "base64" : type;
  throw wrong(`${name}: expected ${expected}, but got ${JSON.stringify(value)}`);
}

/** Encodes like etcd's gateway: 64-bit integers as strings, bytes as base64, and default values omitted. */
export function writeJson(type: protobuf.Type, message: Plain): Plain {
  const json: Record<string, unknown> = {};
  for (const field of type.fieldsArray) {
    const value = message[field.name];
    const written = Array.isArray(value)
      ? value.map((each) => writeField(field, each))
      : writeField(field, value);
    const isEmpty = Array.isArray(written) && written.length === 0;
    if (!isEmpty && !isDefault(field, written)) {
      json[field.name] = written;
    }
  }
  return json;
}

function writeField({ resolvedType, type }: protobuf.Field, value: unknown): unknown {
  if (value === undefined || value === null) {
    return undefined;
  }
  if (resolvedType instanceof protobuf.Type) {
    return writeJson(resolvedType, value as Plain);
  }
  if (type === "bytes") {
    const { buffer, byteOffset, length } = value as Uint8Array;
    return Buffer.from(buffer, byteOffset, length).toString("base64");
  }
  return WIDE.has(type) ? String(value as number | string) : value;
}

function isDefault({ resolvedType, type }: protobuf.Field, written: unknown): boolean {
  if (resolvedType instanceof protobuf.Enum) {
    return written === undefined || written === resolvedType.valuesById[0];
  }
  return (
    written === undefined ||
    written === "" ||
    written === 0 ||
    written === false ||
    (written === "0" && WIDE.has(type))
  );
}

function wrong(reason: string): EtcdError {
  return new EtcdError(GrpcStatus.invalid, reason);
}
