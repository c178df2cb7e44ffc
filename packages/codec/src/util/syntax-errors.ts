// The messages of parsers quote their input, which may hold secrets. These functions describe an error without the input.
import { bisect } from "./bisect.ts";
import { messageOf } from "./thrown.ts";

/** The only message of `JSON.parse` that quotes the text. It has no position. */
const QUOTING = / is not valid JSON$/u;

const YAML_MESSAGES: ReadonlyMap<string, string> = new Map([
  [
    "TAG_RESOLVE_FAILED",
    "Unresolved tag or invalid tagged value; quote a value that starts with !",
  ],
  ["BAD_DQ_ESCAPE", String.raw`Invalid escape sequence; write a backslash as \\`],
  ["BAD_SCALAR_START", "Plain value cannot start with this character; quote the value"],
  ["BAD_DIRECTIVE", "Unknown or invalid directive"],
]);

/** Describes an error or a warning of the `yaml` package, parsed with `prettyErrors: false`. */
export function describeYamlError(error: {
  readonly code: string;
  readonly message: string;
}): string {
  // The other messages quote the input only after a word and a colon.
  return YAML_MESSAGES.get(error.code) ?? error.message.replace(/(?<=\w): .*/su, "");
}

/** Describes an error of `JSON.parse`. Some of the results have no position. */
export function describeJsonError(error: unknown): string {
  return QUOTING.test(messageOf(error)) ? "Unexpected token" : messageOf(error);
}

/** Like `JSON.parse`, but a SyntaxError has a position and no part of the text. Finding it takes many passes, so do not use this for requests. */
export function parseJson(text: string, reviver?: Parameters<typeof JSON.parse>[1]): unknown {
  try {
    return JSON.parse(text, reviver);
  } catch (error) {
    if (!QUOTING.test(messageOf(error))) {
      throw error;
    }
  }
  const position = findUnexpected(text);
  const lines = text.slice(0, position).split("\n");
  const column = (lines.at(-1)?.length ?? 0) + 1;
  throw new SyntaxError(
    `Unexpected token in JSON at position ${position} (line ${lines.length} column ${column})`,
  );
}

/** A prefix that ends before the unexpected character is only incomplete, so a binary search finds that character. */
function findUnexpected(text: string): number {
  return bisect(0, text.length - 1, (at) => !hasUnexpected(text.slice(0, at + 1)));
}

function hasUnexpected(text: string): boolean {
  try {
    JSON.parse(text);
    return false;
  } catch (error) {
    return QUOTING.test(messageOf(error));
  }
}
