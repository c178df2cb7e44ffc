import assert from "node:assert/strict";
import { basename, dirname, join } from "node:path";
import type { Source } from "./sources.ts";
import { type Step, stepsOf } from "./steps.ts";

const PROGRAMS = ["kcat", "etcdctl", "openssl", "curl", "python3", "kube-apiserver"];

/** What a reader of one page or example does. */
export interface Walkthrough {
  readonly page: string;
  readonly steps: readonly Step[];
  /** The external programs that it runs. */
  readonly programs: readonly string[];
}

/** Reads a page. `<!-- follow page.md#heading -->` stands for a section that the page sends its reader to, and is replaced by it. */
export function readGuide(source: Source, page: string): string {
  return source
    .read(page)
    .replaceAll(/<!-- follow (\S+)#(\S+) -->/gu, (comment, path: string, heading: string) => {
      const section = readGuide(source, join(dirname(page), path))
        .split(/^## /mu)
        .find((text) => text.toLowerCase().replaceAll(" ", "-").startsWith(`${heading}\n`));
      assert.ok(section !== undefined, `${page}: ${comment} names no section`);
      return section;
    });
}

/** The guides, the README, and the first program of each package's README. */
export function pagesOf(source: Source): Walkthrough[] {
  const guides = source.list("docs/guides/*.md").map((page) => {
    const text = readGuide(source, page);
    const programs = PROGRAMS.filter((name) => new RegExp(`^ *${name} `, "mu").test(text));
    return { page, steps: stepsOf(text), programs };
  });
  const [clone, ...steps] = stepsOf(readGuide(source, "README.md"));
  assert.match(JSON.stringify(clone), /npm start /u, "the README starts with a clone's commands");
  const packages = source
    .list("packages/*/README.md", "apps/server/README.md")
    .map((page) => ({ page, steps: firstProgram(readGuide(source, page)), programs: [] }));
  return [
    ...guides,
    { page: "README.md", steps: [server("dt dev --nodes 3"), ...steps], programs: [] },
    ...packages,
  ];
}

function server(command: string): Step {
  return { line: 0, kind: "background", text: command, expected: ["The cluster serves"] };
}

function firstProgram(page: string): Step[] {
  const text = /^```ts\n([^]*?)^```/mu.exec(page)?.[1] ?? "";
  assert.match(text, /import /u);
  const servers = (page.match(/(?<=start `)dt dev --\w+/gu) ?? []).map((command) =>
    server(command),
  );
  const expected = page.match(/(?<=(?:It|program|run) prints (?:`[^`]+` and )?`)[^`]+/gu) ?? [];
  return [
    ...servers,
    { line: 0, kind: "save", file: "example.mts", text },
    { line: 0, kind: "run", text: "node example.mts", expected },
  ];
}

/** The projects in `examples`. Each is type-checked, and runs to its end or until it serves its page. */
export function examplesOf(source: Source): Walkthrough[] {
  return source.list("examples/*/main.ts").map((page) => {
    const files = source.list(`${dirname(page)}/*.{ts,html}`);
    const kind = files.some((file) => file.endsWith(".html")) ? "background" : "run";
    const steps: Step[] = [
      ...files.map((file): Step => ({
        line: 0,
        kind: "save",
        file: basename(file),
        text: source.read(file),
      })),
      { line: 0, kind, text: "node main.ts", expected: kind === "run" ? [] : ["http://"] },
    ];
    return { page, steps, programs: [] };
  });
}

/** The programs in the packages' `examples` folders that import no file of the repository. Each is type-checked. */
export function packageExamplesOf(source: Source): Walkthrough {
  const steps = source
    .list("packages/*/examples/*.ts")
    .map((file) => ({ line: 0, kind: "save" as const, file, text: source.read(file) }))
    .filter(({ text }) => !text.includes('from ".'));
  return { page: "packages/*/examples", steps, programs: [] };
}
