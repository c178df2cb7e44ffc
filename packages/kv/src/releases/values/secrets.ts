import { nameOf } from "../../document/key-segment.ts";
import { KvError } from "../../errors.ts";
import type { ReleaseState } from "../records/release-state.ts";
import type { StoredValues, ValueChange } from "./stored-values.ts";
import { isNull } from "./value-type.ts";

/** Replaces a secret value of any length. */
export const MASK = "******";

/** Returns the keys whose values commands and pages must mask. */
export function secretsOf({ policy, relatedSecrets = [] }: ReleaseState): readonly string[] {
  return [...policy.secrets, ...relatedSecrets];
}

/** Throws DT_KV_RELEASE_INVALID if `secretsOf` may be incomplete. */
export function checkSecretsKnown({ deniedPolicies }: ReleaseState): void {
  if (deniedPolicies !== undefined) {
    const problems = [
      "this login cannot tell which keys are secret",
      `upgrade the cluster, or grant it read on ${deniedPolicies.join(", ")}`,
    ];
    throw new KvError({ code: "DT_KV_RELEASE_INVALID", problems });
  }
}

/** Throws DT_KV_RELEASE_INVALID if a secret would get a mask as its new value. In the console's files, the mask of a list item ends with its key. */
export function checkNoMasks(
  values: StoredValues,
  held: StoredValues | undefined,
  secrets: readonly string[],
): void {
  const isMask = (value: Buffer): boolean =>
    value.toString("latin1", 0, MASK.length) === MASK &&
    (value.length === MASK.length || isSecret(value.toString("utf8", MASK.length), secrets));
  const problems = [...values].flatMap(([key, value]) =>
    value !== null && isMask(value) && isSecret(key, secrets) && !held?.get(key)?.equals(value)
      ? `the value of the secret ${key} is a mask; set the real value, or keep it: omit the key from the files, or discard the draft`
      : [],
  );
  if (problems.length > 0) {
    throw new KvError({ code: "DT_KV_RELEASE_INVALID", problems });
  }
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

/** Whether a key is `root` or below it, in any spelling. Unlike a mark, a `root` in a list item covers no other item. */
export function isAtOrBelow(key: string, root: string): boolean {
  const goal = fold(root).join("");
  let path = "";
  return fold(key).some((name) => (path += name) === goal);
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

/** A blank value is no secret, and a mask would hide that it is missing. */
function mask<T extends Buffer | null | undefined>(value: T): Buffer | T {
  return hasContent(value) ? Buffer.from(MASK) : value;
}

/** Whether this is a value other than null or the empty string. */
export function hasContent(value: Buffer | null | undefined): boolean {
  return value instanceof Buffer && value.length > 0 && !isNull(value);
}
