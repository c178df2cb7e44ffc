// Secrets are usually set by hand, and are missing from the files or the namespace that a release is published from.
import { indexOf } from "../../document/key-segment.ts";
import { KvError } from "../../errors.ts";
import { changedItems, itemsOn } from "./list-items.ts";
import { fold, hasContent, isAtOrBelow, isSecret } from "./secrets.ts";
import type { StoredValues } from "./stored-values.ts";

/** The values of a source, with the secrets that it lacks. */
export interface WithSecrets {
  readonly values: StoredValues;
  /** The sorted keys of the secrets that were added. */
  readonly keptSecrets: readonly string[];
  /** The sorted keys of the current secrets for which the source has other values. */
  readonly replacedSecrets: readonly string[];
}

/**
 * Adds the secrets that `source` lacks from the values that it replaces, except those at and below `deleted`. A null or empty value is
 * lacking. Throws DT_KV_RELEASE_INVALID if the replaced values disagree on such a secret, if the source has no place for it,
 * or if its list item has changed.
 */
export function keepSecrets(
  source: StoredValues,
  replaced: readonly StoredValues[],
  secrets: readonly string[],
  deleted: readonly string[] = [],
): WithSecrets {
  const held = replaced.flatMap((values) => secretsIn(values, secrets));
  if (held.length === 0) {
    return { values: source, keptSecrets: [], replacedSecrets: [] };
  }
  const given = secretsIn(source, secrets).map(([key]) => key);
  const names = new Set(given.map((key) => secretName(key, secrets)));
  const [leaves, parents] = [new Set(given), new Set(given.flatMap(parentsOf))];
  const isGiven = (key: string): boolean =>
    names.has(secretName(key, secrets)) ||
    parents.has(key) ||
    parentsOf(key).some((parent) => leaves.has(parent));
  const directories = new Set([...source.keys()].flatMap(parentsOf));
  const isKept = ([key]: readonly [string, Buffer]): boolean =>
    !isGiven(key) && !deleted.some((root) => isAtOrBelow(key, root));
  const moved = new Map(
    replaced.flatMap((values) => {
      const keys = secretsIn(values, secrets)
        .filter(isKept)
        .map(([key]) => key);
      return [...changedItems(keys, values, source, secrets)];
    }),
  );
  const kept = new Map<string, Buffer>();
  const problems = new Set<string>();
  for (const [key, value] of held.filter(isKept)) {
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
    } else if (moved.has(key)) {
      problems.add(
        `the secret ${key} cannot be kept, because its list item ${moved.get(key)} may be another one in the source; first change the list and its secrets with dt config draft, or delete the secret (--delete-secret)`,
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
  const [before, after] = [
    valuesByName(held, secrets),
    valuesByName(secretsIn(source, secrets), secrets),
  ];
  const isChanged = (name: string): boolean => before.get(name) !== after.get(name);
  const changed = held
    .map(([key]) => key)
    .filter((key) => isGiven(key) && isChanged(secretName(key, secrets)));
  return {
    values: new Map([...rest, ...kept]),
    keptSecrets: keys.toSorted(),
    replacedSecrets: [...new Set(changed)].toSorted(),
  };
}

/** Returns the secret keys that have a value, with that value. */
export function secretsIn(values: StoredValues, secrets: readonly string[]): [string, Buffer][] {
  return [...values].filter(
    (entry): entry is [string, Buffer] => isSecret(entry[0], secrets) && hasContent(entry[1]),
  );
}

/** Identifies a secret in all its spellings. A secret list is one secret, so a source can remove an item. */
export function secretName(key: string, secrets: readonly string[]): string {
  const list = itemsOn(key).find((each) => isSecret(each.list, secrets))?.list;
  return fold(list ?? key).join("");
}

/** Returns the values of each secret as one text. A secret list has several. */
function valuesByName(
  entries: readonly [string, Buffer][],
  secrets: readonly string[],
): Map<string, string> {
  return new Map(
    Array.from(
      Map.groupBy(entries, ([key]) => secretName(key, secrets)),
      ([name, own]) => [
        name,
        [...new Set(own.map(([key, value]) => `${fold(key).join("")}=${value.toString("base64")}`))]
          .toSorted()
          .join(),
      ],
    ),
  );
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
