import { tmpdir } from "node:os";
import { Command, InvalidArgumentError, Option } from "commander";
import { formatResult, type OutputFormat } from "./report.ts";

/** A write was lost, or logs differ. */
const EXIT_LOST = 1;
/** A required program or resource is not available. */
export const EXIT_MISSING = 69;

/** The measurement needs something that is not available, such as a program or the build of a commit. */
export class MissingError extends Error {
  override readonly name = "MissingError";
}

interface Flags {
  readonly output: OutputFormat;
  readonly dir?: string;
  readonly nodeFlags?: string;
}

/** The command of a workload. Its methods add the flags that several workloads have. */
export class Workload extends Command {
  constructor(name: string, description: string) {
    super(name);
    this.description(description);
  }

  count(flags: string, description: string, byDefault?: number): this {
    return this.option(flags, description, positive, byDefault);
  }

  /** A count that is 0 by default. */
  natural(flags: string, description: string): this {
    return this.option(flags, description, (text) => integer(text, 0, 1e6), 0);
  }

  duration(flags: string, description: string, byDefault?: number): this {
    return this.option(flags, description, duration, byDefault);
  }

  /** The default is the first choice. */
  choice(flags: string, description: string, choices: readonly string[]): this {
    return this.addOption(new Option(flags, description).choices(choices).default(choices[0]));
  }

  /** The minimum size leaves room for the write's sequence number. */
  valueSize(of = "value", description = `${of} size in bytes`): this {
    const parse = (text: string): number => integer(text, 16, 1 << 20);
    return this.option(`--${of}-size <bytes>`, description, parse, 256);
  }

  warmUp(): this {
    return this.duration(
      "--warm-up <s>",
      "duration of the load before the measurement; default: brief or none",
    );
  }

  dir(): this {
    return this.option("--dir <path>", "data directory; use a real disk", tmpdir());
  }

  nodeFlags(): this {
    return this.option("--node-flags <flags>", "Node.js flags for the server processes", "");
  }

  output(): this {
    return this.choice("-o, --output <format>", "output format", ["table", "json"]);
  }

  /**
   * Calls `measure` with the flags, of which `dir` becomes `directory` and `nodeFlags` a list, and prints its result.
   * The command fails if the result has `problems`.
   */
  runs<Result extends object>(
    measure: (options: never) => Promise<Result> | Result,
    format: (result: Result, output: OutputFormat) => string = formatResult,
  ): this {
    return this.action(async ({ dir, nodeFlags = "", ...flags }: Flags) => {
      const list = nodeFlags.split(" ").filter((flag) => flag !== "");
      try {
        const result = await measure({ ...flags, directory: dir, nodeFlags: list } as never);
        process.stdout.write(`${format(result, flags.output)}\n`);
        fail((result as { readonly problems?: readonly string[] }).problems ?? []);
      } catch (error) {
        if (!(error instanceof MissingError)) {
          throw error;
        }
        fail([error.message], EXIT_MISSING);
      }
    });
  }
}

/**
 * Creates a command with the common options. `inFlight` is the default of `--in-flight`. If the action
 * chooses the default, `inFlight` is its description for the help.
 */
export function common(name: string, description: string, inFlight: number | string): Workload {
  const [note, byDefault] =
    typeof inFlight === "number" ? ["", inFlight] : [`; default: ${inFlight}`];
  return new Workload(name, description)
    .duration("--seconds <s>", "duration of the measurement", 10)
    .warmUp()
    .count("--in-flight <n>", `number of operations in flight${note}`, byDefault)
    .dir()
    .nodeFlags()
    .output();
}

export function printProgress(line: string): void {
  process.stderr.write(`${line}\n`);
}

export function fail(problems: readonly string[], exitCode: number = EXIT_LOST): void {
  problems.forEach(printProgress);
  if (problems.length > 0) {
    process.exitCode = exitCode;
  }
}

function positive(text: string): number {
  return integer(text, 1, 10_000_000);
}

function duration(text: string): number {
  const value = Number(text);
  if (!(value >= 0 && value <= 86_400)) {
    throw new InvalidArgumentError("must be a number of seconds from 0 to 86400");
  }
  return value;
}

function integer(text: string, min: number, max: number): number {
  const value = Number(text);
  if (!Number.isInteger(value) || value < min || value > max) {
    throw new InvalidArgumentError(`must be an integer from ${min} to ${max}`);
  }
  return value;
}
