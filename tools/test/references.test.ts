import { globSync } from "node:fs";
import { Command, Option } from "commander";
import { expect, test } from "vitest";
import { commandSections } from "../src/references/commands.ts";
import { checkCodes, errorRows } from "../src/references/errors.ts";
import { table } from "../src/references/markdown.ts";
import { metricRow } from "../src/references/metrics.ts";
import { type OptionSection, sectionText } from "../src/references/options.ts";
import { settingTables } from "../src/references/settings.ts";
import { docComment, importBuilt, readSource, ROOT } from "../src/references/source.ts";

test("reads the description of a code from each kind of declaration", () => {
  const source = [
    '/**\n * In a union.\n * Remedy: Retry.\n */\n| {\n readonly code: "DT_KV_A" }',
    '/** A literal. */\n| "DT_KV_B"',
    '/** A constant. */\nexport const C = "DT_KV_C";',
    "/** A key. */\n  DT_KV_D: 404,",
    "/**\n * - `DT_KV_E`: In a list.\n */",
    '/** The same code in another package. */\nconst A = "DT_KV_A";',
  ];
  expect(errorRows(source)).toEqual([
    ["`DT_KV_A`", "In a union.", "Retry."],
    ["`DT_KV_B`", "A literal.", ""],
    ["`DT_KV_C`", "A constant.", ""],
    ["`DT_KV_D`", "A key. Status: 404.", ""],
    ["`DT_KV_E`", "In a list.", ""],
  ]);
});

test.each(['| { readonly code: "DT_KV_NEW" }', 'fail("DT_KV_NEW")', "  DT_KV_NEW: 400,"])(
  "rejects the undescribed code in %s",
  (line) => {
    expect(() => checkCodes([`/** Old. */\n| "DT_KV_OLD"\n${line}`])).toThrow(
      "DT_KV_NEW needs a description",
    );
  },
);

test("rejects a code that no section would list", () => {
  expect(() => checkCodes(['/** New. */\n| { readonly code: "DT_NEW_FULL" }'])).toThrow(
    "needs a title",
  );
});

test("rejects a setting, a metric, a command and a flag without a description", () => {
  const schema = { properties: { http: { properties: { api: { type: "boolean" } } } } };
  expect(() => settingTables(schema, {})).toThrow("http.api needs a description");
  expect(() => metricRow({ name: "dt_up", type: "gauge", help: "", labels: [] })).toThrow(
    "dt_up needs",
  );
  expect(() => commandSections(new Command("put"), [])).toThrow("put needs");
  expect(() =>
    commandSections(new Command("put").description("store").option("--now"), []),
  ).toThrow("--now needs");
});

test("shows a command's mandatory options, defaults and notes", () => {
  const command = new Command("dt")
    .command("seek <group>")
    .description("move a group")
    .requiredOption("--to <offset>", "the target")
    .option("--wait <ms>", "time limit", "5")
    .addHelpText("after", "\nStop it first.");
  const text = commandSections(command, [["`--user`", "login"]]).join("\n");
  expect(text).toContain("dt seek --to <offset> [options] <group>");
  expect(text).toContain('| `--wait <ms>` | time limit (default: "5") |');
  expect(text).toContain("Stop it first.");
  expect(text).not.toContain("connection options");
});

test("names the connection options once if all subcommands take them", () => {
  const kv = new Command("kv").description("keys");
  const output = new Option("--output <format>", "output format")
    .choices(["raw", "json"])
    .default("raw");
  kv.command("get").description("read").option("--user", "login").addOption(output);
  const text = (): string => commandSections(kv, [["`--user`", "login"]]).join("\n");
  expect(text()).toContain("| `--output <format>` | `raw` (default), `json` |");
  expect(text().match(/.*(?= the \[connection)/u)?.[0]).toBe("All these commands take");
  expect(text()).not.toContain("It also takes");
  kv.command("local").description("needs no node");
  expect(text()).toContain("It also takes");
  expect(text()).not.toContain("All these commands");
});

test("lists a repeated flag, and links to its description", () => {
  const kv = new Command("kv").description("keys");
  const description = "retry a write whose response is lost, and return its original result";
  for (const name of ["put", "del"]) {
    kv.command(name).description("write").option("--once", description);
  }
  expect(
    commandSections(kv, [])
      .join("\n")
      .match(/(?<=`--once` \| ).*(?= \|)/gu),
  ).toEqual([description, "see [`put`](#kv-put)"]);
});

test("lists an inherited option, and links to its description", () => {
  const description = "The time limit of a call in milliseconds, including retries.";
  const section = (workspace: string, name: string, isInherited: boolean): OptionSection => ({
    workspace,
    name,
    comment: "",
    rows: [{ name: "timeoutMs", type: "number", isOptional: true, isInherited, description }],
  });
  const put = section("kv", "PutOptions", true);
  const call = section("rpc", "CallOptions", false);
  expect(sectionText(put, [put, call])).toContain(
    "| `timeoutMs` | `number` | See [`CallOptions`](rpc.md#calloptions). |",
  );
  expect(sectionText(call, [put, call])).toContain(description);
  expect(sectionText(put, [put])).toContain(description);
});

test("keeps a cell with a line break or a bar in its row", () => {
  expect(table(["A", "Empty"], [["x |\ny", ""]])).toBe("| A |\n|---|\n| x \\| y |");
});

const UNITS: Readonly<Record<string, number>> = {
  KiB: 2 ** 10,
  MiB: 2 ** 20,
  GiB: 2 ** 30,
  s: 1000,
  day: 86_400_000,
  days: 86_400_000,
};

test.each([
  ["rpc", "DEFAULTS", "(Connection|Client|Server|Pool)Options"],
  ["raft", "DEFAULT_GROUP_OPTIONS", "(Core|Group)Options"],
  ["raft-log-file", "DEFAULT_FILE_LOG_OPTIONS", "FileLogOptions"],
  ["kv", "DEFAULT_KV_SERVER_OPTIONS", "KvServerOptions"],
  ["mq", "DEFAULT_PARTITION_OPTIONS", "PartitionOptions"],
  ["fiber", "DISPATCHER_DEFAULTS", "DispatcherOptions"],
  ["fiber", "GROUP_DEFAULTS", "FiberGroupOptions"],
  ["fiber", "VIRTUAL_CLOCK_DEFAULTS", "VirtualClockOptions"],
])("the doc comments of %s state the values of %s", async (name, constant, options) => {
  const sources = globSync(`packages/${name}/src/**/*.ts`, { cwd: ROOT });
  const source = sources.find((path) =>
    new RegExp(`export const ${constant}\\b`, "u").test(readSource(path)),
  );
  const module = await importBuilt<Record<string, object>>(source ?? constant);
  const files = sources.filter((path) =>
    new RegExp(`interface ${options}\\b`, "u").test(readSource(path)),
  );
  // These defaults are stated in words or as a date.
  const defaults = Object.entries(module[constant] ?? {}).filter(
    ([key, value]) =>
      value !== null &&
      !["bufferBytes", "maxLevel", "snapshotTailBytes", "wallStartMs"].includes(key),
  );
  const stated = defaults.map(([key, value]) => {
    const [, text = "", unit = ""] =
      /Default:?\s["`]?(\d+(?:[,\s]\d{3})*|\w+)\s?(\w*)/u.exec(docComment(key, ...files)) ?? [];
    return [
      key,
      typeof value === "number"
        ? String(Number(text.replaceAll(/\D/gu, "") || NaN) * (UNITS[unit] ?? 1))
        : text,
    ];
  });
  expect(defaults).not.toEqual([]);
  expect(stated).toEqual(defaults.map(([key, value]) => [key, String(value)]));
});
