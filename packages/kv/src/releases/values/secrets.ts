import { nameOf } from "../../document/key-segment.ts";
import type { ReleaseState } from "../records/release-state.ts";
import type { StoredValues, ValueChange } from "./stored-values.ts";

/** Replaces a secret value of any length. */
export const MASK = "******";

/** Returns the keys whose values commands and pages must mask. */
export function secretsOf({ policy, relatedSecrets = [] }: ReleaseState): readonly string[] {
  return [...policy.secrets, ...relatedSecrets];
}

const ITEM = /(?:^|\/)@\d+(?:\/|$)|\[\d+\]/u;
const foldedSecrets = new WeakMap<readonly string[], ReadonlySet<string>>();

/**
 * Whether a key is one of `secrets` or below one of them, in any spelling that Spring binds to the same property:
 * `api/secret-key` matches `api.secretKey` and `API_SECRETKEY`. A mark in one item of a list applies to all its items, because an
 * insertion moves their values.
 */
export function isSecret(key: string, secrets: readonly string[]): boolean {
  if (secrets.length === 0) {
    return false;
  }
  const folded = foldedSecrets.get(secrets) ?? new Set(secrets.flatMap(foldMark));
  foldedSecrets.set(secrets, folded);
  const isMarked = (names: readonly string[]): boolean => {
    let path = "";
    return names.some((name) => folded.has((path += name)));
  };
  const names = fold(key);
  return isMarked(names) || isMarked(names.map(withoutIndex));
}

function foldMark(mark: string): string[] {
  const names = fold(mark);
  if (!ITEM.test(mark)) {
    return [names.join("")];
  }
  // A mark on an item itself covers the list. `users/@0/password` leaves the names of the users visible.
  const general = names.map(withoutIndex).join("");
  return [names.join(""), general.replace(/(?<=[^@])@+$/u, "")];
}

/** `fold` removes every other `@`. */
function withoutIndex(name: string): string {
  return /^\d+$/u.test(name) ? "@" : name;
}

/** Returns the names in a key's path, without case and punctuation. In a variable's name, `_` separates them. */
export function fold(key: string): string[] {
  return key
    .split("/")
    .map(nameOf)
    .flatMap((name) => name.split(/\p{Ll}/u.test(name) ? /[.[]/u : /[.[_]/u))
    .map((name) => name.toLowerCase().replace(/[-_\]@]/gu, ""));
}

/** Returns the values with `******` in place of those of `keys`. */
export function maskValues(values: StoredValues, keys: ReadonlySet<string>): StoredValues {
  return new Map([...values].map(([key, value]) => [key, keys.has(key) ? mask(value) : value]));
}

/** Returns the changes with `******` in place of each secret value, and with `isMasked` set on those changes. */
export function maskChanges(
  changes: readonly ValueChange[],
  secrets: readonly string[],
): ValueChange[] {
  return changes.map((change) =>
    isSecret(change.key, secrets)
      ? { key: change.key, before: mask(change.before), after: mask(change.after), isMasked: true }
      : change,
  );
}

function mask<T extends Buffer | null | undefined>(value: T): Buffer | T {
  return value instanceof Buffer ? Buffer.from(MASK) : value;
}
