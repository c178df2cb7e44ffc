import { parsePlain, plainText, spelledNumber, type Scalar } from "@dt/kv/internal";
import type { Reading } from "./reading.ts";
import type { Exact } from "./tree.ts";

const INTEGER = /^([-+]?)(\d+|0x[\da-f]+|0o[0-7]+|0b[01]+)$/iu;
/** Any 64-bit float can be written with this many significant digits. */
const FLOAT_DIGITS = 17;

/**
 * Reads the number that is spelled `source`. Integers are exact. `at` is the position for messages, such as `line 3: `.
 * `literal` is the same number in the syntax of JavaScript. Messages never quote the number, which may be a secret.
 */
export function readNumber(
  source: string,
  at: string,
  reading: Reading,
  literal: string = source,
): Scalar | Exact {
  const [, sign, digits] = INTEGER.exec(literal) ?? [];
  const text = digits === undefined ? literal : `${sign === "-" ? "-" : ""}${BigInt(digits)}`;
  const value = parsePlain(literal) ?? parsePlain(text) ?? Number(text);
  if (digits === undefined && !fitsFloat(literal, Number(value))) {
    const problem = `${at}the number does not fit a 64-bit float`;
    return readInexact(source, problem, "quote it", reading);
  }
  const canonical = plainText(value);
  if (canonical === source) {
    return value;
  }
  reading.respelled.push(at);
  return reading.normalizeNumbers ? value : spelledNumber(source, canonical);
}

/** Reads a number whose value is ambiguous or would be lost as a string. Normalizing it is an error. */
export function readInexact(
  source: string,
  problem: string,
  advice: string,
  reading: Reading,
): string {
  if (reading.normalizeNumbers) {
    reading.problems.push({ path: "", message: `${problem}; ${advice}` });
  } else {
    reading.notes.push(`${problem}, so it is stored as a string; ${advice}`);
  }
  return source;
}

/** Returns one note for all numbers that are not in their shortest form, or null if there are none. */
export function describeRespelled({
  respelled,
  normalizeNumbers,
  keepsTypes,
}: Reading): string | null {
  const [first, ...others] = respelled;
  if (first === undefined) {
    return null;
  }
  const which = `${first}the number${others.length === 0 ? " is" : ` and ${others.length} more are`}`;
  if (normalizeNumbers) {
    return `${which} stored in the shortest form; quote a value to keep it as written`;
  }
  return keepsTypes
    ? `${which} stored as written; quote a value to keep its spelling in exports too, or pass --normalize-numbers`
    : `${which} stored as written, which dt kv export writes as a string; pass --normalize-numbers to store the shortest form`;
}

function fitsFloat(source: string, value: number): boolean {
  const significant = source.replace(/e.*|\D/giu, "").replace(/^0+|0+$/gu, "");
  return (
    Number.isFinite(value) &&
    significant.length <= FLOAT_DIGITS &&
    (value !== 0 || significant === "")
  );
}
