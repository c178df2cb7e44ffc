// Publishes to a Verdaccio on loopback that has no uplink. DT_RELEASE_DIR selects the tarballs; by default, the test packs its own.
import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import * as fs from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { join, resolve } from "node:path";
import { text } from "node:stream/consumers";
import { promisify } from "node:util";
import { freePorts } from "@dt/raft/testing/internal";
import { NEEDS_FULL, TIMEOUT_MS, until } from "@dt/test-kit";
import { scratchDirectory } from "@dt/test-kit/scratch";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { Terminal } from "../guides/terminal.ts";
import { root, userEnv } from "../user-machine.kit.ts";

const VERDACCIO = "verdaccio@6.10.4";
const NAME = "@loopback/engine";
const REPOSITORY = "git+https://example.invalid/engine.git";
const PUBLISH = 'node "$ROOT"/scripts/release/publish.mjs';
const PACKAGES = fs.readdirSync(join(root, "packages")).length + 1;
const FULL = { ...NEEDS_FULL, timeout: 10 * TIMEOUT_MS };
const read = (...path: string[]): string => fs.readFileSync(join(...path), "utf8");

async function sh(cwd: string, script: string, base = userEnv): Promise<string> {
  const env = { ...base, ROOT: root, BIN: join(root, "node_modules/.bin") };
  const options = { cwd, env, timeout: FULL.timeout };
  return (await promisify(execFile)("sh", ["-ec", script], options)).stdout;
}

test.each([
  ["", /--name must.*\n--repository must.*\n--registry must/u],
  ["--name dt --registry localhost:1", /--name cannot be dt[^]*--registry must/u],
  ["--name @a/rpc --scope @a", /--name is the name of a library/u],
  ["--scope a", /--scope must/u],
])("publishing rejects the arguments '%s'", async (flags, problem) => {
  await expect(sh(scratchDirectory(), `${PUBLISH} --from . ${flags}`)).rejects.toThrow(problem);
});

describe("a registry that lists no version yet", () => {
  /** Publishes packages without code. The registry responds to each upload with `status`. */
  async function publish(version: string, status: number) {
    const tags: string[] = [];
    await using server = createServer((request, response) => {
      void text(request).then((body) => {
        const isUpload = request.method === "PUT";
        tags.push(...(isUpload ? Object.keys(JSON.parse(body)["dist-tags"] as object) : []));
        response.writeHead(isUpload ? status : 404).end("{}");
      });
    });
    await once(server.listen(0, "127.0.0.1"), "listening");
    const registry = `//127.0.0.1:${(server.address() as AddressInfo).port}/`;
    const home = scratchDirectory();
    fs.writeFileSync(join(home, ".npmrc"), `${registry}:_authToken=a\nupdate-notifier=false`);
    fs.mkdirSync(join(home, "package"));
    for (const file of fs.globSync("{.,packages/*}/package.json", { cwd: root })) {
      const own = JSON.parse(read(root, file)) as { name: string; version: string };
      fs.writeFileSync(
        join(home, "package/package.json"),
        JSON.stringify({ name: own.name, version }),
      );
      await sh(home, `tar -czf ${own.name.replace("@dt/", "dt-")}-${own.version}.tgz package`);
    }
    const flags = `--name ${NAME} --repository ${REPOSITORY} --registry http:${registry} --from .`;
    const env = { PATH: userEnv["PATH"], HOME: home };
    const output = await sh(home, `sha256sum *.tgz > SHA256SUMS; ${PUBLISH} ${flags}`, env);
    return { output, tags: new Set(tags) };
  }

  test(
    "counts a conflict as published, and tags a prerelease as next",
    { timeout: FULL.timeout },
    async () => {
      const { output, tags } = await publish("1.1.0-rc.1", 409);
      expect(output.match(/is already published/gu)).toHaveLength(PACKAGES);
      expect(tags).toEqual(new Set(["next"]));
    },
  );

  test("fails on another rejection", { timeout: FULL.timeout }, async () => {
    await expect(publish("1.1.0", 403)).rejects.toThrow(/cannot publish .*E403/su);
  });
});

describe("a registry", FULL, () => {
  const cleanups: (() => unknown)[] = [];
  let home: string;
  let release: string;
  let registry: string;
  let interrupted: unknown;
  let resumed: string;

  /** Runs without the machine's npm settings and logins. */
  const publish = (user: string, flags = ""): Promise<string> =>
    sh(
      home,
      `${PUBLISH} --name ${NAME} --repository ${REPOSITORY} --registry ${registry} --from '${release}' ${flags}`,
      { PATH: userEnv["PATH"], HOME: join(home, user) },
    );

  async function startRegistry(): Promise<void> {
    const [port] = await freePorts(1);
    registry = `http://127.0.0.1:${port}/`;
    const config = {
      storage: "storage",
      auth: { htpasswd: { file: "users" } },
      packages: {
        [`${NAME}-raft`]: { access: "$all", publish: "owner" },
        "**": { access: "$all", publish: "$authenticated" },
      },
    };
    fs.writeFileSync(join(home, "registry.yaml"), JSON.stringify(config));
    await sh(
      home,
      `npm install --prefix . --prefer-offline --ignore-scripts --no-audit ${VERDACCIO}`,
    );
    const args = ["node_modules/.bin/verdaccio", "--config", "registry.yaml", "--listen", registry];
    const server = spawn(process.execPath, args, { cwd: home, env: {} });
    cleanups.unshift(() => server.kill("SIGKILL"));
    let log = "";
    server.stdout.on("data", (chunk) => (log += chunk));
    server.stderr.on("data", (chunk) => (log += chunk));
    await until(
      () => `the registry\n${log}`,
      () => log.includes(registry),
    );
  }

  async function addUser(name: string): Promise<void> {
    const response = await fetch(`${registry}-/user/org.couchdb.user:${name}`, {
      method: "PUT",
      headers: { "content-type": "application/json" },
      body: JSON.stringify({ name, password: "loopback" }),
    });
    const { token } = (await response.json()) as { token: string };
    const settings = [
      `${registry.replace("http:", "")}:_authToken=${token}`,
      "update-notifier=false",
      // The argument must override both.
      `registry=${registry}wrong/path/`,
      `@loopback:registry=${registry}wrong/path/`,
    ];
    fs.mkdirSync(join(home, name));
    fs.writeFileSync(join(home, name, ".npmrc"), settings.join("\n"));
  }

  beforeAll(async () => {
    home = scratchDirectory((cleanup) => void cleanups.push(cleanup));
    const given = process.env["DT_RELEASE_DIR"];
    release = resolve(root, given ?? join(home, "release"));
    if (given === undefined) {
      await sh(home, 'PATH=$BIN:$PATH node "$ROOT"/scripts/release/main.mjs release');
    }
    await startRegistry();
    await addUser("guest");
    await addUser("owner");
    interrupted = await publish("guest").catch((error: unknown) => error);
    resumed = await publish("owner");
  }, 2 * FULL.timeout);

  afterAll(() => cleanups.forEach((cleanup) => cleanup()));

  test("gets dependencies first, and the remaining packages when a failed run is repeated", () => {
    expect(interrupted).toMatchObject({ code: 1, stderr: expect.stringContaining("E403") });
    expect(resumed.match(/\w+(?=@\S+ is already)/gu)).toEqual(["codec", "fiber", "rpc"]);
    expect(resumed.match(/^publishing /gmu)).toHaveLength(PACKAGES - 3);
  });

  test("tags a release as latest", async () => {
    const response = await fetch(`${registry}${NAME}`);
    const { version } = JSON.parse(read(root, "package.json")) as { version: string };
    expect(await response.json()).toMatchObject({ "dist-tags": { latest: version } });
  });

  test("gets nothing from a dry run, and libraries can have a scope", async () => {
    const output = await publish("owner", "--scope @loopback --name @loopback/all --dry-run");
    expect(output).toContain("would publish @loopback/rpc@");
    expect((await fetch(`${registry}@loopback/rpc`)).status).toBe(404);
  });

  test("gets no tarball that has changed since the release, or since its version was published", async () => {
    const copy = scratchDirectory();
    const change = (file: string): Promise<string> =>
      sh(copy, `tar -xzf dt-codec-*; echo >> package/${file}; tar -czf dt-codec-* package`);
    await sh(copy, `cp '${release}'/*.tgz '${release}'/SHA256SUMS .`);
    await change("README.md");
    await expect(publish("owner", `--from '${copy}'`)).rejects.toThrow("does not match SHA256SUMS");
    await sh(copy, "sha256sum *.tgz > SHA256SUMS");
    expect((await publish("owner", `--from '${copy}'`)).match(/already/gu)).toHaveLength(PACKAGES);
    await change("dist/src/index.js");
    await sh(copy, "sha256sum *.tgz > SHA256SUMS");
    await expect(publish("owner", `--from '${copy}'`)).rejects.toThrow("raise its version");
  });

  test.each(["npm install --no-audit", '"$BIN"/pnpm add'])(
    "serves the README's four uses to %s",
    async (install) => {
      const project = scratchDirectory();
      fs.writeFileSync(join(project, "package.json"), "{}");
      fs.writeFileSync(
        join(project, ".npmrc"),
        `@loopback:registry=${registry}\n@dt:registry=${registry}\n`,
      );
      const libraries = ["rpc", "raft", "raft-log-file", "mq"].map((name) => `${NAME}-${name}`);
      await sh(
        project,
        `${install} --ignore-scripts ${libraries.join(" ")} dt@npm:${NAME} zod >&2`,
      );
      const { version } = JSON.parse(read(root, "packages/codec/package.json")) as {
        version: string;
      };
      expect(JSON.parse(read(project, `node_modules/${NAME}-rpc/package.json`))).toMatchObject({
        repository: { url: REPOSITORY },
        dependencies: { [`${NAME}-codec`]: version },
      });
      expect(read(project, "node_modules/dt/examples/rpc/package.json")).toContain(`"npm:${NAME}@`);
      const readme = read(project, "node_modules/dt/README.md");
      expect(readme).toContain(`npm install dt@npm:${NAME}@`);
      for (const [, file, code] of readme.matchAll(/```ts title="(.*)"\n([^]*?)```/gu)) {
        fs.writeFileSync(join(project, file!), code!);
      }
      for (const name of ["rpc", "raft-log-file"]) {
        const page = read(project, `node_modules/${NAME}-${name}/README.md`);
        fs.writeFileSync(join(project, `${name}.mts`), /```ts\n([^]*?)```/u.exec(page)![1]!);
      }
      await sh(
        project,
        `"$BIN"/tsc --noEmit --strict --module nodenext --target esnext \
          --typeRoots "$ROOT"/node_modules/@types --types node *.mts >&2`,
      );

      const PATH = `${project}/node_modules/.bin:${userEnv["PATH"]}`;
      const terminal = new Terminal(project, scratchDirectory(), { PATH });
      onTestFinished(() => terminal.kill());
      for (const [kind, script, expected] of [
        ["run", "node rpc.mts", "hello world"],
        ["run", "node raft-log-file.mts; node raft-log-file.mts", "7\n14"],
        ["background", "dt dev --nodes 1", "node_modules/.bin/dt kv put"],
        ["run", "node job.mts", "shipped one pear"],
        ["run", "dt config draft web pool=20; dt config publish web", "release 1"],
        ["run", "node web.mts", "pool 20"],
      ] as const) {
        const { output } = await terminal.run(kind, script);
        await expect.poll(output).toContain(expected);
      }
      await terminal.stop(false);
    },
  );
});
