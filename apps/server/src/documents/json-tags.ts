import { isUtf8 } from "node:buffer";
import { exactKey, keyOfText, keyText } from "@dt/kv/internal";
import type { Exact, MapKey, Tree } from "./tree.ts";

/*
 * JSON has no tags. An object whose only key is one of these represents the bytes that YAML tags
 * `!!binary` or `!!str`. A key that starts with `!!str ` represents a key with that tag. Other
 * names of this form are escaped with one more exclamation mark.
 */
const BINARY = "!!binary";
const TEXT = "!!str";
const KEY_TAG = "!!str ";
const LOOKS_LIKE_KEY_TAG = /^!!+str /u;
const LOOKS_TAGGED = /^!!+(?:binary|str)$/u;

/** Encodes exact bytes as a tagged object. */
export function toJsonTag(value: Exact): string {
  return isUtf8(value)
    ? `{"${TEXT}": ${JSON.stringify(value.toString("utf8"))}}`
    : `{"${BINARY}": "${value.toString("base64")}"}`;
}

export function toJsonKey(key: MapKey, isOnly: boolean): string {
  const text = keyText(key);
  if (Buffer.isBuffer(key)) {
    return KEY_TAG + text;
  }
  return LOOKS_LIKE_KEY_TAG.test(text) || (isOnly && LOOKS_TAGGED.test(text)) ? `!${text}` : text;
}

export function fromJsonKey(name: string): MapKey {
  if (!LOOKS_LIKE_KEY_TAG.test(name)) {
    return keyOfText(name);
  }
  return name.startsWith(KEY_TAG) ? (exactKey(name.slice(KEY_TAG.length)) ?? name) : name.slice(1);
}

/** Decodes a tagged object. Returns null for an ordinary map. */
export function fromJsonTag(entries: readonly (readonly [string, Tree])[]): Tree | null {
  const [[name, value] = ["", null]] = entries;
  if (entries.length !== 1 || !LOOKS_TAGGED.test(name)) {
    return null;
  }
  if (name === TEXT && typeof value === "string") {
    return Buffer.from(value);
  }
  if (name === BINARY && typeof value === "string") {
    const bytes = Buffer.from(value, "base64");
    return bytes.toString("base64") === value ? bytes : null;
  }
  return name.startsWith("!!!") ? new Map([[name.slice(1), value]]) : null;
}
