import { Option } from "commander";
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
/** Zero-width characters: control characters and combining accents. */
const NARROW = /[\p{Cc}\u0300-\u036F]/gu;
/** Double-width characters: emoji and East Asian scripts. */
const WIDE =
  /\p{RGI_Emoji}|[\u1100-\u115F\u2329\u232A\u2E80-\u303E\u3040-\uA4C6\uA960-\uA97C\uAC00-\uD7A3\uF900-\uFAFF\uFE10-\uFE19\uFE30-\uFE6B\uFF01-\uFF60\uFFE0-\uFFE6\u{1F200}-\u{1F251}\u{20000}-\u{3FFFD}]/gv;

/** Returns the width of a line in terminal columns. */
function widthOf(text: string): number {
  return PLAIN.test(text)
    ? text.length
    : Array.from(text.replace(WIDE, "  ").replace(NARROW, "")).length;
}

/** Also escapes DEL and the C1 controls, which `JSON.stringify` leaves unchanged. */
export function formatJson(value: unknown): string {
  return printableLines(`${JSON.stringify(value, null, 2)}\n`);
}
