import type { Reading } from "../reading.ts";

const NAME = /^[ \t]*(?:export[ \t]+)?([\w.-]+)[ \t]*=/u;
const BLANK = /^[ \t]*(?:#.*)?$/u;
/** As in a shell, a comment starts after white space, and `#` inside a word is part of the word. */
const COMMENT = /[ \t]#.*$/u;
const QUOTE = /["'`]/u;
const EXPANSION = /(?<!\\)\$[{(A-Za-z_]/u;
const ESCAPE = /\\([^])/gu;
const ESCAPED: Readonly<Record<string, string>> = { n: "\n", r: "\r", t: "\t", "\n": "" };

/** Parses a `.env` file into names and values, in order. Reports every invalid line instead of skipping it. */
export function parseEnvLines(text: string, { notes, problems }: Reading): [string, string][] {
  const pairs: [string, string][] = [];
  let rest = text.replace(/\r\n?/gu, "\n");
  let line = 1;
  while (rest !== "") {
    const first = firstLine(rest);
    let taken = first.length;
    if (!BLANK.test(first)) {
      const read = readPair(rest, first);
      if (typeof read === "string") {
        problems.push({ path: "", message: `line ${line}: ${read}` });
      } else {
        pairs.push([read.name, read.value]);
        taken = read.length;
        if (EXPANSION.test(read.expandable)) {
          notes.push(
            `line ${line}: variables are not expanded, so ${read.name} is stored as written`,
          );
        }
      }
    }
    line += rest.slice(0, taken + 1).split("\n").length - 1;
    rest = rest.slice(taken + 1);
  }
  return pairs;
}

interface Pair {
  readonly name: string;
  readonly value: string;
  /** The source text in which a shell would expand variables. */
  readonly expandable: string;
  /** Characters up to the end of the pair's last line. */
  readonly length: number;
}

/** Returns the pair at the start of `rest`, or an error message. */
function readPair(rest: string, first: string): Pair | string {
  const [start, name = ""] = NAME.exec(first) ?? [];
  if (start === undefined) {
    return "expected NAME=VALUE";
  }
  const given = first.slice(start.length);
  const valueAt = start.length + given.length - given.trimStart().length;
  const quote = first.charAt(valueAt);
  if (!QUOTE.test(quote)) {
    const value = given.replace(COMMENT, "").trim();
    return { name, value, expandable: value, length: first.length };
  }
  const closing = closingQuote(rest, valueAt);
  if (closing < 0) {
    return `the value of ${name} has no closing ${quote}`;
  }
  const inner = rest.slice(valueAt + 1, closing);
  const end = closing + 1;
  const after = firstLine(rest.slice(end));
  if (!BLANK.test(after)) {
    return `unexpected text after the closing ${quote} of ${name}`;
  }
  const value = quote === '"' ? inner.replace(ESCAPE, unescape) : inner;
  return { name, value, expandable: quote === '"' ? inner : "", length: end + after.length };
}

/** Returns -1 if there is none. The value may span lines. A regular expression would overflow the stack on a long one. */
function closingQuote(text: string, opening: number): number {
  const quote = text[opening];
  for (let at = opening + 1; at < text.length; at += quote === '"' && text[at] === "\\" ? 2 : 1) {
    if (text[at] === quote) {
      return at;
    }
  }
  return -1;
}

/** An unknown escape keeps its backslash, so that `\d` in a pattern survives. */
function unescape(whole: string, character: string): string {
  return ESCAPED[character] ?? (/["\\$`]/u.test(character) ? character : whole);
}

function firstLine(text: string): string {
  const end = text.indexOf("\n");
  return end < 0 ? text : text.slice(0, end);
}
