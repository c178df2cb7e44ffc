import { globSync } from "node:fs";
import { needsPrograms } from "@dt/test-kit";
import { describe, expect, test } from "vitest";
import { follow, readGuide, root } from "./guides/project.ts";
import { missingLine, type Step, stepsOf } from "./guides/steps.ts";

const PROGRAMS = ["kcat", "etcdctl", "openssl", "curl", "python3", "kube-apiserver"];

for (const page of globSync("docs/guides/*.md", { cwd: root })) {
  const text = readGuide(page);
  const programs = PROGRAMS.filter((name) => new RegExp(`^ *${name} `, "mu").test(text));
  test(
    `${page} works from top to bottom`,
    { ...needsPrograms(...programs), timeout: 300_000 },
    async () => {
      const steps = stepsOf(text);
      expect(steps.map(({ kind }) => kind)).toContain("run");
      await follow(steps);
    },
  );
}

test("the README's examples work", async () => {
  const [first, ...examples] = stepsOf(readGuide("README.md"));
  // The first block has the commands of a clone.
  expect(first).toMatchObject({ text: expect.stringMatching(/^npm start /u) as unknown });
  await follow(examples);
});

const READMES = globSync(["packages/*/README.md", "apps/server/README.md"], { cwd: root });

test.each(READMES)("the example of %s runs as printed", async (page) => {
  const text = /^```ts\n([^]*?)^```/mu.exec(readGuide(page))?.[1] ?? "";
  expect(text).toContain("import ");
  const servers = (readGuide(page).match(/(?<=start `)dt dev --\w+/gu) ?? []).map(
    (command): Step => ({
      line: 0,
      kind: "background",
      text: command,
      expected: ["The cluster serves"],
    }),
  );
  const printed = /(?<=(?:It|program|run) prints (?:`[^`]+` and )?`)[^`]+/gu;
  const expected = readGuide(page).match(printed) ?? [];
  await follow([
    ...servers,
    { line: 0, kind: "save", file: "example.mts", text },
    { line: 0, kind: "run", text: "node example.mts", expected },
  ]);
});

describe("the check of a page", () => {
  const block = (info: string, text: string): string => `\`\`\`${info}\n${text}\n\`\`\`\n`;

  test.each([
    ["a failing command", block("sh", "false\necho done"), "line 1"],
    ["a command that should fail", block("sh fails", "true"), "line 1"],
    ["other output", block("sh", "echo one") + block("text", "two"), "printed:\none"],
    ["other output than its comment", block("sh", "echo one # prints: one, two"), "and not: two"],
    ["a type error", block("ts", 'export const a: number = "1";'), "TS2322"],
  ])("fails for %s", async (_name, page, message) => {
    await expect(follow(stepsOf(page))).rejects.toThrow(message);
  });

  test("stops a background command and keeps variables", async () => {
    const program = 'console.log("ready"); setInterval(() => {}, 1000);';
    const page = [
      block('js title="wait.js"', program),
      block("sh", "name=wait.js"),
      block("sh background", "node $name") + block("text", "ready"),
      "<!-- stop -->\n",
      block("sh", 'test -z "$(jobs -r)"'),
    ];
    await expect(follow(stepsOf(page.join("")))).resolves.toBeUndefined();
  });

  test("rejects a block that nothing checks", () => {
    expect(() => stepsOf(block("yaml", "a: 1"))).toThrow("neither run nor type-checked");
  });

  test("matches output in order", () => {
    expect(missingLine("a   1 ms\nb", ["a ... ms", "b"])).toBeUndefined();
    expect(missingLine("a\nb", ["b", "a"])).toBe("a");
  });
});
