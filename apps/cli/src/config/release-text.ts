import { isUtf8 } from "node:buffer";
import { createHash } from "node:crypto";
import type { CanaryRule, CanaryTarget, ReleaseChange, ValueChange } from "@dt/kv";
import { canonicalOf, diffLines, overridersOf, typeOf } from "@dt/kv/internal";
import { keyName } from "../kv/node-text.ts";
import { valueJson } from "../kv/value-json.ts";
import { printable } from "../terminal.ts";

/** A longer text is compared line by line, and a longer binary value is shown by its hash. */
const SHORT_BYTES = 100;

/** Formats each old and each new value. For a long text, formats every changed line with its number. */
export function describeValues(changes: readonly ValueChange[]): string {
  return changes
    .flatMap(describeChange)
    .map((line) => `${line}\n`)
    .join("");
}

function describeChange({ key, before, after }: ValueChange): string[] {
  if (isText(before) && isText(after) && (hasLines(before) || hasLines(after))) {
    return diffLines(before.toString(), after.toString()).map(({ kind, line, text }) =>
      printable(`${kind === "added" ? "+" : "-"} ${key}:${line}: ${text}`),
    );
  }
  const isRetyped = isText(before) && isText(after) && before.equals(after);
  const type = (value: Buffer | null = null): string => {
    if (!isRetyped) {
      return "";
    }
    if ((canonicalOf(before) ?? canonicalOf(after)) !== undefined) {
      return ` (${canonicalOf(value) === undefined ? "string" : "number"})`;
    }
    return (typeOf(before) ?? typeOf(after)) === undefined
      ? ""
      : ` (${typeOf(value) ?? "untyped"})`;
  };
  const order = (value: Buffer | null = null): string => {
    const sources = overridersOf(value).map((source) => source || "another spelling");
    return isRetyped && sources.length > 0
      ? printable(` (in Spring, overridden by ${sources.join(", ")})`)
      : "";
  };
  return [
    ...describeValue(key, before).map((line) => `- ${line}${type(before)}${order(before)}`),
    ...describeValue(key, after).map((line) => `+ ${line}${type(after)}${order(after)}`),
  ];
}

/** Formats a whole value, with its key on each line. */
export function describeValue(key: string, value: Buffer | null | undefined): string[] {
  if (value === undefined || value === null) {
    return value === null ? [keyName(key, "directory")] : [];
  }
  if (!isUtf8(value)) {
    const content =
      value.length > SHORT_BYTES
        ? `SHA-256 ${createHash("sha256").update(value).digest("hex")}`
        : value.toString("base64");
    return [`${printable(key)}: (${value.length} bytes) ${content}`];
  }
  const text = value.toString();
  return hasLines(value)
    ? text.split("\n").map((line, i) => printable(`${key}:${i + 1}: ${line}`))
    : [printable(`${key}: ${text}`)];
}

function isText(value: Buffer | null | undefined): value is Buffer {
  return value instanceof Buffer && isUtf8(value);
}

function hasLines(text: Buffer): boolean {
  return text.length > SHORT_BYTES && text.includes("\n");
}

export function changeJson({ key, before, after, isMasked }: ValueChange): object {
  // A script must not take the mask for the value.
  const shown = (value: Buffer | null | undefined): object | null =>
    isMasked === true && value instanceof Buffer ? { kind: "value" } : valueJson(value);
  return { key, before: shown(before), after: shown(after), isMasked };
}

/** Whether `key` is `directory` or below it. */
export function isWithin(key: string, directory: string): boolean {
  return `${key}/`.startsWith(`${directory}/`);
}

/** Describes the instances that a canary target selects. */
export function describeTarget({ addresses = [], labels = {}, percent }: CanaryTarget): string {
  const texts = [
    ...Object.entries(labels).map((pair) => pair.join("=")),
    ...(addresses.length === 0 ? [] : [addresses.join(" or ")]),
    ...(percent === undefined ? [] : [`${percent} %`]),
  ];
  return printable(texts.join(" and "));
}

/** Formats an assignment, such as `3 for zone=eu, 2 for all others`. */
export function describeAssignment({
  release,
  rules,
}: Pick<ReleaseChange, "release" | "rules">): string {
  const tried = rules.map((rule: CanaryRule) => `${rule.release} for ${describeTarget(rule)}`);
  const others = release === 0 ? "none" : String(release);
  return [...tried, `${others} for all${tried.length === 0 ? "" : " others"}`].join(", ");
}
