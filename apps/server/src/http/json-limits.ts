import { describeJsonExcess } from "@dt/codec/internal";

/** Enough for 128 nested transactions, which take two levels each. */
const MAX_DEPTH = 300;
/** Validating this many wrong values takes less than 100 ms. */
const MAX_VALUES = 16_384;

/** Returns why a request body is too complex to parse and validate, or null. */
export function jsonExcess(json: Uint8Array): string | null {
  return describeJsonExcess(json, MAX_VALUES, MAX_DEPTH);
}
