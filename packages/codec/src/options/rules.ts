/** Returns whether the value is valid. If it is not, adds problems of the form "name: reason". */
export type Rule = (value: unknown, name: string, problems: string[]) => boolean;

/** The rule of each field of an object. */
export type Rules = Readonly<Record<string, Rule>>;

/** The rule of every option of a type, so that the table cannot drift from it. */
export type OptionRules<Options> = Readonly<Record<keyof Options, Rule>>;

/** Describes a value in a few words, without the contents of an object. */
export function describeValue(value: unknown): string {
  if (typeof value === "string") {
    return JSON.stringify(value.length > 40 ? `${value.slice(0, 40)}...` : value);
  }
  if (typeof value === "function") {
    return value.name === "" ? "a function" : `the function ${value.name}`;
  }
  if (typeof value === "object" && value !== null) {
    return Array.isArray(value)
      ? "an array"
      : `an object (${value.constructor?.name ?? "no class"})`;
  }
  return String(value);
}

/** Creates a rule from a predicate. `expected` completes the sentence "name: value is not ...". */
export function matching(expected: string, accepts: (value: never) => boolean): Rule {
  return (value, name, problems) => {
    const isValid = accepts(value as never);
    if (!isValid) {
      problems.push(`${name}: ${describeValue(value)} is not ${expected}`);
    }
    return isValid;
  };
}

export const string: Rule = matching("a string", (value) => typeof value === "string");
export const number: Rule = matching("a number", (value) => typeof value === "number");
export const boolean: Rule = matching("a boolean", (value) => typeof value === "boolean");
export const func: Rule = matching("a function", (value) => typeof value === "function");
export const array: Rule = matching("an array", Array.isArray);
export const signal: Rule = matching(
  "an AbortSignal",
  (value: Partial<AbortSignal> | null) =>
    typeof value?.aborted === "boolean" && typeof value.addEventListener === "function",
);
export const object: Rule = matching(
  "an object",
  (value) => typeof value === "object" && value !== null && !Array.isArray(value),
);

/** An object that is used through its methods. It may be a class with static methods. */
export const objectOrClass: Rule = (value, name, problems) =>
  typeof value === "function" || object(value, name, problems);

export function integer(min: number, max: number = Number.MAX_SAFE_INTEGER): Rule {
  return matching(
    `an integer within ${min}..${max === Number.MAX_SAFE_INTEGER ? "2^53-1" : max}`,
    (value: number) => Number.isInteger(value) && value >= min && value <= max,
  );
}

/** Compares with `>=`, so it also accepts fractions, Infinity and values that convert to a number. */
export function atLeast(min: number): Rule {
  return matching(`a number of ${min} or more`, (value: number) => value >= min);
}

export function oneOf(...values: readonly unknown[]): Rule {
  return matching(`one of ${values.join(", ")}`, (value) => values.includes(value));
}

/** Also accepts undefined. */
export function optional(rule: Rule): Rule {
  return (value, name, problems) => value === undefined || rule(value, name, problems);
}

/** Also accepts undefined and null. */
export function nullable(rule: Rule): Rule {
  return (value, name, problems) => (value ?? null) === null || rule(value, name, problems);
}

/** The rule of an option whose value is checked where it is used. */
export const ANY: Rule = () => true;

/** The rule of an option that is on or off. Without it, "true" or 1 would silently mean off. */
export const FLAG: Rule = nullable(boolean);

/** An object with these fields, and possibly others. */
export function shape(rules: Rules, kind: Rule = object): Rule {
  return (value, name, problems) =>
    kind(value, name, problems) && checkFields(value, rules, problems, `${name}.`);
}

export function arrayOf(rule: Rule): Rule {
  return (value, name, problems) =>
    array(value, name, problems) &&
    Array.from(value as unknown[], (item, at) => rule(item, `${name}[${at}]`, problems)).every(
      Boolean,
    );
}

/** Applies every rule to its field, and returns whether all fields are valid. */
export function checkFields(
  values: unknown,
  rules: Rules,
  problems: string[],
  prefix: string = "",
): boolean {
  const fields = values as Readonly<Record<string, unknown>> | null | undefined;
  let isValid = true;
  for (const name in rules) {
    isValid = (rules[name] as Rule)(fields?.[name], prefix + name, problems) && isValid;
  }
  return isValid;
}
