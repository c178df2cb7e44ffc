// The Dockerfile runs `npm run release` in a copy of the sources. All tests here use that one release.
import { execFileSync, spawnSync } from "node:child_process";
import * as fs from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { freePorts } from "@dt/raft/testing/internal";
import { needs, needsPrograms, TIMEOUT_MS } from "@dt/test-kit";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { Terminal } from "../guides/terminal.ts";
import { brokenLinks, pagesOf } from "../links.kit.ts";
import { root, userEnv } from "../user-machine.kit.ts";
import { buildImage, rooted, type Stage } from "./image.ts";

const read = (...path: string[]): string => fs.readFileSync(join(...path), "utf8");
const { version, exports } = JSON.parse(read(root, "package.json")) as {
  version: string;
  exports: object;
};
const SERVER = `dt-${version}-${process.platform}-${process.arch}`;
const NEEDS_NAMESPACES = needs(
  "curl, unshare, ip and permission to create namespaces",
  spawnSync("unshare", ["-rmn", "sh", "-c", "ip link set lo up && curl --version"]).status === 0,
);

let scratch: string;
let clone: string;
let release: string;
let image: Stage;

beforeAll(() => {
  scratch = fs.mkdtempSync(join(tmpdir(), "dt-artifacts-"));
  const stages = buildImage(scratch);
  image = stages.get("image")!;
  clone = stages.get("build")!.workdir;
  release = join(clone, "release");
  // No artifact may depend on the build that it came from.
  for (const name of ["node_modules", "packages", "apps"]) {
    fs.rmSync(join(clone, name), { recursive: true });
  }
}, 15 * TIMEOUT_MS);

afterAll(() => fs.rmSync(scratch, { recursive: true, force: true, maxRetries: 10 }));

const emptyDirectory = (): string => fs.mkdtempSync(join(scratch, "user-"));

function sh(cwd: string, script: string): string {
  const env = { ...userEnv, RELEASE: release, ROOT: root };
  return execFileSync("sh", ["-ec", script], {
    cwd,
    env,
    encoding: "utf8",
    stdio: "pipe",
    timeout: 4 * TIMEOUT_MS,
  });
}

/** A shell with its own network. `start` waits until a background command has printed `ready`. */
function openShell(cwd: string) {
  const terminal = new Terminal(cwd, emptyDirectory(), { PATH: userEnv["PATH"] });
  onTestFinished(() => terminal.kill());
  return {
    stopLast: () => terminal.stop(true),
    async run(script: string, kind: "run" | "fails" = "run"): Promise<string> {
      const { result, output } = await terminal.run(kind, script);
      expect(result === 0, `${script} printed: ${output()}`).toBe(kind === "run");
      return output();
    },
    async start(script: string, ready: string): Promise<void> {
      const { output } = await terminal.run("background", script);
      await expect.poll(output).toContain(ready);
    },
  };
}

test("every artifact has a correct checksum", needsPrograms("sha256sum"), () => {
  const files = fs.readdirSync(release).filter((name) => name !== "SHA256SUMS");
  expect(files).toHaveLength(fs.readdirSync(join(root, "packages")).length + 3);
  const results = sh(release, "sha256sum --check SHA256SUMS").trim().split("\n");
  expect(results).toEqual(files.toSorted().map((name) => `${name}: OK`));
});

test(
  "helm accepts the packaged chart, which has the release's version",
  needsPrograms("helm"),
  () => {
    sh(release, `helm lint --strict --set image=dt dt-chart-${version}.tgz`);
    expect(sh(release, `helm show chart dt-chart-${version}.tgz`)).toContain(
      `\nversion: ${version}`,
    );
  },
);

describe("the server archive", () => {
  test(
    "works without Node, through a symlink and from a read-only directory",
    NEEDS_NAMESPACES,
    async () => {
      const home = emptyDirectory();
      sh(
        home,
        `mkdir bin "read only"
      tar -xzf "$RELEASE"/${SERVER}.tar.gz -C "read only"
      ln -s "../read only/${SERVER}/bin/dt" bin/dt
      for program in curl mount sh unshare; do ln -s "$(command -v $program)" bin; done
      echo 'properties: { pool: { type: integer, minimum: 1 } }' > schema.yaml`,
      );
      const shell = openShell(home);
      // File modes would not stop root from writing.
      await shell.run(`PATH=$PWD/bin
      dt() { unshare -m sh -c 'mount --bind -o ro "read only" "read only" && exec dt "$@"' - "$@"; }`);
      await shell.run("command -v node", "fails");

      await shell.start("dt dev", "\n  dt kv put app/db/host");
      expect(await shell.run("dt kv put color blue; dt kv get color")).toContain("blue");
      await shell.run("dt config schema web schema.yaml; dt config draft web pool=0");
      expect(await shell.run("dt config publish web", "fails")).toContain("pool: must be >= 1");
      expect(await shell.run("dt config draft web pool=5; dt config publish web")).toContain(
        "release 1",
      );
      expect(await shell.run("curl -fsSL 127.0.0.1:7101")).toContain("console.js");
      expect(await shell.run("curl -fsS 127.0.0.1:7101/console/console.js")).toContain("fetch(");
      await shell.stopLast();
      // This command reads the .proto files of the package.
      await shell.run("dt log dump .dt-data/node-1");
    },
  );

  test("has the README and the manual in its top directory", () => {
    const home = emptyDirectory();
    sh(home, `tar -xzf "$RELEASE"/${SERVER}.tar.gz --strip-components=1`);
    expect(sh(home, "cat README.md")).toContain("(docs/install.md)");
    expect(sh(home, "cat docs/install.md")).toContain("# Install");
    expect(sh(home, "head -qn 1 ARCHITECTURE.md examples/README.md")).toMatch(/^# .+\n# /u);
  });

  test("has the licenses of Node, of installed packages and of bundled ones", () => {
    const notices = sh(release, `tar -xzOf ${SERVER}.tar.gz ${SERVER}/THIRD-PARTY-LICENSES.txt`);
    expect(notices).toContain("Copyright Node.js contributors");
    for (const name of ["pino", "sonic-boom", "@grpc/grpc-js", "selfsigned", "preact", "uplot"]) {
      expect(notices).toContain(`## ${name} - `);
    }
  });
});

describe("the prebuilt package", () => {
  const install = `npm install --engine-strict "$RELEASE"/dt-${version}.tgz`;
  const onNode = (node: string, script: string): string =>
    `npx -y -p node@${node} -- sh -c '${script}'`;
  let project: string;

  beforeAll(() => {
    project = emptyDirectory();
    sh(project, `npm init -y; ${onNode("26.0.0", install)}`);
  }, 5 * TIMEOUT_MS);

  test("has libraries that load on Node 26.0, and a command that names the version that it needs", () => {
    const libraries = Object.keys(exports).filter((entry) => entry !== "./server");
    const imports = libraries.map((entry) => `import "${join("dt", entry)}";`);
    fs.writeFileSync(
      join(project, "all.mjs"),
      `${imports.join("\n")} console.log(process.version);`,
    );
    expect(sh(project, onNode("26.0.0", "node all.mjs"))).toBe("v26.0.0\n");
    expect(() => sh(project, onNode("22.12.0", "node_modules/.bin/dt --version"))).toThrow(
      "dt needs Node 26 or later, but this is Node 22.12.0",
    );
  });

  test("has a manual that lists the options, and whose links all resolve", () => {
    const installed = join(project, "node_modules/dt");
    expect(pagesOf(installed)).toContain("docs/reference/options/mq.md");
    expect(brokenLinks(installed)).toEqual([]);
    expect(read(installed, "docs/reference/mq.md")).toContain("/dist/src/client/connect.d.ts)");
    expect(read(installed, "docs/reference/options/mq.md")).toContain("| `maxTries` | `number` |");
  });

  test("installs no build script, no test and no dependency of the benchmarks", () => {
    expect(JSON.parse(read(project, "node_modules/dt/package.json"))).not.toHaveProperty("scripts");
    const unwanted = ["@grpc", "selfsigned", "cli-progress", "dt/**/*.{test,kit}.*"];
    expect(fs.globSync(unwanted, { cwd: join(project, "node_modules") })).toEqual([]);
  });

  test.each([
    ["compare grpc", /grpc-js/u],
    ["rpc --tls", /tls/iu],
  ])("runs dt bench %s", (workload, result) => {
    const flags = "--seconds 0.2 --rounds 1 --in-flight 10";
    expect(sh(project, `node_modules/.bin/dt bench ${workload} ${flags}`)).toMatch(result);
  });

  test.each([
    ["rpc", /apple costs 0.40\npear costs 0.55\n.*no price for plum/u],
    ["replicated-service", /node 3 is process \d+\nopen http:/u],
    ["config-center", /pool 10\npool 10 -> 20\npool 20 -> 10/u],
    ["queue", /the courier is busy[^]*shipped one pear on attempt 2/u],
  ])("type-checks and runs the example %s", async (name, output) => {
    const example = join(clone, "examples", name);
    const members = (await freePorts(3)).map((port) => `127.0.0.1:${port}`).join();
    sh(
      example,
      `npm install --prefer-offline
      "$ROOT"/node_modules/.bin/tsc --ignoreConfig --noEmit --strict --module nodenext --target esnext \
        --allowImportingTsExtensions --typeRoots "$ROOT"/node_modules/@types --types node *.ts >&2`,
    );
    // This example runs until it is stopped.
    const untilServing = `: > output; PORT=0 node main.ts >> output 2>&1 &
      until grep -q http: output; do kill -0 $! || break; sleep 0.2; done; kill $!; cat output`;
    const start = name === "replicated-service" ? untilServing : "npm start";
    expect(sh(example, `export MEMBERS=${members}; ${start}`)).toMatch(output);
  });
});

test("@dt/rpc installs from the release", () => {
  const project = emptyDirectory();
  const install = "npm install ./dt-rpc-*.tgz ./dt-codec-*.tgz";
  sh(
    project,
    `cp "$RELEASE"/*.tgz "$ROOT"/packages/rpc/examples/echo.ts .; echo '{ "type": "module" }' > package.json; ${install}`,
  );
  expect(sh(project, "node echo.ts")).toContain("one two three");
});

interface Compose {
  readonly configs: Record<string, { content: string }>;
  readonly services: Record<
    string,
    {
      environment: Record<string, string>;
      configs: [{ source: string; target: string }];
      healthcheck: { test: string[] };
    }
  >;
}

describe("the image", NEEDS_NAMESPACES, () => {
  /** Returns the image's command for a new container with this configuration file. */
  function container(file: string, config: string): string {
    const directory = emptyDirectory();
    fs.mkdirSync(join(directory, file, ".."), { recursive: true });
    fs.writeFileSync(join(directory, file), rooted(directory, config));
    return rooted(`'${directory}'`, image.command.join(" "));
  }

  test("serves clients and the console with its default configuration, but only with DT_INSECURE", async () => {
    const shell = openShell(image.directory);
    await shell.run("PATH=$PWD/usr/local/bin:$PATH");
    const file = "/etc/dt/server.yaml";
    const command = container(file, read(image.directory, file));
    expect(await shell.run(`${command} 2>&1`, "fails")).toContain("DT_INSECURE=1");
    await shell.start(`DT_INSECURE=1 ${command}`, '"serving"');
    await shell.run("dt kv put color blue --endpoints 127.0.0.2:7001");
    expect(await shell.run("curl -fsS '127.0.0.2:9101/v1/kv/color?raw'")).toBe("blue");
    expect(await shell.run("curl -fsSL 127.0.0.2:9101")).toContain("console.js");
  });

  test(
    "forms the compose file's cluster, which survives the loss of a node",
    NEEDS_NAMESPACES.skip ? NEEDS_NAMESPACES : needsPrograms("docker-compose"),
    async () => {
      const { services, configs } = JSON.parse(
        // Parsing needs no engine, so the command gets a socket that does not exist.
        sh(
          root,
          `DOCKER_HOST="unix://$RELEASE/none" docker-compose --file deploy/compose.yaml config --format json`,
        ),
      ) as Compose;
      const home = emptyDirectory();
      const hosts = Object.keys(services).map((name, at) => `127.0.0.${at + 1} ${name}\n`);
      fs.writeFileSync(join(home, "hosts"), hosts.join(""));
      const shell = openShell(home);
      await shell.run(`PATH='${image.directory}'/usr/local/bin:$PATH`);
      const withNames = `unshare -m sh -c 'mount --bind hosts /etc/hosts && exec env "$@"' -`;
      const healthcheck = `'${services["dt-1"]!.healthcheck.test.slice(1).join("' '")}'`;
      await shell.run(healthcheck, "fails");
      for (const [name, service] of Object.entries(services)) {
        const [{ source, target }] = service.configs;
        // The containers share one network here, so each binds its own address.
        const command = container(target, configs[source]!.content.replaceAll("0.0.0.0", name));
        const variables = Object.entries(service.environment).map((pair) => pair.join("="));
        await shell.start(`${withNames} ${variables.join(" ")} ${command}`, '"msg"');
      }
      // Like a client on the host, this one cannot resolve the containers' names.
      const put = `dt kv put color blue --endpoints 127.0.0.1:7001 --timeout ${TIMEOUT_MS}`;
      expect(await shell.run(put)).toContain("revision 1");
      await shell.run(`until ${healthcheck}; do :; done`);
      await shell.stopLast();
      expect(await shell.run(put)).toContain("revision 2");
    },
  );
});
