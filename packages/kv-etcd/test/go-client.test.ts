import { execFile } from "node:child_process";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { GO_ENV, needsPrograms } from "@dt/test-kit";
import { scratchDirectory } from "@dt/test-kit/scratch";
import { expect, test } from "vitest";
import { startStore } from "./start-store.ts";

const SOURCE = fileURLToPath(new URL("../../test/go-client/main.go", import.meta.url));
const run = promisify(execFile);

test(
  "etcd's Go client runs STM, locks, elections and fragmented watches",
  { ...needsPrograms("go"), timeout: 600_000 },
  async (context) => {
    if (!existsSync(join(GO_ENV.GOPATH, "src/go.etcd.io/etcd/clientv3"))) {
      context.skip("needs golang-etcd-server-dev");
    }
    const directory = scratchDirectory();
    const program = join(directory, "client");
    const { signal } = context;
    const env = { ...process.env, ...GO_ENV };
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
