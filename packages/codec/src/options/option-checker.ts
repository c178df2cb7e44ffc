import { checkFields, object, type OptionRules, type Rule, type Rules } from "./rules.ts";

/** What to use instead of an unknown option, by its name. */
export type Remedies = Readonly<Record<string, string>>;

/** A promise has no fields, so it would pass as an empty object. */
const NOT_AWAITED = "expected an object, but got a promise; await it";

/** It names only the type, because a misplaced argument may be a password. */
function notAnObject(options: unknown): string {
  return `options: expected an object, but got a ${typeof options}`;
}

/** Collects the problems of `errorIn`, which removes them again. */
const found: string[] = [];

/** Checks the options of one package against tables of rules, and reports all problems in one error. */
export class OptionChecker {
  readonly #toError: (problems: readonly string[]) => Error;
  readonly #nullIsDefault: boolean;

  /** `undefined` always selects an option's default. With `nullIsDefault`, null does too. */
  constructor(
    toError: (problems: readonly string[]) => Error,
    { nullIsDefault = false }: { nullIsDefault?: boolean } = {},
  ) {
    this.#toError = toError;
    this.#nullIsDefault = nullIsDefault;
  }

  /** Throws if there are problems. */
  reject(problems: readonly string[]): void {
    if (problems.length > 0) {
      throw this.#toError(problems);
    }
  }

  /** Throws if a field breaks its rule or `problems` is not empty. Ignores fields without a rule. */
  check(values: unknown, rules: Rules, problems: string[] = []): void {
    checkFields(values, rules, problems);
    this.reject(problems);
  }

  /** Like `check`, and an option without a rule is a problem too. */
  checkOptions<Options extends object>(
    options: Options | undefined,
    rules: OptionRules<NoInfer<Options>>,
    remedies?: Remedies,
    problems: string[] = [],
  ): void {
    if (options !== undefined && typeof options !== "object") {
      problems.push(notAnObject(options));
    }
    checkNames(options, rules, problems, "", remedies);
    this.check(options, rules, problems);
  }

  /** Like `checkOptions`, for a call whose options are all optional. Returns the error or null, and allocates nothing for valid options. */
  errorIn<Options extends object>(
    options: Options | undefined,
    rules: OptionRules<NoInfer<Options>>,
    remedies?: Remedies,
  ): Error | null {
    if (typeof options !== "object") {
      return options === undefined ? null : this.#toError([notAnObject(options)]);
    }
    if (options instanceof Promise) {
      return this.#toError([NOT_AWAITED]);
    }
    const from = found.length;
    for (const name in options) {
      const value = options[name];
      if (value === undefined) {
        continue;
      }
      if (Object.hasOwn(rules, name)) {
        (rules[name] as Rule)(value, name, found);
      } else if (isLiteral(options)) {
        found.push(unknownOption(name, remedies));
      }
    }
    return found.length === from ? null : this.#toError(found.splice(from));
  }

  /** Returns the frozen result of `fill`. Throws if that finds a problem or `problems` is not empty. */
  resolve<T extends object>(
    input: unknown,
    defaults: T,
    rules: Rules,
    problems: string[] = [],
  ): Readonly<T> {
    const options = this.fill(input, defaults, rules, problems);
    this.reject(problems);
    return Object.freeze(options);
  }

  /**
   * Returns a copy of `defaults` with the valid values of `input`. Invalid values and names that
   * `defaults` lacks are added to `problems`. An option without a rule accepts any value.
   */
  fill<T extends object>(
    input: unknown,
    defaults: T,
    rules: Rules,
    problems: string[],
    prefix: string = "",
    remedies?: Remedies,
  ): T {
    const options = { ...defaults } as Record<string, unknown>;
    if (input === undefined || !object(input, `${prefix}options`, problems)) {
      return options as T;
    }
    // These options are a configuration and never a context, so the fields of an instance count too.
    checkNames({ ...(input as object) }, defaults, problems, prefix, remedies);
    for (const name of Object.keys(defaults)) {
      const value = (input as Readonly<Record<string, unknown>>)[name];
      const isGiven = value !== undefined && !(value === null && this.#nullIsDefault);
      if (isGiven && (rules[name]?.(value, prefix + name, problems) ?? true)) {
        options[name] = value;
      }
    }
    return options as T;
  }
}

/**
 * Adds a problem for each option that is not a key of `known`. An undefined field is not an option. Nor is
 * the field of a class instance, such as a handler's context that is passed for its `signal`.
 */
export function checkNames(
  input: unknown,
  known: object,
  problems: string[],
  prefix: string = "",
  remedies?: Remedies,
): void {
  if (input instanceof Promise) {
    problems.push(prefix + NOT_AWAITED);
  }
  if (typeof input !== "object" || input === null || !isLiteral(input)) {
    return;
  }
  for (const name in input) {
    if (!Object.hasOwn(known, name) && input[name as keyof object] !== undefined) {
      problems.push(prefix + unknownOption(name, remedies));
    }
  }
}

function unknownOption(name: string, remedies: Remedies = {}): string {
  return `${name}: unknown option${Object.hasOwn(remedies, name) ? `; ${remedies[name]}` : ""}`;
}

function isLiteral(options: object): boolean {
  const prototype = Object.getPrototypeOf(options) as object | null;
  return prototype === null || Object.getPrototypeOf(prototype) === null;
}

/** Drops the other fields of a larger object, before it is passed on as options. */
export function pickKnown<Given extends object, Name extends PropertyKey>(
  given: Given,
  known: Readonly<Record<Name, Rule>>,
): Pick<Given, Name & keyof Given> {
  const picked: Partial<Given> = {};
  for (const name in known) {
    if (name in given) {
      Reflect.set(picked, name, Reflect.get(given, name));
    }
  }
  return picked as Given;
}

/** Drops the fields that are undefined, so that spreading the result does not override a value with undefined. */
export function definedFields<T extends object>(
  options: T | undefined,
): { [K in keyof T]?: Exclude<T[K], undefined> } {
  return Object.fromEntries(
    Object.entries(options ?? {}).filter(([, value]) => value !== undefined),
  ) as never;
}
