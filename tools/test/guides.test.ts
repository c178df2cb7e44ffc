import { needsPrograms } from "@dt/test-kit";
import { describe, expect, test } from "vitest";
import { follow } from "./guides/project.ts";
import { CURRENT } from "./guides/sources.ts";
import { missingLine, stepsOf } from "./guides/steps.ts";
import { pagesOf } from "./guides/walkthroughs.ts";

for (const { page, steps, programs } of pagesOf(CURRENT)) {
  test(
    `${page} works from top to bottom`,
    { ...needsPrograms(...programs), timeout: 300_000 },
    async () => {
      expect(steps.map(({ kind }) => kind)).toContain("run");
      await follow(steps);
    },
  );
}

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
