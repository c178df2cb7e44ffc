import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { scratchDirectory } from "@dt/test-kit/scratch";
import { describe, expect, it } from "vitest";
import { parseConfig } from "./load-config.ts";

const HEAD =
  "cluster: { id: c, members: [{ id: 1, host: localhost, port: 1 }] }\nnode: { id: 1 }\n";

describe("a dataDir that an earlier version read differently", () => {
  function withData(...paths: string[]): string {
    const directory = scratchDirectory();
    for (const path of paths) {
      mkdirSync(join(directory, path), { recursive: true });
      writeFileSync(join(directory, path, "identity"), "");
    }
    return directory;
  }

  const load = (directory: string, setting: string, env: NodeJS.ProcessEnv = {}): string =>
    parseConfig(`${HEAD}dataDir: ${setting}\n`, join(directory, "server.yaml"), {}, env).dataDir;

  it.each([
    ["${ROOT:-state}/dt", {}, "-state/dt"],
    ["${ROOT:+state}/dt", { ROOT: "set" }, "set/dt"],
    ["${ROOT:${BASE}}/dt", { BASE: "base" }, "${BASE}/dt"],
  ])("is rejected if only the earlier reading of %s has data", (setting, env, earlier) => {
    const directory = withData(earlier);
    expect(() => load(directory, setting, env)).toThrow(
      `as ${join(directory, earlier)}, which has`,
    );
  });

  it.each([[[]], [["state/dt"]], [["state/dt", "-state/dt"]]])(
    "is accepted with data in %j",
    (paths) => {
      const directory = withData(...paths);
      expect(load(directory, "${ROOT:-state}/dt")).toBe(join(directory, "state/dt"));
    },
  );

  it("does not matter if the setting is overridden", () => {
    expect(load(withData("-state/dt"), "${ROOT:-state}/dt", { DT_DATA_DIR: "/new" })).toBe("/new");
  });
});

it.each([
  "auth: { self: { passwordFile: *k7Qw2zR9 } }",
  "auth: { self: { passwordFile: !k7Qw2zR9 } }",
  "auth:\n  self:\n    passwordFile: |k7Qw2zR9",
  "auth: { self: { passwordFile: 'a${k7Qw2zR9' } }",
  "auth: { self: { passwordFile: '${PASSWORD:=k7Qw2zR9}' } }",
  "auth: { self: 'node:k7Qw2zR9' }",
  "auth: [{ password: k7Qw2zR9 }]",
  "tls: { certFile: a, caFile: b, keyFile: [k7Qw2zR9] }",
  'tls: { certFile: a, caFile: b, keyFile: "-----BEGIN PRIVATE KEY-----\\nk7Qw2zR9" }',
])("does not quote the secret in %j", (section) => {
  const load = (): unknown => parseConfig(`${HEAD}dataDir: data\n${section}\n`, "/etc/dt.yaml");
  expect(load).toThrow("DT_SERVER_CONFIG");
  expect(load).not.toThrow("k7Qw2zR9");
});
