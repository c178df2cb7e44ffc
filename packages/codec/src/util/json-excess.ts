const QUOTE = 0x22;
const BACKSLASH = 0x5c;
const COMMA = 0x2c;
const OPEN_ARRAY = 0x5b;
const CLOSE_ARRAY = 0x5d;
const OPEN_OBJECT = 0x7b;
const CLOSE_OBJECT = 0x7d;

/**
 * Returns why a JSON text is too complex to parse and validate, or null. It allocates nothing, and does not check the
 * syntax.
 */
export function describeJsonExcess(
  json: Uint8Array,
  maxValues: number,
  maxDepth: number,
): string | null {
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
      if (byte !== COMMA && ++depth > maxDepth) {
        return `the JSON is nested deeper than ${maxDepth} levels`;
      }
      if (++values > maxValues) {
        return `the JSON has more than ${maxValues} values`;
      }
    }
  }
  return null;
}
