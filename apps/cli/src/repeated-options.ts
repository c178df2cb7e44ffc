// Commander keeps only the last value of a repeated option. Here an option either collects its values, or may be given once.
import type { Command, Option } from "commander";

/** The parser of an option that adds each value to the earlier ones. */
export type Collector<T> = (text: string, before?: T) => T;

const REPEATABLE = Symbol("repeatable");

/** Allows the options with this parser to be repeated. */
export function repeatable<T>(collect: Collector<T>): Collector<T> {
  return Object.assign(collect, { [REPEATABLE]: true });
}

export function isRepeatable({ parseArg, variadic }: Option): boolean {
  return variadic || (parseArg !== undefined && REPEATABLE in parseArg);
}

/** Makes the second use of any other option of the command an error. `--x` and `--no-x` are one option. */
export function rejectRepeats(command: Command): void {
  const given = new Map<string, Option>();
  for (const option of command.options.filter((each) => !isRepeatable(each))) {
    command.on(`option:${option.name()}`, () => {
      const first = given.get(option.attributeName());
      if (first !== undefined) {
        const problem =
          first === option
            ? "may be given only once"
            : `cannot be used with option '${first.flags}'`;
        command.error(`error: option '${option.flags}' ${problem}`);
      }
      given.set(option.attributeName(), option);
    });
  }
}
