// The meaning of a release and its bases. Every reader gets its settings from `mergeValues`.
import { pace } from "@dt/rpc/internal";
import { addNode, listOf, type Branch } from "../../document/branch.ts";
import { overlayLayers, type LayerRules } from "../../document/overlay.ts";
import { complete, Slice, type Job } from "../../store/work.ts";
import { overridersOf, propertyOf, unitOf, withOverriders } from "./overriders.ts";
import {
  MAX_STEPS,
  mayBeRespelled,
  sparseLists,
  Spellings,
  withLastSpellings,
} from "./spellings.ts";
import type { StoredValues } from "./stored-values.ts";
import { keepType, typedValue, typeOf } from "./value-type.ts";

type Part = Branch<Buffer> | Buffer;

const RULES: LayerRules<string, Part> = {
  sectionOf: (part) => (part instanceof Map && listOf(part) === null ? part : null),
  toSection: (branch) => branch,
};

const KEYS_PER_STEP = 1024;
/** The values that a later namespace overrides only as environment variables. */
const AS_VARIABLE = new WeakMap<Buffer, Buffer>();

/**
 * Merges the values of one or more namespaces by `overlayLayers`. The spellings `db/host` and `db.host` are one setting, which the
 * result has once. A variable of an env file, such as `DB_HOST`, remains a key, and overrides the earlier setting of that name.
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

/** Returns what a result of `mergeValues` puts in the environment. Of two keys with one variable, the later namespace wins. */
export function asVariable(value: Buffer): Buffer {
  return AS_VARIABLE.get(value) ?? value;
}

/** Yields for each key that it visits. */
function* merge(given: readonly StoredValues[]): Job<StoredValues> {
  const isPlain = !given.some((values) => values.keys().some(mayBeRespelled));
  const filled = yield* withoutBlankSections(given);
  const layers = isPlain ? filled : filled.map(withLastSpellings);
  const spellings = new Spellings();
  for (const values of isPlain ? [] : layers) {
    yield* spellings.add(values);
  }
  let merged: StoredValues = new Map();
  for (const values of layers.filter(({ size }) => size > 0)) {
    const upper = isPlain ? values : yield* spellings.unify(values);
    merged = merged.size === 0 ? upper : yield* override(merged, upper);
  }
  // An item such as `hosts[1]` overrides that of an earlier list, without replacing the list.
  return isPlain || layers.length === 1 ? merged : yield* spellings.unify(merged);
}

/** Drops each blank whose section has settings in any layer. */
function* withoutBlankSections(layers: readonly StoredValues[]): Job<readonly StoredValues[]> {
  const isBlank = (value: Buffer | null): boolean => typeOf(value) === "blank";
  if (!layers.some((values) => values.values().some(isBlank))) {
    return layers;
  }
  const sections = new Set<string>();
  for (const property of layers.flatMap((values) => Array.from(values.keys(), propertyOf))) {
    yield;
    for (const { index } of property.matchAll(/\./gu).take(MAX_STEPS)) {
      sections.add(property.slice(0, index));
    }
  }
  const isKept = ([key, value]: [string, Buffer | null]): boolean =>
    !isBlank(value) || !sections.has(propertyOf(key));
  return layers.map((values) => new Map([...values].filter(isKept)));
}

function* override(lower: StoredValues, upper: StoredValues): Job<StoredValues> {
  const units = new Set<string>();
  const variables = new Map<string, Buffer>();
  const above: Branch<Buffer> = new Map();
  for (const [key, value] of upper) {
    yield;
    addNode(above, key, value && keepType(value, lower.get(key)));
    if (value !== null) {
      units.add(unitOf(propertyOf(key)));
      variables.set(variableOf(key), value);
    }
  }
  const replaced = units.difference(yield* sparseLists(upper));
  const below: Branch<Buffer> = new Map();
  for (const [key, value] of lower) {
    yield;
    if (value === null) {
      addNode(below, key, null);
    } else if (!replaced.has(unitOf(propertyOf(key)))) {
      addNode(below, key, withVariable(key, value, variables.get(variableOf(key))));
    }
  }
  return collect(overlayLayers([below, above], RULES), "", new Map());
}

/** `later` is the value of a later key that becomes the same environment variable. */
function withVariable(key: string, value: Buffer, later: Buffer | undefined): Buffer {
  const isVariable = typeOf(value) === "variable";
  // Only its own spelling overrides a variable such as `no_proxy`.
  if (later === undefined || (isVariable && key !== variableOf(key))) {
    return value;
  }
  if (typeOf(later) === "variable" && !isVariable) {
    return keepType(typedValue(later, "text"), value);
  }
  const copy = withOverriders(value, overridersOf(value));
  AS_VARIABLE.set(copy, later);
  return copy;
}

/** Returns the environment variable that overrides a key. */
export function variableOf(key: string): string {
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
