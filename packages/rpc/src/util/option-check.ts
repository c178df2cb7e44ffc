import {
  checkFields,
  is,
  OptionChecker,
  type Rule,
  type Rules,
  warnOfUnknown,
} from "@dt/codec/internal";
import { RpcError } from "../errors.ts";

/** Throws DT_RPC_OPTIONS. */
export const checker: OptionChecker = new OptionChecker(
  (problems) => new RpcError({ code: "DT_RPC_OPTIONS", problems }),
  { nullIsDefault: true },
);

export const MAX_COUNT: number = 2 ** 20;
/** The longest delay of a Node timer. */
export const MAX_MS: number = 2 ** 31 - 1;

/** The rule of a known option whose value is not checked. */
export const ANY: Rule = () => true;
export const CALLBACK: Rule = is.nullable(is.func);

/**
 * An options object. A misspelling of a known name is a problem, and any other unknown name causes a warning. With
 * `allowsOthers`, the object may have any other names.
 */
export function openOptions(
  rules: Rules,
  prefix: string = "",
  kind: Rule = is.object,
  allowsOthers: boolean = false,
): Rule {
  return (value, name, problems) => {
    if (!kind(value, name, problems)) {
      return false;
    }
    checkSpelling(value as object, Object.keys(rules), problems, prefix);
    if (!allowsOthers && problems.length === 0) {
      const known = Object.fromEntries(Object.keys(rules).map((key) => [key, true] as const));
      warnOfUnknown("dt/rpc", value as object, known);
    }
    return checkFields(value, rules, problems, prefix);
  };
}

/** Throws DT_RPC_OPTIONS unless `options` satisfies `openOptions(rules)`. */
export function checkOptions(options: unknown, rules: Rules): void {
  checker.check({ options }, { options: openOptions(rules) });
}

/** Adds a problem for each unknown name that resembles a known name that is missing. */
export function checkSpelling(
  given: object,
  known: readonly string[],
  problems: string[],
  prefix: string = "",
): void {
  for (const key of Object.keys(given)) {
    if (!known.includes(key)) {
      const meant = known.find((name) => !(name in given) && isMisspelt(key, name));
      if (meant !== undefined) {
        problems.push(`${prefix}${key}: unknown option, did you mean ${meant}?`);
      }
    }
  }
}

/** Names of at least this length may differ by two letters, such as "timeout" for "timeoutMs". */
const LONG_NAME = 7;

function isMisspelt(given: string, known: string): boolean {
  const [a, b] = [given, known].map((name) => name.toLowerCase().replaceAll(/[_-]/gu, ""));
  return distance(a ?? "", b ?? "") <= (known.length >= LONG_NAME ? 2 : 1);
}

/** The edit distance, counting insertions, deletions, substitutions and adjacent transpositions. */
function distance(a: string, b: string): number {
  let before: number[] = [];
  let row = Array.from({ length: b.length + 1 }, (_, index) => index);
  for (let i = 1; i <= a.length; i++) {
    const next = [i];
    for (let j = 1; j <= b.length; j++) {
      const changed = (row[j - 1] ?? 0) + (a[i - 1] === b[j - 1] ? 0 : 1);
      const isSwapped = a[i - 1] === b[j - 2] && a[i - 2] === b[j - 1];
      const swapped = isSwapped ? (before[j - 2] ?? 0) + 1 : changed;
      next.push(Math.min(changed, swapped, (row[j] ?? 0) + 1, (next[j - 1] ?? 0) + 1));
    }
    before = row;
    row = next;
  }
  return row[b.length] ?? 0;
}
