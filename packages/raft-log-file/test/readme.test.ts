import { execFile } from "node:child_process";
import { mkdtemp, readFile, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { expect, onTestFinished, test } from "vitest";
import type { LogFault } from "../src/log-error.ts";
import { DEFAULT_FILE_LOG_OPTIONS } from "../src/options.ts";
import type { SnapshotFault } from "../src/snapshot/snapshot-error.ts";

const packageRoot = new URL("../../", import.meta.url);
const readme = await readFile(new URL("README.md", packageRoot), "utf8");
const reference = await readFile(new URL("../../docs/reference/storage.md", packageRoot), "utf8");

// The compiler rejects these two tables if a code is missing or does not exist.
const CODES = {
  DT_LOG_CORRUPT: true,
  DT_LOG_FORMAT: true,
  DT_LOG_FOREIGN_FILE: true,
  DT_LOG_IDENTITY: true,
  DT_LOG_CLONED: true,
  DT_LOG_IN_USE: true,
  DT_LOG_LOCK: true,
  DT_LOG_POISONED: true,
  DT_LOG_NO_SPACE: true,
  DT_LOG_GAP: true,
  DT_LOG_RECORD_TOO_LARGE: true,
  DT_LOG_NOT_FOUND: true,
  DT_LOG_COMPACTED: true,
  DT_LOG_IO: true,
  DT_LOG_CLOSED: true,
  DT_LOG_OPTIONS: true,
} satisfies Record<LogFault["code"], true>;

const SNAPSHOT_CODES = {
  DT_SNAPSHOT_NOT_FOUND: true,
  DT_SNAPSHOT_DAMAGED: true,
  DT_SNAPSHOT_BUSY: true,
  DT_SNAPSHOT_NO_SPACE: true,
  DT_SNAPSHOT_IO: true,
  DT_SNAPSHOT_CLOSED: true,
} satisfies Record<SnapshotFault["code"], true>;

/** Returns the body rows of the reference's table whose first column has this heading. */
function tableRows(firstHeading: string): string[][] {
  const table = reference.split(`\n| ${firstHeading} |`)[1]?.split("\n\n")[0] ?? "";
  const rows = table.split("\n").filter((line) => line.startsWith("| `"));
  return rows.map((row) => row.split("|").map((cell) => cell.trim().replaceAll("`", "")));
}

test("the standalone example keeps its log across runs", async () => {
  const program = fileURLToPath(new URL("dist/examples/standalone-log.js", packageRoot));
  const cwd = await mkdtemp(join(tmpdir(), "readme-"));
  onTestFinished(() => rm(cwd, { recursive: true }));
  const run = promisify(execFile);
  expect((await run(process.execPath, [program], { cwd })).stdout).toBe("1: hello\n");
  expect((await run(process.execPath, [program], { cwd })).stdout).toBe("2: hello\n");
});

// tools/test/pack.test.ts runs this example.
test("the README shows the durable counter example", async () => {
  const source = await readFile(new URL("examples/durable-counter.ts", packageRoot), "utf8");
  expect(readme.replaceAll('"dt/', '"@dt/')).toContain(`\`\`\`ts\n${source}\`\`\``);
});

test("the reference describes every error code, in order", () => {
  const rows = tableRows("Code");
  expect(rows.map((row) => row[1])).toEqual(Object.keys(CODES));
  const ofSnapshots = tableRows("Snapshot code");
  expect(ofSnapshots.map((row) => row[1])).toEqual(Object.keys(SNAPSHOT_CODES));
  for (const row of [...rows, ...ofSnapshots]) {
    expect(row.slice(1, 4).every((cell) => cell.length > 0)).toBe(true);
  }
});

test("the reference states the actual options and defaults", () => {
  const stated = tableRows("Log option").map((row) => [row[1], row[2]]);
  const { segmentBytes, durability, readerFiles, dropDelayMs } = DEFAULT_FILE_LOG_OPTIONS;
  expect(stated).toEqual([
    ["segmentBytes", `${segmentBytes / (1 << 20)} MiB`],
    ["durability", JSON.stringify(durability)],
    ["readerFiles", String(readerFiles)],
    ["retainBytes", "0"],
    ["retainMs", "0"],
    ["onRecovery", "None"],
    ["onFlush", "None"],
    ["dropDelayMs", `${dropDelayMs / 1000} s`],
  ]);
});
