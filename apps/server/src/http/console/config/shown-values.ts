import { isUtf8 } from "node:buffer";
import type { Difference, Setting, Shown } from "@dt/console/answers";
import type { StoredValues, ValueChange } from "@dt/kv";
import { diffLines, isSecret } from "@dt/kv/internal";
import { pace } from "@dt/rpc/internal";

const EXCERPT_BYTES = 200;
/** Values with more lines, or more changed lines, are shown whole. */
const MAX_LINES = 20_000;
const MAX_CHANGED_LINES = 1000;
/** The estimated time of one comparison in microseconds. */
const DIFF_COST = 5000;

function show(value: Buffer | null, isMasked: boolean): Shown {
  if (value === null) {
    return null;
  }
  if (isMasked) {
    return { isMasked };
  }
  return isUtf8(value) ? value.toString("utf8") : { bytes: value.length };
}

/** Returns the start of a value, for a list. */
export function excerptOf(value: Buffer): Shown {
  return value.length > EXCERPT_BYTES && isUtf8(value)
    ? `${new TextDecoder().decode(value.subarray(0, EXCERPT_BYTES), { stream: true })}…`
    : show(value, false);
}

export function showValues(values: StoredValues, secrets: readonly string[]): Setting[] {
  return [...values]
    .toSorted(([a], [b]) => (a < b ? -1 : 1))
    .map(([key, value]) => ({ key, value: show(value, isSecret(key, secrets)) }));
}

export function showChanges(
  changes: readonly ValueChange[],
  secrets: readonly string[],
): Difference[] {
  return changes.map(({ key, before, after }) => ({
    key,
    ...(before === undefined ? {} : { before: show(before, isSecret(key, secrets)) }),
    ...(after === undefined ? {} : { after: show(after, isSecret(key, secrets)) }),
  }));
}

/** Adds the changed lines of multi-line values. */
export async function withLines(differences: readonly Difference[]): Promise<Difference[]> {
  const result = [...differences];
  for (const [at, { key, before, after }] of differences.entries()) {
    if (isMultiLine(before) && isMultiLine(after)) {
      await pace(DIFF_COST);
      const lines = diffLines(before, after);
      if (lines.length <= MAX_CHANGED_LINES) {
        result[at] = { key, before, after, lines };
      }
    }
  }
  return result;
}

function isMultiLine(value: Shown | undefined): value is string {
  const count = typeof value === "string" ? value.split("\n", MAX_LINES).length : 0;
  return count > 1 && count < MAX_LINES;
}
