import { checkFields, object, type Rules } from "./rules.ts";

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
  ): T {
    const options = { ...defaults } as Record<string, unknown>;
    if (input === undefined || (input === null && !object(input, "options", problems))) {
      return options as T;
    }
    checkNames(input as object, Object.keys(defaults), problems, prefix);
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

/** Adds a problem for each name that is not known. */
export function checkNames(
  input: object,
  known: readonly string[],
  problems: string[],
  prefix: string = "",
): void {
  for (const name of Object.keys(input)) {
    if (!known.includes(name)) {
      problems.push(`${prefix}${name}: unknown option`);
    }
  }
}

/** Drops the fields that are undefined, so that spreading the result does not override a value with undefined. */
export function definedFields<T extends object>(
  options: T | undefined,
): { [K in keyof T]?: Exclude<T[K], undefined> } {
  return Object.fromEntries(
    Object.entries(options ?? {}).filter(([, value]) => value !== undefined),
  ) as never;
}
