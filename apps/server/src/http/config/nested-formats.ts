import { escapeUnseen } from "@dt/kv/internal";
import { stringify } from "smol-toml";
import { childrenOf, isScalar, leavesOf, unwritable, type Document } from "./document.ts";

/** A key that is a string in every version of YAML. */
const PLAIN_KEY = /^(?!(?:y|yes|n|no|true|false|on|off|null|e[\d-]+)$)[a-z][\w.-]*$/u;
/** A longer YAML key needs the explicit form. */
const MAX_IMPLICIT_KEY = 1000;

type ExactJson = JSON & { rawJSON(text: string): unknown };
export const exactJson: ExactJson = JSON as ExactJson;

/** Integers of any size are exact. Bytes get the tag that `dt kv import` reads. */
export function writeJson(document: Document): string {
  function replace(this: Record<string, unknown>, name: string, value: unknown): unknown {
    // `value` is the result of `toJSON`.
    const original = this[name];
    if (Buffer.isBuffer(original)) {
      return { "!!binary": original.toString("base64") };
    }
    if (typeof value === "number" && !Number.isFinite(value)) {
      throw unwritable([name], "JSON cannot represent infinity or NaN");
    }
    return typeof value === "bigint" ? exactJson.rawJSON(String(value)) : value;
  }
  return `${JSON.stringify(document, replace, 2)}\n`;
}

/** Writes block YAML with quoted strings. A node runs this, and the YAML library is too slow for a large release. */
export function writeYaml(document: Document, margin: string = ""): string {
  const lines = childrenOf(document).map(([name, child]) => {
    const head = margin + (typeof name === "number" ? "-" : yamlKey(name, margin));
    return isScalar(child) || Object.keys(child).length === 0
      ? `${head} ${yamlLeaf(child)}\n`
      : `${head}\n${writeYaml(child, `${margin}  `)}`;
  });
  return lines.join("") || "{}\n";
}

function yamlKey(name: string, margin: string): string {
  const text = PLAIN_KEY.test(name.toLowerCase()) ? name : yamlLeaf(name);
  return text.length > MAX_IMPLICIT_KEY ? `? ${text}\n${margin}:` : `${text}:`;
}

function yamlLeaf(value: Document): string {
  if (Buffer.isBuffer(value)) {
    return `!!binary "${value.toString("base64")}"`;
  }
  if (typeof value === "number" || typeof value === "bigint") {
    // YAML 1.1 reads an exponent only after a decimal point.
    return String(value)
      .replace(/^(-?\d)e/u, "$1.0e")
      .replace("Infinity", ".inf")
      .replace("NaN", ".nan");
  }
  return escapeUnseen(JSON.stringify(value));
}

export function writeToml(document: Document): string {
  if (Array.isArray(document)) {
    throw unwritable([], "a TOML document cannot be a list");
  }
  // The library would silently omit a null.
  const lost = leavesOf(document).find(({ value }) => value === null || Buffer.isBuffer(value));
  if (lost !== undefined) {
    throw unwritable(lost.path, "TOML cannot represent null or binary data");
  }
  return stringify(document);
}
