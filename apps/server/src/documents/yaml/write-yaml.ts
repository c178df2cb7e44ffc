import { isUtf8 } from "node:buffer";
import { Document, Scalar, visit, type ScalarTag } from "yaml";
import { BLANK, type Tree } from "../tree.ts";

/* The following patterns match strings that some YAML version or common parser reads as another type. */

/** Booleans, null, the merge key and the default key of YAML 1.1. */
const WORD = /^(?:y|yes|n|no|true|false|on|off|null|~|<<|=)$/iu;

/** Numbers in any version, including octal, underscores, and base 60 such as 12:30:45. */
const NUMBER =
  /^[-+]?(?:0b[01_]+|0o[0-7_]+|0x[\da-f_]+|\.(?:inf|nan)|(?=[.\de])(?:\d[\d_]*)?(?:\.[\d_]*)?(?:e[-+]?\d+)?|\d[\d_]*(?::[0-5]?\d)+(?:\.[\d_]*)?)$/iu;

/** Dates and times. */
const TIMESTAMP =
  /^\d{4}-\d{1,2}-\d{1,2}(?:(?:t|[ \t]+)\d{1,2}:\d{1,2}(?::\d{1,2}(?:\.\d*)?)?[ \t]*(?:z|[-+]\d{1,2}(?::?\d{2})?)?)?$/iu;

/** Some parsers stop at a tab. */
const TAB = /\t/u;

/** Strings that must be quoted to remain strings in every parser. */
const AMBIGUOUS = new RegExp(
  [WORD, NUMBER, TIMESTAMP, TAB].map(({ source }) => source).join("|"),
  "iu",
);

/** Makes the YAML library quote ambiguous strings. */
const AMBIGUOUS_TAG: ScalarTag = {
  tag: "tag:yaml.org,2002:ambiguous",
  default: true,
  identify: () => false,
  test: AMBIGUOUS,
  resolve: (text) => text,
};

/** Characters that YAML only allows as escapes in double quotes. A line break may appear in a block. */
// oxlint-disable-next-line no-control-regex -- control characters are what is looked for
const NEEDS_ESCAPE = /[\u0000-\u0008\u000B-\u001F\u007F-\u009F\u2028\u2029\uFEFF\uFFFE\uFFFF]/u;

/**
 * Blocks that the library does not read back correctly: those with leading white space or a line of only white space.
 */
const NO_BLOCK = /^\s+[^]*\n|\n[ \t]+(?:\n|$)/u;

export function writeYaml(tree: Tree): string {
  const document = new Document(tree, {
    aliasDuplicateObjects: false,
    compat: [AMBIGUOUS_TAG],
    customTags: (tags) => [...tags, "binary"],
  });
  visit(document, { Scalar: (_key, node) => style(node) });
  return document.toString({ lineWidth: 0 });
}

function style(node: Scalar): void {
  const { value } = node;
  if (value === BLANK) {
    node.value = null;
    node.source = "";
  } else if (value instanceof Uint8Array) {
    node.type = Scalar.QUOTE_DOUBLE;
    if (isUtf8(value)) {
      node.value = Buffer.from(value).toString("utf8");
      node.tag = "tag:yaml.org,2002:str";
    }
  } else if (typeof value === "string" && (NEEDS_ESCAPE.test(value) || NO_BLOCK.test(value))) {
    node.type = Scalar.QUOTE_DOUBLE;
  }
}
