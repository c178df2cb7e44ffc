import { outOfRange } from "../bytes/uint64.ts";

/** The accepted types of an integer field. Generated code passes map keys as strings. */
export type Integer = number | string | bigint | { toString(): string };

/** Whether the value is a bigint, string or object that does not convert to a safe integer. */
export function isWide(value: Integer): boolean {
  return typeof value !== "number" && !Number.isSafeInteger(Number(value));
}

/** The 64 bits of a wide integer. Throws DT_CODEC_UINT64_RANGE. */
export function unsignedBits(value: Integer): bigint {
  const integer = toBigInt(value);
  if (BigInt.asUintN(64, integer) !== integer) {
    throw outOfRange(integer);
  }
  return integer;
}

/** The 64 bits in two's complement. Throws DT_CODEC_UINT64_RANGE. */
export function signedBits(value: Integer): bigint {
  return BigInt.asUintN(64, toSigned(value));
}

/** The 64 bits in zigzag encoding, with the sign in the lowest bit. Throws DT_CODEC_UINT64_RANGE. */
export function zigzagBits(value: Integer): bigint {
  const integer = toSigned(value);
  return BigInt.asUintN(64, (integer << 1n) ^ (integer >> 63n));
}

function toSigned(value: Integer): bigint {
  const integer = toBigInt(value);
  if (BigInt.asIntN(64, integer) !== integer) {
    throw outOfRange(integer);
  }
  return integer;
}

function toBigInt(value: Integer): bigint {
  try {
    return typeof value === "bigint" ? value : BigInt(String(value));
  } catch {
    throw outOfRange(Number.NaN);
  }
}
