// The meaning of a release and its bases. Every reader gets its settings from `mergeValues`.
import { pace } from "@dt/rpc/internal";
import { addNode, listOf, type Branch } from "../../document/branch.ts";
import { overlayLayers, type LayerRules } from "../../document/overlay.ts";
import { complete, Slice, type Job } from "../../store/work.ts";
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

const KEYS_PER_STEP = 1024;
const VARIABLE = /^[A-Z_][A-Z\d_]*$/u;

/**
 * Merges the values of one or more namespaces by `overlayLayers`. The spellings `db/host` and `db.host` are one setting, which the
 * result has once. A variable such as `DB_HOST` remains a key, and shares the last value with the setting of that name.
 */
export function mergeValues(layers: readonly StoredValues[]): StoredValues {
  return complete(merge(layers), new Slice(0));
}

/** Like `mergeValues`. A node calls this, so large releases take several turns. */
export async function mergeValuesInTurns(layers: readonly StoredValues[]): Promise<StoredValues> {
  const job = merge(layers);
  for (let keys = 1; ; keys++) {
    const { done, value } = job.next();
    if (done === true) {
      return value;
    }
    if (keys % KEYS_PER_STEP === 0) {
      await pace(4 * KEYS_PER_STEP);
    }
  }
}

/** Yields for each key that it visits. */
function* merge(given: readonly StoredValues[]): Job<StoredValues> {
  const isPlain = !given.some((values) => values.keys().some(mayBeRespelled));
  const layers = isPlain ? given : given.map(withLastSpellings);
  const spellings = new Spellings();
  for (const values of isPlain ? [] : layers) {
    yield* spellings.add(values);
  }
  let merged: StoredValues = new Map();
  for (const values of layers.filter(({ size }) => size > 0)) {
    const upper = isPlain ? values : yield* spellings.unify(values);
    merged = merged.size === 0 ? upper : yield* override(merged, upper);
  }
  return merged;
}

function* override(lower: StoredValues, upper: StoredValues): Job<StoredValues> {
  const units = new Set<string>();
  const [all, variables] = [new Map<string, Buffer>(), new Map<string, Buffer>()];
  const above: Branch<Buffer> = new Map();
  for (const [key, value] of upper) {
    yield;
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
    yield;
    if (value === null) {
      addNode(below, key, null);
    } else if (!units.has(unitOf(propertyOf(key)))) {
      // Only its own spelling overrides a variable such as `no_proxy`.
      const others = typeOf(value) === "variable" ? null : variables;
      const same = VARIABLE.test(key) ? all : others;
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
