import { freePorts } from "@dt/raft/testing";
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { describe, expect, it } from "vitest";
import {
  DEFAULT_KV_SERVER_OPTIONS,
  MAX_BATCH_KEYS,
  MAX_KEY_BYTES,
  MAX_NODES,
  type KvFault,
} from "../src/index.ts";

const folder = new URL("../../", import.meta.url);
const readme = readFileSync(new URL("README.md", folder), "utf8");
const reference = readFileSync(new URL("../../docs/reference/kv.md", folder), "utf8");

// The type checker rejects missing and unknown codes.
const codes = {
  DT_KV_ANSWER_TOO_LARGE: true,
  DT_KV_BAD_REPLY: true,
  DT_KV_BAD_SNAPSHOT: true,
  DT_KV_BATCH_TOO_LARGE: true,
  DT_KV_COMPACTED: true,
  DT_KV_DENIED: true,
  DT_KV_FUTURE_REVISION: true,
  DT_KV_IS_DIRECTORY: true,
  DT_KV_IS_ROOT: true,
  DT_KV_KEY_EMPTY_SEGMENT: true,
  DT_KV_KEY_TOO_LONG: true,
  DT_KV_KEY_UNKNOWN: true,
  DT_KV_KEY_UTF8: true,
  DT_KV_KEY_WRITTEN_TWICE: true,
  DT_KV_LEASE_EXISTS: true,
  DT_KV_LEASE_TTL: true,
  DT_KV_LEASE_UNKNOWN: true,
  DT_KV_LOCK_LOST: true,
  DT_KV_NOT_DIRECTORY: true,
  DT_KV_NOT_EMPTY: true,
  DT_KV_OPTIONS: true,
  DT_KV_PARENT_IS_VALUE: true,
  DT_KV_QUOTA: true,
  DT_KV_RELEASE_CONFLICT: true,
  DT_KV_RELEASE_DAMAGED: true,
  DT_KV_RELEASE_INVALID: true,
  DT_KV_RELEASE_UNCHECKED: true,
  DT_KV_RELEASE_UNKNOWN: true,
  DT_KV_REQUEST_MALFORMED: true,
  DT_KV_SETTINGS_FILE: true,
  DT_KV_SETTINGS_INVALID: true,
  DT_KV_SETTINGS_LOCAL: true,
  DT_KV_SETTINGS_MISSING: true,
  DT_KV_STORE_FULL: true,
  DT_KV_TOO_MANY_OPERATIONS: true,
  DT_KV_TOO_MANY_WATCHES: true,
  DT_KV_UNKNOWN_COMMAND: true,
  DT_KV_VALUE_TOO_LARGE: true,
} satisfies Record<KvFault["code"], true>;

/** Returns the cells of those table rows in a section of the reference that start with inline code. */
function tableRows(heading: string): string[][] {
  const section = reference.split(`\n## ${heading}\n`)[1]?.split("\n## ")[0] ?? "";
  return section
    .split("\n")
    .filter((line) => line.startsWith("| `"))
    .map((line) =>
      line
        .split("|")
        .slice(1, -1)
        .map((cell) => cell.trim().replaceAll("`", "")),
    );
}

it("runs the example in the README", async () => {
  const example = fileURLToPath(new URL("examples/settings.ts", folder));
  expect(readme.replaceAll('"dt/', '"@dt/')).toContain(
    `\`\`\`ts\n${readFileSync(example, "utf8")}\`\`\``,
  );
  const [port = 0] = await freePorts(1);
  const compiled = fileURLToPath(new URL("dist/examples/settings.js", folder));
  const output = execFileSync(process.execPath, [compiled, String(port)], { encoding: "utf8" });
  expect(output).toBe("swapped: true\n");
});

describe("the reference", () => {
  it("lists every error code once, in order, with an action", () => {
    const rows = tableRows("Errors");
    expect(rows.map((row) => row[0])).toEqual(Object.keys(codes));
    expect(rows.every((row) => row.length === 4 && row.every((cell) => cell !== ""))).toBe(true);
  });

  it("states the actual defaults and limits", () => {
    const defaults = new Map(tableRows("Options").map((row) => [row[0], row[2]]));
    for (const [name, value] of Object.entries(DEFAULT_KV_SERVER_OPTIONS)) {
      expect(defaults.get(name)).toBe(JSON.stringify(value));
    }
    const meanings = new Map(tableRows("Errors").map((row) => [row[0], row[1]]));
    expect(meanings.get("DT_KV_KEY_TOO_LONG")).toContain(`${MAX_KEY_BYTES} bytes`);
    expect(meanings.get("DT_KV_BATCH_TOO_LARGE")).toContain(`${MAX_BATCH_KEYS} keys`);
    expect(meanings.get("DT_KV_STORE_FULL")?.replaceAll(",", "")).toContain(String(MAX_NODES));
  });
});
