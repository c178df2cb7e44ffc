import type { KvResult } from "./tree-writer.ts";

/**
 * A result as stored in a session: a u8 kind, then numbers. They are big-endian doubles because
 * rejections are negative.
 *
 * ```
 * 0 revision or rejection: 1 number    1 swapped: revision
 * 2 not swapped: mod revision          3 batch: 1 number per put
 * 4 transactions: the response body
 * ```
 */
const Kind = { number: 0, swapped: 1, notSwapped: 2, batch: 3, answer: 4 } as const;
const NUMBER_BYTES = 8;

export function encodeResult(result: KvResult): Buffer {
  if (typeof result === "number") {
    return encodeNumbers(Kind.number, [result]);
  }
  if (Buffer.isBuffer(result)) {
    return Buffer.concat([Buffer.of(Kind.answer), result]);
  }
  if ("isSwapped" in result) {
    return result.isSwapped
      ? encodeNumbers(Kind.swapped, [result.revision])
      : encodeNumbers(Kind.notSwapped, [result.modRevision]);
  }
  return encodeNumbers(Kind.batch, result);
}

export function decodeResult(bytes: Buffer): KvResult {
  if (bytes[0] === Kind.answer) {
    return Buffer.from(bytes.subarray(1));
  }
  const numbers = Array.from({ length: (bytes.length - 1) / NUMBER_BYTES }, (_, i) =>
    bytes.readDoubleBE(1 + i * NUMBER_BYTES),
  );
  const [first = 0] = numbers;
  switch (bytes[0]) {
    case Kind.number:
      return first;
    case Kind.swapped:
      return { isSwapped: true, revision: first };
    case Kind.notSwapped:
      return { isSwapped: false, modRevision: first };
    default:
      return numbers;
  }
}

function encodeNumbers(kind: number, numbers: readonly number[]): Buffer {
  const bytes = Buffer.allocUnsafeSlow(1 + numbers.length * NUMBER_BYTES);
  bytes.writeUInt8(kind, 0);
  let at = 1;
  for (const each of numbers) {
    at = bytes.writeDoubleBE(each, at);
  }
  return bytes;
}
