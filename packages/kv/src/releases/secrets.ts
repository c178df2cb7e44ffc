import { isWithin } from "./draft.ts";
import type { StoredValues, ValueChange } from "./stored-values.ts";

/** Replaces a secret value of any length. */
export const MASK = "******";

/** Whether a key is one of `secrets` or below one of them. `db.password` and `db/password` are the same property. */
export function isSecret(key: string, secrets: readonly string[]): boolean {
  return secrets.some((secret) => isWithin(key, secret) || dotted(key) === dotted(secret));
}

function dotted(key: string): string {
  return key.replaceAll("/", ".");
}

/** Returns the values with `******` in place of each secret one. */
export function maskValues(values: StoredValues, secrets: readonly string[]): StoredValues {
  return new Map(
    [...values].map(([key, value]) => [key, isSecret(key, secrets) ? mask(value) : value]),
  );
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
