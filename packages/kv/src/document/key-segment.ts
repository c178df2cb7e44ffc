import { parsePlain, plainText, type Scalar } from "./scalar-text.ts";

/** The meaning of a key segment: a map key or a list index. */
type Step =
  | { readonly kind: "key"; readonly key: Scalar }
  | { readonly kind: "item"; readonly index: number };

const EMPTY = "%";
const ITEM = /^@(0|[1-9]\d*)$/u;
/** Slashes separate segments, control characters break terminals, and a percent sign starts an escape. */
// oxlint-disable-next-line no-control-regex -- control characters are what is looked for
const SPECIAL = /[%/\u0000-\u001F\u007F]/gu;
const ESCAPE = /%([0-9A-F]{2})/gu;

/** The segment of a list item. */
export function itemSegment(index: number): string {
  return `@${index}`;
}

/**
 * Encodes a map key as a segment. A non-string key becomes its text. In a string, special characters become `%`
 * and two hex digits. A string that would decode as another type has its first character escaped.
 */
export function keySegment(key: Scalar | Buffer): string {
  if (Buffer.isBuffer(key)) {
    return key.toString("utf8");
  }
  if (typeof key !== "string") {
    return plainText(key);
  }
  if (key === "") {
    return EMPTY;
  }
  const segment = key.replace(SPECIAL, escapeCharacter);
  return ITEM.test(segment) || isPlainKey(segment)
    ? escapeCharacter(segment) + segment.slice(1)
    : segment;
}

/** Decodes a segment. A hand-written segment that `keySegment` never produces decodes to itself. */
export function readSegment(segment: string): Step {
  const index = indexOf(segment);
  return index === null ? { kind: "key", key: readKey(segment) } : { kind: "item", index };
}

/** Returns the index of a list item's segment, and null for a map key. */
export function indexOf(segment: string): number | null {
  const index = Number(ITEM.exec(segment)?.[1]);
  return Number.isSafeInteger(index) ? index : null;
}

/** Returns the segment's bytes if `keySegment` produces it from no other key, otherwise null. */
export function exactKey(segment: string): Buffer | null {
  const step = readSegment(segment);
  return step.kind === "item" || keySegment(step.key) === segment ? null : Buffer.from(segment);
}

/** The text of a key in a document. */
export function keyText(key: Scalar | Buffer): string {
  return typeof key === "string" || Buffer.isBuffer(key) ? key.toString() : plainText(key);
}

/** The name of a segment in a JavaScript object. */
export function nameOf(segment: string): string {
  // Only an escape makes a name differ from its segment.
  return segment.includes("%") ? keyText(readKey(segment)) : segment;
}

/** Decodes a key of a format that only has string keys, such as JSON. */
export function keyOfText(text: string): Scalar {
  return isPlainKey(text) ? (parsePlain(text) ?? null) : text;
}

function readKey(segment: string): Scalar {
  if (segment === EMPTY) {
    return "";
  }
  if (isPlainKey(segment)) {
    return keyOfText(segment);
  }
  const key = unescapeSegment(segment);
  return keySegment(key) === segment ? key : segment;
}

/** Replaces each `%` and two hex digits by that character. */
export function unescapeSegment(segment: string): string {
  return segment.replace(ESCAPE, (_escape, digits: string) =>
    String.fromCharCode(Number.parseInt(digits, 16)),
  );
}

/** A `Map` does not distinguish -0 from 0, so -0 remains a string. */
function isPlainKey(text: string): boolean {
  return text !== "-0" && parsePlain(text) !== undefined;
}

/** Escapes the first character, which must be ASCII. */
function escapeCharacter(text: string): string {
  const digits = text.charCodeAt(0).toString(16).toUpperCase();
  return `%${digits.padStart(2, "0")}`;
}
