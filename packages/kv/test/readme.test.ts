import { freePorts } from "@dt/raft/testing";
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { expect, it } from "vitest";
import { MAX_BATCH_KEYS, MAX_KEY_BYTES, MAX_NODES } from "../src/index.ts";

const folder = new URL("../../", import.meta.url);
const readme = readFileSync(new URL("README.md", folder), "utf8");
const reference = readFileSync(new URL("../../docs/reference/errors.md", folder), "utf8");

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

it("states the actual limits in the error reference", () => {
  expect(reference).toMatch(new RegExp(`DT_KV_KEY_TOO_LONG.* ${MAX_KEY_BYTES} bytes`, "u"));
  expect(reference).toMatch(new RegExp(`DT_KV_BATCH_TOO_LARGE.* ${MAX_BATCH_KEYS} keys`, "u"));
  expect(reference).toMatch(
    new RegExp(`DT_KV_STORE_FULL.* ${MAX_NODES.toLocaleString("en")} `, "u"),
  );
});
