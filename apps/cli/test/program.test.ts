import { spawnSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { freePorts } from "@dt/raft/testing/internal";
import { NEEDS_LINUX } from "@dt/test-kit";
import { scratchDirectory } from "@dt/test-kit/scratch";
import { expect, it } from "vitest";
import { CliExit } from "../src/exit-code.ts";
import { dt, DT, DtProcess } from "./run-dt.kit.ts";

it("reports an unsupported Node version in one sentence", () => {
  const old = `Object.defineProperty(process, "versions", { value: { node: "20.20.2" } });`;
  const flags = ["--import", `data:text/javascript,${encodeURIComponent(old)}`];
  const { status, stdout, stderr } = spawnSync(process.execPath, [...flags, DT, "--version"], {
    encoding: "utf8",
  });
  expect([status, stdout]).toEqual([1, ""]);
  expect(stderr).toMatch(/^dt needs Node 26 or later, but this is Node 20\.20\.2 .*\n$/u);
});

it("dt server runs with the Node flags of a server process", NEEDS_LINUX, async () => {
  const directory = scratchDirectory();
  const [port = 0] = await freePorts(1);
  const member = { id: 1, host: "127.0.0.1", port };
  const config = { cluster: { id: "one", members: [member] }, node: { id: 1 }, dataDir: "data" };
  writeFileSync(join(directory, "server.yaml"), JSON.stringify(config));
  const server = new DtProcess(["server", "--config", "server.yaml"], { cwd: directory });
  const env = { DT_ENDPOINTS: `127.0.0.1:${port}` };
  while ((await dt(["cluster", "status"], { env })).code !== CliExit.ok) {
    // Wait for the server to start.
  }
  const [, pid = ""] = /"pid":(\d+)/u.exec(server.stdout) ?? [];
  const flags = readFileSync(`/proc/${pid}/cmdline`, "utf8").split("\0");
  expect(flags).toContain("--disable-sigusr1");
  expect(flags.some((flag) => /^--initial-heap-size=\d+$/u.test(flag))).toBe(true);
  server.kill("SIGTERM");
  expect(await server.exit).toBe(CliExit.ok);
});
