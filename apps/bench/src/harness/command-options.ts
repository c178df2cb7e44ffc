import { tmpdir } from "node:os";
import { Command, InvalidArgumentError, Option } from "commander";
import { alignRows, formatReport, type OutputFormat, type Report } from "./report.ts";

/** A write was lost, or logs differ. */
const EXIT_LOST = 1;
/** A required program or resource is not available. */
export const EXIT_MISSING = 69;

/** The options that most workloads have. */
export interface Common {
  readonly seconds: number;
  readonly inFlight: number;
  readonly output: OutputFormat;
  readonly dir: string;
  readonly nodeFlags: string;
}

/** The flags of a command whose workload takes `Options`. */
export type Flags<Options> = Common & Omit<Options, "directory" | "nodeFlags">;

/**
 * Creates a command with the common options. `inFlight` is the default of `--in-flight`. If the action
 * chooses the default, `inFlight` is its description for the help.
 */
export function common(name: string, description: string, inFlight: number | string): Command {
  const help = "number of operations in flight";
  const inFlightOption =
    typeof inFlight === "number"
      ? new Option("--in-flight <n>", help).default(inFlight)
      : new Option("--in-flight <n>", `${help}; default: ${inFlight}`);
  return new Command(name)
    .description(description)
    .option("--seconds <s>", "duration of the measurement", duration, 10)
    .addOption(inFlightOption.argParser(positive))
    .option("--dir <path>", "data directory; use a real disk", tmpdir())
    .option("--node-flags <flags>", "Node.js flags for the server processes", "")
    .addOption(outputOption());
}

export function outputOption(): Option {
  return choiceOption("-o, --output <format>", "output format", ["table", "json"]);
}

/** An option whose default is the first choice. */
export function choiceOption(
  flags: string,
  description: string,
  choices: readonly string[],
): Option {
  return new Option(flags, description).choices(choices).default(choices[0]);
}

export function printProgress(line: string): void {
  process.stderr.write(`${line}\n`);
}

export function print(report: Report, output: OutputFormat): void {
  process.stdout.write(`${formatReport(report, output)}\n`);
}

export function printObject(values: object, output: OutputFormat): void {
  const text = (value: unknown): string =>
    typeof value === "string" ? value : JSON.stringify(value);
  process.stdout.write(
    output === "json"
      ? `${JSON.stringify(values, null, 2)}\n`
      : `${alignRows(Object.entries(values).map(([name, value]) => [name, text(value)]))}\n`,
  );
}

export function fail(problems: readonly string[]): void {
  problems.forEach(printProgress);
  if (problems.length > 0) {
    process.exitCode = EXIT_LOST;
  }
}

/** Reports that the measurement needs something that is not available. */
export function failMissing(message: string): void {
  printProgress(message);
  process.exitCode = EXIT_MISSING;
}

/** Converts the flags of a command to the options of its workload. */
export function optionsOf<T extends Common>(
  flags: T,
): Omit<T, "nodeFlags"> & { readonly directory: string; readonly nodeFlags: string[] } {
  const nodeFlags = flags.nodeFlags.split(" ").filter((flag) => flag !== "");
  return { ...flags, directory: flags.dir, nodeFlags };
}

export function positive(text: string): number {
  return integer(text, 1, 10_000_000);
}

/** The minimum size leaves room for the write's sequence number. */
export function valueBytes(text: string): number {
  return integer(text, 16, 1 << 20);
}

export function natural(text: string): number {
  return integer(text, 0, 1e6);
}

export function duration(text: string): number {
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
