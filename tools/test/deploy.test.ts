import { spawnSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { needsPrograms } from "@dt/test-kit";
import { scratchDirectory } from "@dt/test-kit/scratch";
import { expect, test } from "vitest";
import { parseAllDocuments } from "yaml";

const ROOT = fileURLToPath(new URL("../../../", import.meta.url));
const UNIT = readFileSync(join(ROOT, "deploy/dt.service"), "utf8");
const MANIFESTS = readFileSync(join(ROOT, "deploy/kubernetes.yaml"), "utf8");
/** The executable path in the unit file. */
const PROGRAM = "/usr/local/bin/dt";

/** Returns the output of `systemd-analyze verify`, which only warns about unknown names and values. */
function complaintsAbout(unit: string, name = "dt.service"): string {
  const file = join(scratchDirectory(), name);
  writeFileSync(file, unit.replaceAll(PROGRAM, process.execPath));
  const argv = ["verify", "--recursive-errors=no", "--man=no", file];
  const { status, stderr } = spawnSync("systemd-analyze", argv, { encoding: "utf8" });
  return status === 0 ? stderr : `${status}: ${stderr}`;
}

test("systemd accepts the unit without warnings", needsPrograms("systemd-analyze"), () => {
  expect(UNIT).toContain(`ExecStart=${PROGRAM} server `);
  expect(complaintsAbout(UNIT)).toBe("");
  const template = readFileSync(join(ROOT, "deploy/dt@.service"), "utf8");
  expect(complaintsAbout(template, "dt@.service")).toBe("");
  expect(complaintsAbout(UNIT.replace("ProtectClock", "ProtectClok"))).toContain("ProtectClok");
});

interface Manifest {
  readonly apiVersion: string;
  readonly kind: string;
}

/** Type-checks the manifests against the Kubernetes types, which detects unknown and missing fields. */
function mistakesIn(manifests: string): string {
  const directory = scratchDirectory();
  const lines = parseAllDocuments(manifests).map((document, at) => {
    const manifest = document.toJS() as Manifest;
    const { apiVersion, kind } = manifest;
    const group = apiVersion.includes("/") ? apiVersion : `core/${apiVersion}`;
    const type = `import("kubernetes-types/${group}").${kind}`;
    return `export const manifest${at}: ${type} = ${JSON.stringify(manifest, null, 2)};\n`;
  });
  writeFileSync(join(directory, "manifests.ts"), lines.join(""));
  const types = join(ROOT, "tools/node_modules/kubernetes-types/*");
  const compilerOptions = {
    strict: true,
    noEmit: true,
    module: "esnext",
    moduleResolution: "bundler",
    types: [],
    paths: { "kubernetes-types/*": [types] },
  };
  const project = join(directory, "tsconfig.json");
  writeFileSync(project, JSON.stringify({ compilerOptions, files: ["manifests.ts"] }));
  const compiler = join(ROOT, "node_modules/.bin/tsc");
  return spawnSync(compiler, ["--project", project], { encoding: "utf8" }).stdout;
}

test("the manifests match the Kubernetes schema", () => {
  expect(mistakesIn(MANIFESTS)).toBe("");
  const wrong = MANIFESTS.replace("type: RuntimeDefault", "typ: RuntimeDefault");
  const mistakes = mistakesIn(wrong.replace("replicas: 3", 'replicas: "3"'));
  expect(mistakes).toMatch(/typ\W+does not exist in type 'SeccompProfile'/u);
  expect(mistakes).toContain("Type 'string' is not assignable to type 'number'");
});

test("actionlint accepts the hosted workflows", needsPrograms("actionlint"), () => {
  const result = spawnSync(
    "actionlint",
    ["ci", "simulation", "release"].map((name) => `.github/workflows/${name}.yaml`),
    {
      cwd: ROOT,
      encoding: "utf8",
    },
  );
  expect(result).toMatchObject({ status: 0, stdout: "" });
});
