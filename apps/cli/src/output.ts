import { createRequire } from "node:module";
import { Option } from "commander";
import type stringWidth from "string-width";
import type { CliContext } from "./cli-context.ts";
import { print, printableLines } from "./terminal.ts";

export const OUTPUT_FORMATS = ["table", "json", "raw"] as const;
export type OutputFormat = (typeof OUTPUT_FORMATS)[number];

export interface OutputOptions {
  readonly output: OutputFormat;
}

/** The `--output` option. By default, a command prints a table or JSON. */
export function outputOption(
  formats: readonly string[] = ["table", "json"],
  format: string = "table",
): Option {
  return new Option("-o, --output <format>", "output format").choices(formats).default(format);
}

/** Prints `json` with `-o json`, and otherwise the text. */
export function printOutput(
  { terminal }: CliContext,
  { output }: OutputOptions,
  json: unknown,
  text: () => string,
): Promise<void> {
  return print(terminal.stdout, output === "json" ? formatJson(json) : text());
}

/** Formats plain text columns under an uppercase header. Escapes control characters. */
export function formatTable(
  head: readonly string[],
  rows: readonly (readonly (string | number)[])[],
): string {
  const lines = [head.map((name) => name.toUpperCase()), ...rows].flatMap(linesOf);
  const widths: number[] = [];
  for (const line of lines) {
    for (const [at, cell] of line.entries()) {
      widths[at] = Math.max(widths[at] ?? 0, widthOf(cell));
    }
  }
  const padded = lines.map((line) =>
    line.map((cell, at) => cell + " ".repeat((widths[at] ?? 0) - widthOf(cell))).join("  "),
  );
  return padded.map((line) => `${line.trimEnd()}\n`).join("");
}

/** A cell may have several lines. */
function linesOf(row: readonly (string | number)[]): string[][] {
  const cells = row.map((cell) => printableLines(String(cell)).split(/\r?\n/u));
  const height = Math.max(...cells.map((lines) => lines.length));
  return Array.from({ length: height }, (_, at) => cells.map((lines) => lines[at] ?? ""));
}

const PLAIN = /^[ -~]*$/u;
const require = createRequire(import.meta.url);

/** Returns the width of a line in terminal columns. The library is loaded late, because it would slow the start of every command. */
function widthOf(text: string): number {
  return PLAIN.test(text)
    ? text.length
    : (require("string-width") as { default: typeof stringWidth }).default(text);
}

/** Also escapes DEL and the C1 controls, which `JSON.stringify` leaves unchanged. */
export function formatJson(value: unknown): string {
  return printableLines(`${JSON.stringify(value, null, 2)}\n`);
}
