import { execFile } from "node:child_process";
import { once } from "node:events";
import * as fs from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { dirname, join } from "node:path";
import { promisify } from "node:util";
import { freePorts } from "@dt/raft/testing/internal";
import { needs, needsPrograms, TIMEOUT_MS } from "@dt/test-kit";
import { scratchDirectory } from "@dt/test-kit/scratch";
import { expect, test } from "vitest";
import { brokenLinks } from "../links.kit.ts";
import { root, userEnv } from "../user-machine.kit.ts";

const LIBRARIES = fs.readdirSync(join(root, "packages"));
const VENDOR = 'PATH=$BIN:$PATH INIT_CWD=$PWD node "$ROOT"/scripts/vendor.mjs';
const PNPM = '"$BIN"/pnpm add --ignore-scripts';
const SLOW = { timeout: 5 * TIMEOUT_MS };
const read = (...path: string[]) => fs.readFileSync(join(...path), "utf8");

async function sh(cwd: string, script: string) {
  const env = { ...userEnv, ROOT: root, BIN: join(root, "node_modules/.bin") };
  return (await promisify(execFile)("sh", ["-ec", script], { cwd, env })).stdout;
}

/** Installs as docs/install.md says. A local server stands for the registry of the scope. */
async function install(command: string, names: string) {
  const project = scratchDirectory();
  const asked: unknown[] = [];
  await using registry = createServer((request, response) => {
    asked.push(request.url);
    response.writeHead(404).end("{}");
  }).listen(0, "127.0.0.1");
  await once(registry, "listening");
  const { port } = registry.address() as AddressInfo;
  fs.writeFileSync(join(project, ".npmrc"), `@dt:registry=http://127.0.0.1:${port}/\n`);
  fs.writeFileSync(join(project, "package.json"), "{}");
  await sh(project, `${VENDOR} . ${names}; ${command} --prefer-offline ./vendor/dt-*.tgz >&2`);
  expect(asked).toEqual([]);
  return project;
}

test.each([
  ["rpc", "npm install", "hello world"],
  ["rpc", PNPM, "hello world"],
  ["raft-log-file", PNPM, "7"],
  ["mq", "npm install", "shipped one apple to anna"],
  ["mq", PNPM, "shipped one apple to anna"],
])("the README of @dt/%s runs after %s", SLOW, async (name, command, output) => {
  const project = await install(command, name);
  const readme = read(project, "node_modules/@dt", name, "README.md");
  fs.writeFileSync(join(project, "example.mts"), /```ts\n([^]*?)```/u.exec(readme)![1]!);
  const [port] = await freePorts(1);
  expect(await sh(project, `node example.mts data ${port}`)).toBe(`${output}\n`);
});

for (const [runtime, run] of Object.entries({
  bun: "bun --no-install",
  deno: "deno run --allow-all --cached-only",
})) {
  const requirement =
    process.env["DT_FULL"] === "1" ? needsPrograms(runtime) : needs("--full", false);
  test(`the libraries' examples run under ${runtime}`, { ...SLOW, ...requirement }, async () => {
    const project = await install("npm install", "mq");
    for (const name of ["rpc", "raft-log-file", "mq"]) {
      const [, code] = /```ts\n([^]*?)```/u.exec(read(root, "packages", name, "README.md"))!;
      fs.writeFileSync(join(project, `${name}.mts`), code!);
    }
    const script = `export NO_COLOR=1 DO_NOT_TRACK=1 DENO_NO_UPDATE_CHECK=1
        for name in rpc raft-log-file raft-log-file mq; do ${run} $name.mts; done`;
    expect(await sh(project, script)).toBe("hello world\n7\n14\nshipped one apple to anna\n");
  });
}

test("every library has working links, source maps, and types for ES2023", SLOW, async () => {
  const project = await install(PNPM, LIBRARIES.join(" "));
  for (const name of LIBRARIES) {
    const cwd = fs.realpathSync(join(project, "node_modules/@dt", name));
    expect(read(cwd, "README.md")).toContain("](docs/reference/");
    expect(brokenLinks(cwd)).toEqual([]);
    const sources = fs
      .globSync("dist/**/*.map", { cwd })
      .map((map) => join(cwd, dirname(map), JSON.parse(read(cwd, map)).sources[0]));
    expect(sources).toContain(join(cwd, "src/index.ts"));
    expect(sources.filter((file) => !fs.existsSync(file))).toEqual([]);
    for (const entry of Object.keys(JSON.parse(read(cwd, "package.json")).exports)) {
      fs.appendFileSync(join(project, "all.mts"), `import "${join("@dt", name, entry)}";\n`);
    }
  }
  await sh(
    project,
    `node all.mts; "$BIN"/tsc --noEmit --strict --module nodenext --target es2023 --lib es2023 \
      --typeRoots "$ROOT"/node_modules/@types --types node all.mts >&2`,
  );
});

test("vendor replaces old tarballs, keeps other files, and rejects an unknown library", async () => {
  const project = scratchDirectory();
  await sh(project, "mkdir vendor; touch vendor/dt-fiber-0.0.1.tgz vendor/dt-mine-1.0.0.tgz");
  await expect(sh(project, `${VENDOR} . queue`)).rejects.toThrow("libraries: cluster");
  await sh(project, `${VENDOR} . @dt/codec`);
  expect(await sh(project, "ls vendor")).toMatch(
    /^dt-codec-.*\ndt-fiber-(?!0\.0).*\ndt-mine-.*\n$/u,
  );
});
