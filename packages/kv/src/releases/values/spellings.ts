// One setting has several spellings: `db/hosts/@0` from YAML, and `db.hosts[0]` from a properties file. They share a property name.
import { indexOf, itemSegment, keyOfText, keySegment, nameOf } from "../../document/key-segment.ts";
import { complete, Slice, type Job } from "../../store/work.ts";
import { overridersOf, propertyOf, unitOf } from "./overriders.ts";
import type { StoredValues } from "./stored-values.ts";
import { keepType, typeOf } from "./value-type.ts";

/** A path of non-empty names and indexes, with more than one step. */
const PATH = /^[^.[\]]+(?:\.[^.[\]]+|\[(?:0|[1-9]\d{0,8})\])+$/u;
const STEP = /\[\d+\]|\.?[^.[]+/gu;
const INDEX = /\[(\d+)\]/gu;
/** Longer paths remain names, which bounds the work for a key. */
export const MAX_STEPS = 32;

/** Whether a key can be another spelling of a key. Most have only one. */
export function mayBeRespelled(key: string): boolean {
  return /[.[%]/u.test(key);
}

/** Whether a key starts with a path in one name, as in a properties file, and that name has a value or a list. */
function isFlatPath(key: string, value: Buffer | null): boolean {
  const [head = "", next] = key.split("/", 2);
  const isSection = next === undefined ? value === null : indexOf(next) === null;
  return !isSection && typeOf(value) !== "variable" && PATH.test(nameOf(head));
}

/** Of two spellings in one release, the more nested one remains, with the value of the later one. An overridden list is dropped, unless the later one has gaps. */
export function withLastSpellings(values: StoredValues): StoredValues {
  const isLost = (value: Buffer | null): boolean => overridersOf(value).includes("");
  const lost = new Set(
    [...values].flatMap(([key, value]) => (isLost(value) ? propertyOf(key) : [])),
  );
  if (lost.size === 0) {
    return values;
  }
  const winners = new Map([...values].filter(([, value]) => !isLost(value)));
  const sparse = complete(sparseLists(winners), new Slice(0));
  const settings = Map.groupBy(values, ([key]) => propertyOf(key));
  return new Map(
    settings.entries().flatMap(([property, all]): [string, Buffer | null][] => {
      if (!lost.has(property)) {
        return all;
      }
      const winner = all.findLast(([, value]) => value !== null && !isLost(value))?.[1];
      const old = all.find(([, value]) => isLost(value))?.[1];
      const [key] = all.reduce((best, each) => (depthOf(each[0]) > depthOf(best[0]) ? each : best));
      const isKept = sparse.has(unitOf(property));
      return winner
        ? [[key, keepType(winner, old)]]
        : all.filter(([, value]) => isKept || value === null);
    }),
  );
}

/** The keys of some layers by their property names. */
export class Spellings {
  /** The key with the most segments for each value, section and list. Flat paths are not included. */
  readonly #nested = new Map<string, string>();
  /** The properties that have a value, and those that are a section with keys. */
  readonly #values = new Set<string>();
  readonly #sections = new Set<string>();

  /** Like the other jobs of this file, it yields for each key. */
  *add(values: StoredValues): Job<void> {
    const seen = new Set<string>();
    for (const [key, value] of values) {
      yield;
      if (value !== null) {
        this.#values.add(propertyOf(key));
      }
      const steps = isFlatPath(key, value) || typeOf(value) === "variable" ? [] : stepsOf(key);
      for (const [parent, kind, part] of steps.filter(([, , each]) => !seen.has(each))) {
        seen.add(part);
        const property = propertyOf(part);
        if (depthOf(part) > depthOf(this.#nested.get(property) ?? "")) {
          this.#nested.set(property, part);
        }
        if (kind === "section" && parent !== "") {
          this.#sections.add(propertyOf(parent));
        }
      }
    }
  }

  /**
   * Returns the values with each setting under its most nested spelling. A name with dots that has no other
   * spelling remains one name, unless `nestsAll` is set. A key also stays where a move would displace another setting.
   * If a release does not record which of two spellings is the later one, the flatter one wins.
   */
  *unify(values: StoredValues, nestsAll: boolean = false): Job<StoredValues> {
    const sparse = yield* sparseLists(values);
    const moves: { key: string; value: Buffer | null; to: string; rank: number }[] = [];
    for (const [key, value] of values) {
      yield;
      const to = this.#target(key, value, sparse, nestsAll);
      moves.push({ key, value, to, rank: to === key ? -MAX_STEPS : -depthOf(key) });
    }
    const unified = new Map<string, Buffer | null>();
    const kinds = new Map<string, Kind | "value">();
    for (const { key, value, to } of moves.toSorted((a, b) => a.rank - b.rank)) {
      yield;
      const isFree =
        to === key ||
        ((kinds.get(to) ?? "value") === "value" &&
          stepsOf(to).every(
            ([parent, kind]) => parent === "" || (kinds.get(parent) ?? kind) === kind,
          ));
      const at = isFree ? to : key;
      unified.set(at, value);
      stepsOf(at).forEach(([parent, kind]) => kinds.set(parent, kind));
      if (value !== null) {
        kinds.set(at, "value");
      }
    }
    return unified;
  }

  #target(key: string, value: Buffer | null, sparse: Set<string>, nestsAll: boolean): string {
    const property = propertyOf(key);
    const nested = this.#nested.get(unitOf(property)) ?? key;
    const hasOtherSpelling = !`${key}/`.startsWith(`${nested}/`);
    if (
      value === null ||
      typeOf(value) === "variable" ||
      this.#sections.has(property) ||
      sparse.has(unitOf(property)) ||
      !(hasOtherSpelling || nestsAll)
    ) {
      return key;
    }
    const [head = ""] = key.split("/", 1);
    return isFlatPath(key, value)
      ? this.#nest(head, nestsAll) + key.slice(head.length)
      : this.#respell(key);
  }

  /** Moves the key to the most nested spelling of itself or of its closest section. All items of a list move together. */
  #respell(key: string): string {
    const steps = stepsOf(key);
    const list = steps.findIndex(([, kind]) => kind === "list");
    for (const [, , part] of (list < 0 ? steps : steps.slice(0, list)).toReversed()) {
      const known = this.#nested.get(propertyOf(part)) ?? part;
      if (depthOf(known) > depthOf(part)) {
        return known + key.slice(part.length);
      }
    }
    return key;
  }

  #nest(key: string, nestsAll: boolean): string {
    const name = nameOf(key);
    const steps = name.match(STEP) ?? [];
    const same = this.#nested.get(name);
    if (same !== undefined || steps.length > MAX_STEPS) {
      return same ?? key;
    }
    let property = "";
    const prefixes = steps.map((step) => (property += step));
    // A name can be both a value and the start of others, as `log.file` is of `log.file.size`. Those stay beside it.
    const value = prefixes.findIndex(
      (prefix, i) => steps[i + 1]?.startsWith(".") === true && this.#values.has(prefix),
    );
    const whole = value < 0 ? steps.length : value;
    const known = prefixes.findLastIndex((prefix, i) => i < whole && this.#nested.has(prefix));
    const rest = steps.slice(whole).join("");
    if ((known < 0 && !nestsAll) || rest.startsWith("[")) {
      return key;
    }
    return [
      ...(known < 0 ? [] : [this.#nested.get(prefixes[known] ?? "")]),
      ...steps.slice(known + 1, whole).map(segmentOf),
      ...(rest === "" ? [] : [segmentOf(rest)]),
    ].join("/");
  }
}

type Kind = "section" | "list";

/** Returns each parent of a key from the root on, with what the key makes of it and with its child. */
function stepsOf(key: string): [parent: string, kind: Kind, child: string][] {
  let child = "";
  return key.split("/", MAX_STEPS).map((segment) => {
    const parent = child;
    child = parent === "" ? segment : `${parent}/${segment}`;
    return [parent, indexOf(segment) === null ? "section" : "list", child];
  });
}

function segmentOf(step: string): string {
  return step.startsWith("[")
    ? itemSegment(Number(step.slice(1, -1)))
    : keySegment(keyOfText(step.replace(/^\./u, "")));
}

function depthOf(key: string): number {
  return key === "" ? 0 : key.split("/").length;
}

/** Returns the outermost lists that have a gap, such as `codes[404]`. As a list, it would lose its indexes. */
export function* sparseLists(values: StoredValues): Job<Set<string>> {
  const lists = new Map<string, Set<number>>();
  for (const property of values.keys().map(propertyOf)) {
    yield;
    for (const { index, 1: digits } of property.matchAll(INDEX).take(MAX_STEPS)) {
      lists.getOrInsert(property.slice(0, index), new Set()).add(Number(digits));
    }
  }
  const sparse = [...lists].filter(([, items]) => items.values().some((i) => i >= items.size));
  return new Set(sparse.map(([list]) => unitOf(list)));
}

/**
 * Returns the merged settings in the spellings that a schema may use instead: those of the layers, and the nested form of each
 * flat path.
 */
export function otherSpellings(
  layers: readonly StoredValues[],
  merged: StoredValues,
): StoredValues {
  if (!layers.some((values) => values.keys().some(mayBeRespelled))) {
    return new Map();
  }
  const values = new Map(Array.from(merged, ([key, value]) => [propertyOf(key), value]));
  const spellings = new Spellings();
  complete(spellings.add(merged), new Slice(0));
  const others = new Map(complete(spellings.unify(merged, true), new Slice(0)));
  for (const key of layers.flatMap((layer) => [...layer.keys()])) {
    const value = values.get(propertyOf(key));
    if (value instanceof Buffer && !others.has(key)) {
      others.set(key, value);
    }
  }
  return others;
}
