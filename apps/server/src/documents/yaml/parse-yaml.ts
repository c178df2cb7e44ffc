import { describeYamlError } from "@dt/codec/internal";
import {
  Composer,
  isScalar,
  Lexer,
  LineCounter,
  Parser,
  visit,
  type CST,
  type Document,
} from "yaml";
import { MAX_DEPTH, TOO_DEEP } from "../input-limits.ts";
import { describeOddSpace, ODD_SPACE } from "../text/odd-space.ts";
import type { Reading } from "../reading.ts";

/** The syntax of a YAML file. */
export interface ParsedYaml {
  /** The documents that are not empty. There are none if the file has a problem. */
  readonly documents: readonly Document[];
  readonly lines: LineCounter;
  /** Names the first line with a Unicode space that was probably meant as an ordinary one. */
  readonly oddSpace: string | null;
}

const LINE_BREAK = /\r\n?/gu;
const ANY_ODD_SPACE = new RegExp(ODD_SPACE, "u");
/** Matches in an unquoted string where indentation or a separator was probably meant. */
const MISPLACED_SPACE = new RegExp(`(?:^ *-?|:)${ODD_SPACE}|${ODD_SPACE}(?:$|#)`, "mu");
/** The parser needs about two kilobytes for each, so a file within the limit on bytes could exhaust the heap. */
const MAX_ENTRIES = 1_500_000;
/** Besides the open collections, the parser's stack has the document and a scalar. */
const MAX_STACK = MAX_DEPTH + 2;

/** Parses YAML 1.2, and reports syntax errors in `reading.problems`. */
export function parseYaml(text: string, { problems }: Reading): ParsedYaml {
  const lines = new LineCounter();
  const source = text.replace(LINE_BREAK, "\n");
  const tokens = tokensOf(source, lines);
  if (typeof tokens === "string") {
    problems.push({ path: "", message: `line ${lines.lineStarts.length}: ${tokens}` });
    return { documents: [], lines, oddSpace: null };
  }
  // The parser's duplicate key check is quadratic, so the reader checks its own map instead.
  const documents = [...new Composer({ uniqueKeys: false }).compose(tokens)];
  for (const error of documents.flatMap(({ errors, warnings }) => [...errors, ...warnings])) {
    const { line, col } = lines.linePos(error.pos[0]);
    const message = `line ${line}, column ${col}: ${describeYamlError(error)}`;
    problems.push({ path: "", message });
  }
  const at = findMisplacedSpace(documents, source);
  return {
    documents: problems.length > 0 ? [] : documents.filter(({ contents }) => !isNothing(contents)),
    lines,
    oddSpace: at === null ? null : describeOddSpace(lines.linePos(at).line),
  };
}

/** Does what `Parser.parse` does, but stops at a limit and returns its message. */
function tokensOf(source: string, lines: LineCounter): CST.Token[] | string {
  const parser = new Parser(lines.addNewLine);
  const tokens: CST.Token[] = [];
  let entries = 0;
  lines.addNewLine(0);
  for (const lexeme of new Lexer().lex(source)) {
    tokens.push(...parser.next(lexeme));
    if (parser.stack.length > MAX_STACK) {
      return TOO_DEEP;
    }
    if ((lexeme === ":" || lexeme === "-" || lexeme === ",") && ++entries > MAX_ENTRIES) {
      return `the file has more than ${MAX_ENTRIES} keys and list items`;
    }
  }
  return [...tokens, ...parser.end()];
}

/** Returns the offset of the first match. Quoted and block strings may contain any space. */
function findMisplacedSpace(documents: readonly Document[], source: string): number | null {
  let found: number | null = null;
  for (const document of ANY_ODD_SPACE.test(source) ? documents : []) {
    visit(document, {
      Scalar: (_key, { type, range }) => {
        const [start = 0, end = 0] = range ?? [];
        const at = type === "PLAIN" ? source.slice(start, end).search(MISPLACED_SPACE) : -1;
        found ??= at < 0 ? null : start + at;
      },
    });
  }
  return found;
}

/** Whether a document has only white space and comments. `null` and `~` are values. */
function isNothing(contents: unknown): boolean {
  return (
    contents === null ||
    (isScalar(contents) &&
      contents.value === null &&
      contents.source === "" &&
      contents.tag === undefined)
  );
}
