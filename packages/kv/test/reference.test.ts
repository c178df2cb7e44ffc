import { readFileSync } from "node:fs";
import { expect, it } from "vitest";
import { MAX_BATCH_KEYS } from "../src/command/write/batch-put.ts";
import { MAX_KEY_BYTES } from "../src/store/byte-key.ts";
import { MAX_NODES } from "../src/store/tree.ts";

const folder = new URL("../../", import.meta.url);
const reference = readFileSync(new URL("../../docs/reference/errors.md", folder), "utf8");

it("states the actual limits in the error reference", () => {
  expect(reference).toMatch(new RegExp(`DT_KV_KEY_TOO_LONG.* ${MAX_KEY_BYTES} bytes`, "u"));
  expect(reference).toMatch(new RegExp(`DT_KV_BATCH_TOO_LARGE.* ${MAX_BATCH_KEYS} keys`, "u"));
  expect(reference).toMatch(
    new RegExp(`DT_KV_STORE_FULL.* ${MAX_NODES.toLocaleString("en")} `, "u"),
  );
});
