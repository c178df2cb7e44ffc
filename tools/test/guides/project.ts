import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import * as fs from "node:fs";
import { tmpdir } from "node:os";
import { delimiter, dirname, join } from "node:path";
import { until } from "@dt/test-kit";
import { onTestFinished } from "vitest";
import { root } from "./sources.ts";
import { missingLine, type Step } from "./steps.ts";
import { Terminal } from "./terminal.ts";

/** What the pages install, and where the checkout has it. installed-from-git.test.ts covers the real install. */
const INSTALLED = new Map([
  ["dt", "."],
  ["@dt", "packages"],
  [".bin/dt", "apps/cli/bin/dt.mjs"],
  ...["@types", "@bufbuild", "typescript", "ts-proto", "zod", "pino", "protobufjs"].map(
    (name) => [name, `node_modules/${name}`] as const,
  ),
  ...["hono", "@hono", "drizzle-orm", "kysely"].map(
    (name) => [name, `tools/node_modules/${name}`] as const,
  ),
  ...["kafkajs", "etcd3"].map((name) => [name, `apps/server/node_modules/${name}`] as const),
]);
const SHIMS = {
  npx: 'exec "$@"',
  npm: 'case "$1" in install | add | i) ;; *) PATH="${PATH#*:}" exec npm "$@" ;; esac',
};
const TYPE_CHECK =
  "--ignoreConfig --noEmit --strict --skipLibCheck --module nodenext --target esnext --types node " +
  "--allowImportingTsExtensions --erasableSyntaxOnly --verbatimModuleSyntax";

/** Takes the steps in an empty project that has dt installed. */
export async function follow(steps: readonly Step[]): Promise<void> {
  const scratch = fs.mkdtempSync(join(tmpdir(), "dt-guide-"));
  const project = join(scratch, "project");
  const terminal = new Terminal(project, scratch, createProject(project, scratch));
  onTestFinished(() => {
    terminal.kill();
    fs.rmSync(scratch, { recursive: true, force: true, maxRetries: 10 });
  });
  const unchecked = new Set<string>();
  for (const step of steps) {
    if (step.kind === "stop") {
      await terminal.stop(step.isLastOnly);
    } else if (step.kind === "save" || step.kind === "snippet") {
      const file = join(project, step.kind === "save" ? step.file : `line-${step.line}.ts`);
      if (fs.existsSync(file) && isTypeScript(file)) {
        typeCheck(project, unchecked);
      }
      write(file, step.text);
      unchecked.add(file);
    } else {
      await run(terminal, step);
    }
  }
  await terminal.stop(false);
  typeCheck(project, unchecked);
}

async function run(terminal: Terminal, step: Extract<Step, { expected: string[] }>): Promise<void> {
  const { result, output } = await terminal.run(step.kind, step.text);
  const context = (): string => `line ${step.line}:\n${step.text}\nprinted:\n${output()}`;
  const missing = (): string | undefined => missingLine(output(), step.expected);
  const problem = (): string => `${context()}\nand not: ${missing()}`;
  if (step.kind === "background") {
    assert.ok(step.expected.length > 0, `line ${step.line} has no output to wait for`);
    await until(problem, () => missing() === undefined);
  } else {
    assert.ok((result === 0) === (step.kind === "run"), `${context()}\nexit status: ${result}`);
    assert.ok(missing() === undefined, problem());
  }
}

/** Returns the environment of a shell in the project. */
export function createProject(project: string, scratch: string): NodeJS.ProcessEnv {
  write(join(project, "package.json"), '{ "type": "module" }');
  for (const [name, source] of INSTALLED) {
    const link = join(project, "node_modules", name);
    fs.mkdirSync(dirname(link), { recursive: true });
    fs.symlinkSync(join(root, source), link);
  }
  for (const [name, script] of Object.entries(SHIMS)) {
    write(join(scratch, "bin", name), `#!/bin/sh\n${script}\n`, 0o755);
  }
  const path = [
    join(scratch, "bin"),
    dirname(process.execPath),
    join(project, "node_modules/.bin"),
    join(root, "node_modules/.bin"),
    process.env["PATH"],
  ];
  const inherited = Object.entries(process.env).filter(
    ([name]) => !/^DT_|^FORCE_COLOR$|_proxy$/iu.test(name),
  );
  return { ...Object.fromEntries(inherited), HOME: scratch, PATH: path.join(delimiter) };
}

function typeCheck(cwd: string, unchecked: Set<string>): void {
  const files = [...unchecked].filter((file) => isTypeScript(file));
  unchecked.clear();
  if (files.length > 0) {
    const tsc = join(root, "node_modules/.bin/tsc");
    const { status, stdout } = spawnSync(tsc, [...TYPE_CHECK.split(" "), ...files], { cwd });
    assert.ok(status === 0, String(stdout));
  }
}

function isTypeScript(file: string): boolean {
  return /\.m?ts$/u.test(file);
}

function write(file: string, text: string, mode = 0o644): void {
  fs.mkdirSync(dirname(file), { recursive: true });
  fs.writeFileSync(file, text, { mode });
}
