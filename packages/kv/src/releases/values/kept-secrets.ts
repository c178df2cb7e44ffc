// Secrets are usually set by hand, and are missing from the files or the namespace that a release is published from.
import { indexOf } from "../../document/key-segment.ts";
import { KvError } from "../../errors.ts";
import { fold, isSecret } from "./secrets.ts";
import type { StoredValues } from "./stored-values.ts";
import { typeOf } from "./value-type.ts";

/** The values of a source, with the secrets that it lacks. */
export interface WithSecrets {
  readonly values: StoredValues;
  /** The sorted keys of the secrets that were added. */
  readonly keptSecrets: readonly string[];
}

/**
 * Adds the secrets that `source` lacks from the values that it replaces, except those at and below `deleted`. A null or empty value is
 * lacking. Throws DT_KV_RELEASE_INVALID if the replaced values disagree on such a secret, or if the source has no place for it.
 */
export function keepSecrets(
  source: StoredValues,
  replaced: readonly StoredValues[],
  secrets: readonly string[],
  deleted: readonly string[] = [],
): WithSecrets {
  const held = replaced.flatMap((values) => secretsIn(values, secrets));
  if (held.length === 0) {
    return { values: source, keptSecrets: [] };
  }
  const given = secretsIn(source, secrets).map(([key]) => key);
  const names = new Set(given.map((key) => secretName(key, secrets)));
  const [leaves, parents] = [new Set(given), new Set(given.flatMap(parentsOf))];
  const isGiven = (key: string): boolean =>
    names.has(secretName(key, secrets)) ||
    parents.has(key) ||
    parentsOf(key).some((parent) => leaves.has(parent));
  const directories = new Set([...source.keys()].flatMap(parentsOf));
  const kept = new Map<string, Buffer>();
  const problems = new Set<string>();
  for (const [key, value] of held.filter(([each]) => !isGiven(each) && !isSecret(each, deleted))) {
    const obstacle = parentsOf(key).find(
      (parent) =>
        hasContent(source.get(parent)) ||
        (isListOrItem(parent, key) &&
          !isSecret(parent, secrets) &&
          !directories.has(parent) &&
          !source.has(parent)),
    );
    if (obstacle !== undefined) {
      problems.add(
        `the secret ${key} cannot be kept, because the source replaces or removes ${obstacle}; delete it explicitly (--delete-secret)`,
      );
    } else if (kept.get(key)?.equals(value) === false) {
      problems.add(
        `the secret ${key} has another value in a canary or rolling release; complete that release or roll it back first`,
      );
    }
    kept.set(key, value);
  }
  if (problems.size > 0) {
    throw new KvError({ code: "DT_KV_RELEASE_INVALID", problems: [...problems] });
  }
  const keys = [...kept.keys()];
  const filled = new Set(keys.flatMap(parentsOf));
  const spellings = new Set(keys.map((key) => secretName(key, secrets)));
  const isPlaceholder = (key: string): boolean =>
    filled.has(key) ||
    spellings.has(secretName(key, secrets)) ||
    parentsOf(key).some((parent) => kept.has(parent));
  const rest = [...source].filter(([key, value]) => hasContent(value) || !isPlaceholder(key));
  return { values: new Map([...rest, ...kept]), keptSecrets: keys.toSorted() };
}

/** Returns the secret keys that have a value, with that value. */
export function secretsIn(values: StoredValues, secrets: readonly string[]): [string, Buffer][] {
  return [...values].filter(
    (entry): entry is [string, Buffer] => isSecret(entry[0], secrets) && hasContent(entry[1]),
  );
}

/** Identifies a secret in all its spellings. A secret list is one secret, so a source can remove an item. */
export function secretName(key: string, secrets: readonly string[]): string {
  const list = [...key.matchAll(/\/@\d+(?=\/|$)|\[\d+\]/gu)]
    .map(({ index }) => key.slice(0, index))
    .find((each) => isSecret(each, secrets));
  return fold(list ?? key).join("");
}

function hasContent(value: Buffer | null | undefined): boolean {
  return value instanceof Buffer && value.length > 0 && typeOf(value) !== "null";
}

/** Whether `parent` is a list or a list item on the path to `key`. */
function isListOrItem(parent: string, key: string): boolean {
  const depth = parent.split("/").length;
  return key
    .split("/")
    .slice(depth - 1, depth + 1)
    .some((segment) => indexOf(segment) !== null);
}

function parentsOf(key: string): string[] {
  return [...key.matchAll(/\//gu)].map(({ index }) => key.slice(0, index));
}
