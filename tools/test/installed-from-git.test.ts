import { execFileSync, spawn, spawnSync } from "node:child_process";
import { existsSync, globSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { freePorts } from "@dt/raft/testing/internal";
import { needs } from "@dt/test-kit";
import { scratchDirectory } from "@dt/test-kit/scratch";
import { describe, expect, test, vi } from "vitest";
import { expectBookingsSurvive } from "./bookings/bookings.kit.ts";
import { expectServerWithAllPorts, untilPrinted } from "./start-server.kit.ts";
import { root, userEnv as env } from "./user-machine.kit.ts";

/** Each builds from scratch, as a user's machine does. */
vi.setConfig({ testTimeout: 900_000 });

const LAYERS = [
  "codec",
  "fiber",
  "rpc",
  "raft",
  "raft-log-file",
  "kv",
  "cluster",
  "service",
  "service/testing",
  "mq",
  "mq/broker",
  "server",
];

const pnpmManifest = readFileSync(join(root, "node_modules/pnpm/package.json"), "utf8");
const { version: pnpmVersion } = JSON.parse(pnpmManifest) as { version: string };
const INSTALLERS = {
  npm: ["npx", "-y", "npm@12", "install", "--allow-git=root", "--no-audit", "--no-fund"],
  "npm of Node": ["npm", "install", "--allow-git=root", "--no-audit", "--no-fund"],
  // It builds what comes from git only where it is allowed to.
  pnpm: ["npx", "-y", `pnpm@${pnpmVersion}`, "add", "--dangerously-allow-all-builds"],
};

/** `.ci/run --full` sets the variable. */
const TESTED: readonly (keyof typeof INSTALLERS)[] =
  process.env["DT_FULL"] === "1" ? ["npm", "npm of Node", "pnpm"] : ["npm"];

describe("installed from git", needs("a git checkout", existsSync(join(root, ".git"))), () => {
  test.each(TESTED)("by %s, the command and every layer work", async (by) => {
    const project = scratchDirectory();
    const run = (command: string, ...args: string[]): string =>
      execFileSync(command, args, {
        cwd: project,
        encoding: "utf8",
        env,
        stdio: ["ignore", "pipe", "pipe"],
      });
    // Its manifest says that .js and .ts are CommonJS.
    run("npm", "init", "-y");
    const [installer = "", ...installArgs] = INSTALLERS[by];
    run(installer, ...installArgs, `git+file://${root}`);
    const installed = join(project, "node_modules", "dt");
    expect(globSync("{packages,apps}/**/*.{test,kit}.*", { cwd: installed })).toEqual([]);

    const layers = LAYERS.map((name) => `import "dt/${name}";`).join("\n");
    writeFileSync(join(project, "layers.mjs"), layers);
    run(process.execPath, "layers.mjs");
    writeFileSync(join(project, "hello.mts"), readmeExample("packages/rpc"));
    expect(run(process.execPath, "hello.mts").trim()).toBe("hello world");

    const dt = join(project, "node_modules", ".bin", "dt");
    const [port = 0] = await freePorts(1);
    const endpoints = ["--endpoints", `127.0.0.1:${port}`];
    const dev = spawn(dt, ["dev", "--nodes", "1", "--port", String(port)], {
      cwd: project,
      env,
      stdio: ["ignore", "pipe", "inherit"],
    });
    const ended = new Promise((resolve) => {
      dev.once("exit", resolve);
    });
    await untilPrinted("The cluster serves", dev.stdout);
    run(dt, "kv", "put", "app/greeting", "hello", ...endpoints);
    expect(run(dt, "kv", "get", "app/greeting", ...endpoints)).toContain("hello");
    run(dt, "mq", "topic", "create", "orders", ...endpoints);
    writeFileSync(join(project, "order.mts"), readmeExample("packages/mq"));
    expect(run(process.execPath, "order.mts").trim()).toBe("shipped one apple to anna");
    dev.kill("SIGINT");
    expect(await ended).toBe(0);

    await expectServerWithAllPorts(join(installed, "apps/cli/bin/dt.mjs"), env);

    if (by === "npm") {
      // npm hoists zod, which the guide's service imports.
      run("npm", "pkg", "set", "type=module");
      await expectBookingsSurvive(project, env);
    }
  });

  test("a command in a clone that is not built yet says so, and builds nothing beside npm start", () => {
    const clone = scratchDirectory();
    execFileSync("git", ["clone", "--quiet", root, clone]);
    const options = { cwd: clone, encoding: "utf8", env } as const;
    const { status, stderr } = spawnSync("npx", ["--offline", "dt", "kv", "get", "a"], options);
    expect([status, stderr]).toEqual([1, expect.stringContaining("run npm start")]);
    const made = execFileSync("git", ["status", "--porcelain", "--ignored"], options);
    expect(made).toBe("");
  });
});

/** The first program in a package's README, with the import names of the `dt` package. */
function readmeExample(directory: string): string {
  const readme = readFileSync(join(root, directory, "README.md"), "utf8");
  return /```ts\n([\s\S]*?)```/u.exec(readme)?.[1]?.replaceAll('"@dt/', '"dt/') ?? "";
}
