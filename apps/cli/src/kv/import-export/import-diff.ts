import { isUtf8 } from "node:buffer";
import type { Change, ImportPlan } from "./import-plan.ts";
import { printable } from "../../terminal.ts";
import { keyName } from "../node-text.ts";
import { valueJson } from "../value-json.ts";

const SHOWN_CHARACTERS = 100;
/** Characters to show before the first difference between two long values. */
const CONTEXT_CHARACTERS = 20;

/** Describes an import: one line for each added or removed value, and the totals. */
export function describePlan(plan: ImportPlan, prunes: boolean): string {
  const { changes, missing: removed, unchanged } = plan;
  const lines = [...changes.flatMap(describeChange), ...removed.map(describeRemoval)];
  const changed = changes.filter(({ before }) => before !== null).length;
  const counts = [
    `${changes.length - changed} to add`,
    `${changed} to change`,
    ...(prunes || removed.length > 0 ? [`${removed.length} to remove`] : []),
    `${unchanged} unchanged`,
  ];
  return `${lines.map((line) => `${line}\n`).join("")}${counts.join(", ")}; nothing was stored\n`;
}

/** The JSON form of `describePlan`. */
export function planJson({ changes, missing, unchanged }: ImportPlan): object {
  const written = changes.map(({ key, before, after }) => ({
    key,
    // A conflicting key is not in the document, so it is listed as a separate removal.
    before: valueJson(before ?? undefined),
    after: valueJson(after),
  }));
  const removed = missing.map(({ key, before }) => ({
    key,
    before: valueJson(before),
    after: null,
  }));
  return { changes: [...written, ...removed], unchanged };
}

/** Formats one line for a new key, and two for a changed one. */
export function describeChange({ key, before, after }: Change): string[] {
  if (after === null) {
    return [`+ ${keyName(key, "directory")}`];
  }
  const name = keyName(key, "value");
  if (before === null) {
    return [`+ ${name}: ${cut(textOf(after), 0)}`];
  }
  const [old, next] = [textOf(before), textOf(after)];
  const from = firstDifference(old, next) - CONTEXT_CHARACTERS;
  return [`- ${name}: ${cut(old, from)}`, `+ ${name}: ${cut(next, from)}`];
}

export function describeRemoval({ key, before }: Change): string {
  return before === null
    ? `- ${keyName(key, "directory")}`
    : `- ${keyName(key, "value")}: ${cut(textOf(before), 0)}`;
}

function textOf(value: Buffer): string {
  return isUtf8(value)
    ? printable(value.toString("utf8"))
    : `(${value.length} bytes) ${value.toString("base64")}`;
}

/** Truncates a long text, and marks the omitted parts with dots. */
function cut(text: string, from: number): string {
  const start = text.length > SHOWN_CHARACTERS ? Math.max(0, from) : 0;
  const end = start + SHOWN_CHARACTERS;
  return `${start > 0 ? "..." : ""}${text.slice(start, end)}${end < text.length ? "..." : ""}`;
}

function firstDifference(a: string, b: string): number {
  let at = 0;
  while (at < a.length && a[at] === b[at]) {
    at++;
  }
  return at;
}
