import { globSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { code, described, page, table } from "./markdown.ts";
import { commentText, DOC_COMMENT, docComment, readSource, ROOT } from "./source.ts";

/** The section of each prefix. */
const TITLES: Readonly<Record<string, string>> = {
  CLI: "Command line",
  SERVER: "Server and cluster",
  HTTP: "HTTP",
  CONSOLE: "Console",
  KV: "Keys and releases",
  MQ: "Queue",
  KAFKA: "Kafka port",
  SERVICE: "Services",
  RAFT: "Raft",
  RPC: "RPC",
  LOG: "Log",
  SNAPSHOT: "Snapshots",
  CODEC: "Codec",
  FIBER: "Fibers",
};

/** Environment variables and an async resource, whose names look like codes. */
const NOT_CODES: ReadonlySet<string> = new Set([
  "DT_LOG_LEVEL",
  "DT_MQ_KEY",
  "DT_MQ_KEY_BASE64",
  "DT_MQ_PLACE",
  "DT_MQ_TRIES",
  "DT_RPC_REQUEST",
]);

const CODE = String.raw`(?<name>DT_[A-Z]+_\w*[A-Z\d])\b`;
/** A doc comment on a member of a union, on a constant, or on the key of a table, which may give an HTTP status. */
const DECLARED = new RegExp(
  String.raw`${DOC_COMMENT}(?:\| (?:\(?\{\s*readonly code: )?"|[\w ]+ = ")?${CODE}(?:: (?<status>\d+))?`,
  "gu",
);
/** A list item in a doc comment, for a code that has no declaration. */
const LISTED = new RegExp(String.raw`\* - \x60${CODE}\x60: (?<comment>.*(?:\n \* {3}.*)*)`, "gu");
/** A string or a key. */
const USED = new RegExp(String.raw`(?<field>code(?::| =) )?(?:"|^ +)${CODE}[":]`, "gmu");

/** The file that declares the codes which a caller finds in `remoteCode`. */
const REMOTE = "packages/rpc/src/wire/response-code.ts";
const HEADINGS = ["Code", "Meaning", "What to do"];

export function errorsPage(): string {
  const paths = globSync("{packages,apps}/*/src/**/*.{ts,tsx}", { cwd: fileURLToPath(ROOT) })
    .filter((path) => !/\.(?:test|kit)\./u.test(path))
    .toSorted();
  checkCodes(paths.map(readSource));
  const rows = errorRows(paths.filter((path) => path !== REMOTE).map(readSource));
  const remote = [
    "### Remote codes",
    docComment("type ResponseCode", REMOTE),
    table(HEADINGS, errorRows([readSource(REMOTE)])),
  ];
  return page("Error codes", "the doc comment of each code", [
    docComment("isDtError", "packages/rpc/src/dt-error.ts"),
    ...Object.entries(TITLES).flatMap(([prefix, title]) => [
      `## ${title}`,
      table(
        HEADINGS,
        rows.filter(([name = ""]) => prefixOf(name) === prefix),
      ),
      ...(prefix === "RPC" ? remote : []),
    ]),
  ]);
}

/** Throws if the sources use a code that none of them describes, or that belongs to no section. */
export function checkCodes(sources: readonly string[]): void {
  const meanings = new Map(errorRows(sources).map(([name, meaning]) => [name, meaning]));
  for (const { groups } of sources.join("\n").matchAll(USED)) {
    const { name = "", field } = groups ?? {};
    const hasSection = prefixOf(name) in TITLES;
    if (!hasSection && field !== undefined) {
      throw new Error(`the prefix of ${name} needs a title in tools/src/references/errors.ts`);
    }
    if (hasSection && !NOT_CODES.has(name)) {
      described(name, meanings.get(code(name)));
    }
  }
}

/** Returns the code, the meaning and the "Remedy:" of each described code, in alphabetical order. */
export function errorRows(sources: readonly string[]): string[][] {
  const rows = new Map<string, string[]>();
  for (const { groups } of sources.flatMap((text) => [
    ...text.matchAll(DECLARED),
    ...text.matchAll(LISTED),
  ])) {
    const { name = "", comment = "", status } = groups ?? {};
    const [meaning = "", remedy = ""] = commentText(comment).split(/\s+Remedy: /u);
    // Another package may repeat a code in a constant. The declaration is the one with the remedy.
    if (!rows.has(name) || remedy !== "") {
      rows.set(name, [
        code(name),
        status === undefined ? meaning : `${meaning} Status: ${status}.`,
        remedy,
      ]);
    }
  }
  return [...rows].toSorted(([a], [b]) => (a < b ? -1 : 1)).map(([, row]) => row);
}

function prefixOf(name: string): string {
  return name.split("_")[1] ?? "";
}
