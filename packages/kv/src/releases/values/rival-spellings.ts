// Spring ignores the dashes and underscores of a name, and binds only one of `max-size` and `maxSize` in a release. Other readers get both.
import { isDeepStrictEqual } from "node:util";
import { KvError } from "../../errors.ts";
import type { ReleaseState } from "../records/release-state.ts";
import { propertyOf, unitOf } from "./overriders.ts";
import type { StoredValues } from "./stored-values.ts";
import { typeOf } from "./value-type.ts";

/**
 * Throws DT_KV_RELEASE_INVALID if the draft adds a second spelling of a name with another value. One edit may set both, as one
 * file may. Names that differ only in case are usually the keys of a map.
 */
export function checkDraftSpellings({ base, draft, values }: ReleaseState): void {
  const [before, after] = [unitsOf(base?.values ?? new Map()), unitsOf(values)];
  const edits = new Map(
    draft.flatMap(({ key, value, author, timeMs }) =>
      value === undefined ? [] : [[unitOf(propertyOf(key)), `${timeMs} ${author}`] as const],
    ),
  );
  const spellings = Map.groupBy(after.keys(), (unit) => unit.toLowerCase().replace(/[-_]/gu, ""));
  const problems = [...spellings.values()].flatMap((units) => {
    for (const added of units.filter((unit) => !before.has(unit))) {
      const rival = units.find(
        (unit) =>
          unit.toLowerCase() !== added.toLowerCase() &&
          edits.get(unit) !== edits.get(added) &&
          !isDeepStrictEqual(after.get(unit), after.get(added)),
      );
      if (rival !== undefined) {
        return `${added} is another spelling of ${rival}, so neither value overrides the other; delete one from the draft, or set both in one edit if they are different settings`;
      }
    }
    return [];
  });
  if (problems.length > 0) {
    throw new KvError({ code: "DT_KV_RELEASE_INVALID", problems });
  }
}

/** Returns the value of each property, and the items of each list. Omits the variables of env files. */
function unitsOf(values: StoredValues): Map<string, Map<string, string>> {
  const units = new Map<string, Map<string, string>>();
  for (const [key, value] of values) {
    if (value !== null && typeOf(value) !== "variable") {
      const property = propertyOf(key);
      const unit = unitOf(property);
      units.getOrInsert(unit, new Map()).set(property.slice(unit.length), value.toString("latin1"));
    }
  }
  return units;
}
