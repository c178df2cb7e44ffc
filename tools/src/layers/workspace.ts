import { existsSync, readFileSync, globSync } from "node:fs";
import { join, posix } from "node:path";

export const SCOPE = "@dt/";

/** A manifest value with its line number, for messages. */
interface Located {
  readonly value: string;
  /** 1-based. */
  readonly line: number;
}

export interface Workspace {
  /** Path from the root, with forward slashes: `packages/raft`, `apps/cli`, `tools`. */
  readonly dir: string;
  /** Last part of `dir`; the package is called `@dt/<name>`. */
  readonly name: string;
  /** Packages are layered; apps and tools may import anything. */
  readonly kind: "package" | "program";
  /** Packages of this repository in dependencies, peerDependencies and optionalDependencies, by name. */
  readonly dependencies: readonly Located[];
  readonly devDependencies: readonly Located[];
  /** Folders that tsconfig.json refers to, as paths from the root. */
  readonly references: readonly Located[];
  /** TypeScript sources relative to `dir`, including generated sources and excluding build output. */
  readonly sources: readonly string[];
}

/** Reads every workspace under `root`: packages first, then apps, the test kit and tools. */
export function readWorkspaces(root: string): Workspace[] {
  return ["packages/*", "apps/*", "test-kit", "tools"].flatMap((pattern) => {
    const kind = pattern === "apps/*" || pattern === "tools" ? "program" : "package";
    return find(root, `${pattern}/package.json`).map((file) =>
      readWorkspace(root, posix.dirname(file), kind),
    );
  });
}

function readWorkspace(root: string, dir: string, kind: Workspace["kind"]): Workspace {
  const manifest = readFileSync(join(root, dir, "package.json"), "utf8");
  return {
    dir,
    name: posix.basename(dir),
    kind,
    dependencies: ["dependencies", "peerDependencies", "optionalDependencies"].flatMap((field) =>
      ownDependencies(manifest, field),
    ),
    devDependencies: ownDependencies(manifest, "devDependencies"),
    references: readReferences(root, dir),
    sources: find(join(root, dir), "{src,test,testing,bench,examples}/**/*.{ts,tsx}"),
  };
}

function ownDependencies(manifest: string, field: string): Located[] {
  const dependencies = asRecord(asRecord(JSON.parse(manifest))[field]);
  return Object.keys(dependencies)
    .filter((name) => name.startsWith(SCOPE))
    .map((name) => ({
      value: name.slice(SCOPE.length),
      line: lineOf(manifest, `"${name}"`, `"${field}"`),
    }));
}

function readReferences(root: string, dir: string): Located[] {
  const file = join(root, dir, "tsconfig.json");
  if (!existsSync(file)) {
    return [];
  }
  const text = readFileSync(file, "utf8");
  const references = asRecord(JSON.parse(text))["references"];
  return (Array.isArray(references) ? references : []).flatMap((reference: unknown) => {
    const path = asRecord(reference)["path"];
    return typeof path === "string"
      ? [{ value: posix.join(dir, path), line: lineOf(text, `"${path}"`, '"references"') }]
      : [];
  });
}

function find(cwd: string, pattern: string): string[] {
  return globSync(pattern, { cwd })
    .filter((path) => !path.endsWith(".d.ts"))
    .map((path) => path.replaceAll("\\", "/"))
    .toSorted();
}

/** The line of the first `needle` after `anchor`. */
function lineOf(text: string, needle: string, anchor: string): number {
  const from = Math.max(0, text.indexOf(anchor));
  const at = text.indexOf(needle, from);
  return at === -1 ? 1 : text.slice(0, at).split("\n").length;
}

function asRecord(value: unknown): Record<string, unknown> {
  return typeof value === "object" && value !== null ? { ...value } : {};
}
