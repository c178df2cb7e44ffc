// The meaning of a release and its bases. Every reader gets its settings from `mergeValues`.
import { addNode, listOf, type Branch } from "../../document/branch.ts";
import { overlayLayers, type LayerRules } from "../../document/overlay.ts";
import { propertyOf, unitOf } from "./overriders.ts";
import { mayBeRespelled, Spellings, withLastSpellings } from "./spellings.ts";
import type { StoredValues } from "./stored-values.ts";
import { keepType, typeOf } from "./value-type.ts";

type Part = Branch<Buffer> | Buffer;

const RULES: LayerRules<string, Part> = {
  sectionOf: (part) => (part instanceof Map && listOf(part) === null ? part : null),
  toSection: (branch) => branch,
  isBlank: (part) => !(part instanceof Map) && typeOf(part) === "null",
};

const VARIABLE = /^[A-Z_][A-Z\d_]*$/u;

/**
 * Merges the values of one or more namespaces by `overlayLayers`. The spellings `db/host` and `db.host` are one setting, which the
 * result has once. A variable such as `DB_HOST` remains a key, and shares the last value with the setting of that name.
 */
export function mergeValues(given: readonly StoredValues[]): StoredValues {
  let layers = given.filter(({ size }) => size > 0);
  if (layers.some((values) => values.keys().some(mayBeRespelled))) {
    layers = layers.map(withLastSpellings);
    const spellings = new Spellings(layers);
    layers = layers.map((values) => spellings.unify(values));
  }
  return layers.length === 0 ? new Map() : layers.reduce(override);
}

function override(lower: StoredValues, upper: StoredValues): StoredValues {
  const units = new Set<string>();
  const [all, variables] = [new Map<string, Buffer>(), new Map<string, Buffer>()];
  const above: Branch<Buffer> = new Map();
  for (const [key, value] of upper) {
    addNode(above, key, value && keepType(value, lower.get(key)));
    if (value !== null) {
      units.add(unitOf(propertyOf(key)));
      all.set(variableOf(key), value);
      if (isVariable(key, value)) {
        variables.set(variableOf(key), value);
      }
    }
  }
  const below: Branch<Buffer> = new Map();
  for (const [key, value] of lower) {
    if (value === null) {
      addNode(below, key, null);
    } else if (!units.has(unitOf(propertyOf(key)))) {
      // Only its own spelling overrides a variable such as `no_proxy`.
      const same = VARIABLE.test(key) ? all : isVariable(key, value) ? null : variables;
      addNode(below, key, keepType(same?.get(variableOf(key)) ?? value, value));
    }
  }
  return collect(overlayLayers([below, above], RULES), "", new Map());
}

function isVariable(key: string, value: Buffer): boolean {
  return VARIABLE.test(key) || typeOf(value) === "variable";
}

function variableOf(key: string): string {
  return propertyOf(key).replaceAll("]", "").toUpperCase().replace(/\W/gu, "_");
}

function collect(part: Part, key: string, values: Map<string, Buffer | null>): StoredValues {
  if (!(part instanceof Map)) {
    values.set(key, part);
  } else if (part.size === 0 && key !== "") {
    values.set(key, null);
  } else {
    part.forEach((child, name) => collect(child, key === "" ? name : `${key}/${name}`, values));
  }
  return values;
}
