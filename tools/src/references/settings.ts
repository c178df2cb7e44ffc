import { DEFAULT_GROUP_OPTIONS } from "@dt/raft/internal";
import { exitCodes } from "./exit-codes.ts";
import { capitalize, code, described, page, table } from "./markdown.ts";
import { docComment, importBuilt } from "./source.ts";

const SOURCE = "apps/server/src/config/schema.ts";
const GROUP_OPTIONS = [
  "packages/raft/src/core/options.ts",
  "packages/raft/src/node/group-options.ts",
];
const HEADINGS = ["Key", "Values", "Default", "Meaning"];

/** The fields of JSON Schema that the configuration uses. */
interface Schema {
  readonly type?: string;
  readonly description?: string;
  readonly default?: unknown;
  readonly const?: string;
  readonly enum?: readonly string[];
  readonly anyOf?: readonly Schema[];
  readonly minimum?: number;
  readonly maximum?: number;
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly required?: readonly string[];
}

type Defaults = Readonly<Record<string, unknown>>;

export async function settingsPage(): Promise<string> {
  const { SCHEMA } = await importBuilt<{ SCHEMA: { toJSONSchema(): Schema } }>(SOURCE);
  return page("Server configuration", SOURCE, [
    docComment("SCHEMA", SOURCE),
    "## Variables and flags",
    docComment("substituteVariables", "apps/server/src/config/substitute.ts"),
    "The flags and variables of [`dt server`](cli.md#dt-server) override the file.",
    "## Options",
    ...settingTables(SCHEMA.toJSONSchema(), await packageDefaults()),
    "## Signals",
    docComment("runServer", "apps/server/src/run-server.ts"),
    await exitCodes("ExitCode", "packages/cluster/src/exit-code.ts"),
  ]);
}

/** The schema leaves the defaults of these sections to the packages. */
async function packageDefaults(): Promise<Record<string, Defaults>> {
  const rpc = await importBuilt<{ DEFAULTS: Defaults }>("packages/rpc/src/options.ts");
  const log = await importBuilt<{ DEFAULT_FILE_LOG_OPTIONS: Defaults }>(
    "packages/raft-log-file/src/options.ts",
  );
  return {
    raft: { ...DEFAULT_GROUP_OPTIONS },
    limits: { ...rpc.DEFAULTS, ...DEFAULT_GROUP_OPTIONS },
    storage: log.DEFAULT_FILE_LOG_OPTIONS,
  };
}

/** Returns a table of the top-level keys, and then a heading and a table for each section. */
export function settingTables(root: Schema, defaults: Record<string, Defaults>): string[] {
  const topLevel: string[][] = [];
  const sections: string[] = [];
  for (const [name, section] of Object.entries(root.properties ?? {})) {
    if (section.properties === undefined || "port" in section.properties) {
      topLevel.push(row(name, section, root.required?.includes(name)));
      continue;
    }
    const rows = Object.entries(section.properties).map(([key, setting]) => {
      const inherited = {
        default: defaults[name]?.[key],
        description:
          name === "raft"
            ? docComment(key, ...GROUP_OPTIONS).replace(/\sDefaults?\s[^]*/u, "")
            : "",
      };
      return row(`${name}.${key}`, { ...inherited, ...setting }, section.required?.includes(key));
    });
    sections.push(`### ${name}`, section.description ?? "", table(HEADINGS, rows));
  }
  return [table(HEADINGS, topLevel), ...sections];
}

/** A description may end with "Default: ...", for a default that is not a constant. */
function row(key: string, setting: Schema, isRequired = false): string[] {
  const [meaning = "", stated = isRequired ? "Required" : "None"] = described(
    key,
    setting.description,
  ).split(/\sDefault:\s/u);
  const fallback =
    setting.default === undefined
      ? capitalize(stated.replace(/\.$/u, ""))
      : code(JSON.stringify(setting.default).replaceAll('"', ""));
  return [code(key), valuesOf(setting), fallback, meaning];
}

function valuesOf(setting: Schema): string {
  const { type = "", anyOf, minimum = -Infinity, maximum = Infinity } = setting;
  const choices = anyOf?.map(valuesOf) ?? setting.enum?.map(code);
  if (choices !== undefined) {
    return choices.join(", ");
  }
  if (setting.const !== undefined) {
    return code(setting.const);
  }
  if (minimum >= 0) {
    return maximum < Number.MAX_SAFE_INTEGER ? `${minimum} to ${maximum}` : `${minimum} or more`;
  }
  return { object: "map", array: "list" }[type] ?? type;
}
