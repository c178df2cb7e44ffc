import type { SeekTarget } from "../command/find.ts";
import { MqError } from "../errors.ts";

/** Throws DT_MQ_OPTIONS if there are any problems. */
export function rejectProblems(problems: readonly string[]): void {
  if (problems.length > 0) {
    throw new MqError({ code: "DT_MQ_OPTIONS", problems });
  }
}

/**
 * Fills in the defaults for options that are missing or undefined. Adds a problem for each option without a default, and for input
 * that is not an object.
 */
export function withDefaults<T extends object>(
  input: { readonly [K in keyof T]?: T[K] | undefined },
  defaults: T,
  problems: string[],
): T {
  const options = { ...defaults };
  if (typeof input !== "object" || input === null || Array.isArray(input)) {
    problems.push("options: is not an object");
    return options;
  }
  for (const name of Object.keys(input)) {
    if (!Object.hasOwn(defaults, name)) {
      problems.push(`${name}: unknown option`);
    }
  }
  for (const name of Object.keys(defaults) as (keyof T)[]) {
    const value = input[name];
    if (value !== undefined) {
      options[name] = value;
    }
  }
  return options;
}

/** Adds a problem for each option that is not an integer within its range. */
export function checkIntegers<K extends string>(
  options: Readonly<Record<NoInfer<K>, unknown>>,
  ranges: Readonly<Record<K, readonly [min: number, max: number]>>,
  problems: string[],
): void {
  for (const name of Object.keys(ranges) as K[]) {
    const [min, max] = ranges[name];
    const value = options[name];
    if (!(typeof value === "number" && Number.isInteger(value) && value >= min && value <= max)) {
      problems.push(`${name}: ${String(value)} is not an integer within ${min}..${max}`);
    }
  }
}

export function checkFunction(name: string, value: unknown, problems: string[]): void {
  if (typeof value !== "function") {
    problems.push(`${name}: is no function`);
  }
}

export function checkTopics(topics: readonly string[], problems: string[]): void {
  if (topics.length === 0) {
    problems.push("topics: empty");
  } else if (!topics.every((topic) => typeof topic === "string")) {
    problems.push("topics: is not a string or an array of strings");
  }
}

export function isCount(value: unknown): boolean {
  return Number.isSafeInteger(value) && (value as number) >= 0;
}

export function isSeekTarget(target: unknown): target is SeekTarget | { readonly offset: number } {
  if (typeof target !== "object" || target === null) {
    return target === "earliest" || target === "latest";
  }
  const values = Object.values(target);
  return (
    ("offset" in target || "timestampMs" in target) && values.length === 1 && isCount(values[0])
  );
}
