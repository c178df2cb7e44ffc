import type { Reading } from "./reading.ts";
import { parsePlain, plainText } from "./scalar-text.ts";
import type { Scalar } from "./tree.ts";

const INTEGER = /^([-+]?)(\d+|0x[\da-f]+|0o[0-7]+|0b[01]+)$/iu;
/** Any 64-bit float can be written with this many significant digits. */
const FLOAT_DIGITS = 17;

/**
 * Returns the value of a number literal, and records a literal that the store spells differently. Integers are exact.
 * Reports a float that would lose its value. `at` is the position for messages, such as `line 3: `.
 */
export function readNumber(source: string, at: string, reading: Reading): Scalar {
  const canonical = parsePlain(source);
  if (canonical !== undefined) {
    return canonical;
  }
  const [, sign, digits] = INTEGER.exec(source) ?? [];
  const text = digits === undefined ? source : `${sign === "-" ? "-" : ""}${BigInt(digits)}`;
  const value = parsePlain(text) ?? Number(text);
  if (digits === undefined && !fitsFloat(source, Number(value))) {
    const message = `${at}${source} does not fit a 64-bit float; quote it to store it as a string`;
    reading.problems.push({ path: "", message });
  } else {
    reading.respelled.push(`${at}${source} is stored as the number ${plainText(value)}`);
  }
  return value;
}

function fitsFloat(source: string, value: number): boolean {
  const significant = source.replace(/e.*|\D/giu, "").replace(/^0+|0+$/gu, "");
  return (
    Number.isFinite(value) &&
    significant.length <= FLOAT_DIGITS &&
    (value !== 0 || significant === "")
  );
}
