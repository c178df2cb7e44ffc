// Describes replicated state without its snapshot format, so that a field which a snapshot omits makes a difference.
import { KvStateMachine } from "@dt/kv";
import type { StateMachine } from "@dt/raft";

/** The properties that are not replicated, or that only bound others. */
const LOCAL = new Set([
  "arrivals",
  "emptiedMs",
  "floor",
  "isAwaited",
  "isServed",
  "lacksSpace",
  "lastRangeId",
  "outvotedIndex",
  "positionsVersion",
  "rank",
  "spareBytes",
  "tailAfterIndex",
  "trims",
  "wantedNames",
]);

/** Null for a database, which its workload compares. */
export function describeState(machine: StateMachine): string | null {
  if ("store" in machine) {
    return null;
  }
  return describe(
    machine instanceof KvStateMachine
      ? { trees: machine.digest(), history: machine.tree.history.floor }
      : machine,
  );
}

/** The parts of two descriptions around their first difference. */
export function differenceOf(a: string, b: string): string {
  let at = 0;
  while (at < a.length && a[at] === b[at]) {
    at++;
  }
  return [a, b].map((text) => text.slice(Math.max(0, at - 80), at + 40)).join(" and ");
}

/** The text of a value, including what its getters return. The order of a map's entries does not count. */
export function describe(value: unknown): string {
  if (typeof value !== "object" || value === null) {
    return String(value);
  }
  if (Buffer.isBuffer(value)) {
    return value.toString("hex");
  }
  if (Array.isArray(value)) {
    return `[${value.map(describe).join()}]`;
  }
  const items = value instanceof Map || value instanceof Set ? [...value] : fieldsOf(value);
  return `{${items.map(describe).toSorted().join()}}`;
}

function fieldsOf(object: object): [string, unknown][] {
  const getters = Object.entries(Object.getOwnPropertyDescriptors(Object.getPrototypeOf(object)))
    .filter(([name, descriptor]) => "get" in descriptor && name !== "__proto__")
    .map(([name]) => name);
  // A consumer group shows its assignment only in its stored form.
  const { target = [], owners = [] } =
    "toStored" in object ? (object.toStored as () => Record<string, [string, string][]>)() : {};
  return [...Object.keys(object), ...getters]
    .filter((name) => !LOCAL.has(name))
    .map((name): [string, unknown] => [name, Reflect.get(object, name)])
    .concat(
      target.length + owners.length > 0 ? [["assignment", [new Map(target), new Map(owners)]]] : [],
    )
    .filter(([, value]) => value !== undefined && value !== null && typeof value !== "function");
}
