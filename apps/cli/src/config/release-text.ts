import { userInfo } from "node:os";
import type { CanaryRule, CanaryTarget, ReleaseChange, ValueChange } from "@dt/kv";
import { describeChange, describeRemoval } from "../kv/import-export/import-diff.ts";
import { printable } from "../kv/node-text.ts";
import type { Terminal } from "../terminal.ts";

export interface AuthorOptions {
  readonly author?: string;
  readonly user?: string;
}

/** The author defaults to the login name, then to the local user. */
export function authorOf({ author, user }: AuthorOptions, { env }: Terminal): string {
  return author ?? user ?? env["DT_USER"] ?? localUser();
}

function localUser(): string {
  try {
    return userInfo().username;
  } catch {
    // A container may run as a user without a name.
    return `uid ${process.getuid?.() ?? "?"}`;
  }
}

/** Formats one line for each old value and one for each new value. */
export function describeValues(changes: readonly ValueChange[]): string {
  return changes
    .flatMap(({ key, before, after }) => {
      if (before instanceof Buffer && after instanceof Buffer) {
        return describeChange({ key, before, after });
      }
      const removal = before === undefined ? [] : [describeRemoval({ key, before, after: null })];
      return after === undefined
        ? removal
        : [...removal, ...describeChange({ key, before: null, after })];
    })
    .map((line) => `${line}\n`)
    .join("");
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
