import { readFile, readdir } from "node:fs/promises";
import { expect, test } from "vitest";
import { RpcServer, anonymousAuth } from "../src/index.ts";

const packageRoot = new URL("../../", import.meta.url);
const reference = await readFile(new URL("../../docs/reference/errors.md", packageRoot), "utf8");

test("every documented code occurs in a test", async () => {
  const sources: string[] = [];
  for (const folder of ["src", "test"]) {
    const files = await readdir(new URL(folder, packageRoot), { recursive: true });
    for (const file of files.filter((name) => name.endsWith(".test.ts"))) {
      if (!file.endsWith("reference.test.ts")) {
        sources.push(await readFile(new URL(`${folder}/${file}`, packageRoot), "utf8"));
      }
    }
  }
  const text = sources.join("\n");
  const codes = reference.match(/(?<=^\| `)DT_RPC_\w+/gmu) ?? [];
  expect(codes).toContain("DT_RPC_TIMEOUT");
  const untested = codes.filter((code) => !new RegExp(`\\b${code}\\b`).test(text));
  expect(untested).toEqual([]);
});

test.each(["maxLoginFailures", "loginFailureMs", "maxLoginAddresses"])(
  "the server validates auth.%s",
  (option) => {
    const auth = { mechanisms: [anonymousAuth()], [option]: -1 };
    expect(() => new RpcServer({ auth })).toThrow(`auth.${option}: -1`);
  },
);
