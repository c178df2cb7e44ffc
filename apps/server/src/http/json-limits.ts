const QUOTE = 0x22;
const BACKSLASH = 0x5c;
const COMMA = 0x2c;
const OPEN_ARRAY = 0x5b;
const CLOSE_ARRAY = 0x5d;
const OPEN_OBJECT = 0x7b;
const CLOSE_OBJECT = 0x7d;

/** Enough for 128 nested transactions, which take two levels each. */
const MAX_DEPTH = 300;
/** Validating this many wrong values takes less than 100 ms. */
const MAX_VALUES = 16_384;

/**
 * Returns why a JSON text is too complex to parse and validate, or null. It allocates nothing, and does not check the
 * syntax.
 */
export function jsonExcess(json: Uint8Array): string | null {
  let depth = 0;
  let values = 1;
  let isInString = false;
  for (let at = 0; at < json.length; at++) {
    const byte = json[at];
    if (byte === QUOTE) {
      isInString = !isInString;
    } else if (isInString) {
      at += byte === BACKSLASH ? 1 : 0;
    } else if (byte === CLOSE_ARRAY || byte === CLOSE_OBJECT) {
      depth--;
    } else if (byte === COMMA || byte === OPEN_ARRAY || byte === OPEN_OBJECT) {
      if (byte !== COMMA && ++depth > MAX_DEPTH) {
        return `the JSON is nested deeper than ${MAX_DEPTH} levels`;
      }
      if (++values > MAX_VALUES) {
        return `the JSON has more than ${MAX_VALUES} values`;
      }
    }
  }
  return null;
}
