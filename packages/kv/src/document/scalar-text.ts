/** A `bigint` is only used for an integer that a number cannot represent exactly. */
export type Scalar = string | number | bigint | boolean | null;

/** Returns the text of a non-string value, which is the same in YAML and in the store. */
export function plainText(value: Exclude<Scalar, string>): string {
  if (typeof value !== "number" || Number.isFinite(value)) {
    return Object.is(value, -0) ? "-0" : String(value);
  }
  const infinity = value > 0 ? ".inf" : "-.inf";
  return Number.isNaN(value) ? ".nan" : infinity;
}

const WORDS = new Map<string, Exclude<Scalar, string>>([
  ["null", null],
  ["true", true],
  ["false", false],
  [".nan", Number.NaN],
  [".inf", Number.POSITIVE_INFINITY],
  ["-.inf", Number.NEGATIVE_INFINITY],
]);

const INTEGER = /^-?(?:0|[1-9]\d*)$/u;
const NUMBER_START = /^-?\d/u;

/**
 * Returns the non-string value that has exactly this text, or undefined. `1.10` and `007` are not
 * canonical numbers, so they remain strings.
 */
export function parsePlain(text: string): Exclude<Scalar, string> | undefined {
  if (WORDS.has(text)) {
    return WORDS.get(text);
  }
  if (!NUMBER_START.test(text)) {
    return undefined;
  }
  const number = Number(text);
  if (INTEGER.test(text) && !Number.isSafeInteger(number)) {
    return BigInt(text);
  }
  return plainText(number) === text ? number : undefined;
}
