import { execFile } from "node:child_process";
import { existsSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { needsPrograms } from "@dt/test-kit";
import { expect, onTestFinished, test } from "vitest";
import { startStore } from "./start-store.ts";

/** Debian installs Go libraries here. */
const GOPATH = "/usr/share/gocode";
const SOURCE = fileURLToPath(new URL("../../test/go-client/main.go", import.meta.url));
const run = promisify(execFile);

test(
  "etcd's Go client runs STM, locks, elections and fragmented watches",
  { ...needsPrograms("go"), timeout: 600_000 },
  async (context) => {
    if (!existsSync(join(GOPATH, "src/go.etcd.io/etcd/clientv3"))) {
      context.skip("needs golang-etcd-server-dev");
    }
    const directory = mkdtempSync(join(tmpdir(), "dt-go-"));
    onTestFinished(() => rmSync(directory, { recursive: true }));
    const program = join(directory, "client");
    const { signal } = context;
    const env = {
      GOCACHE: join(tmpdir(), "dt-go-cache"),
      ...process.env,
      GOPATH,
      GO111MODULE: "off",
      CGO_ENABLED: "0",
    };
    await run("go", ["build", "-o", program, SOURCE], { env, signal });
    const { stdout } = await run(program, await startStore(3), { signal });
    expect(stdout.trim().split("\n")).toEqual([
      "balances 80 20",
      "counter 20",
      "leader first",
      "leader renamed",
      "leader second",
      "events 5",
    ]);
  },
);
