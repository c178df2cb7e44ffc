// Turns the code blocks of a page into the steps that a reader takes. CONTRIBUTING.md describes the notation.

export type Step = { readonly line: number } & (
  | { readonly kind: "save"; readonly file: string; readonly text: string }
  | { readonly kind: "snippet"; readonly text: string }
  | { readonly kind: "run" | "fails" | "background"; readonly text: string; expected: string[] }
  | { readonly kind: "stop"; readonly isLastOnly: boolean }
);

const BLOCK_OR_STOP =
  /^(?<indent> *)```(?<info>.*)\n(?<body>[^]*?)^ *```$|<!-- stop(?<last> last)? -->/gmu;
const SHELL_KINDS = new Map<string, "run" | "fails" | "background">([
  ["sh", "run"],
  ["sh fails", "fails"],
  ["sh background", "background"],
]);

/** Throws for a block that would be neither run nor type-checked. */
export function stepsOf(page: string): Step[] {
  const steps: Step[] = [];
  for (const match of page.matchAll(BLOCK_OR_STOP)) {
    const line = page.slice(0, match.index).split("\n").length;
    const { indent = "", info, body = "", last } = match.groups ?? {};
    const text = body.replaceAll(new RegExp(`^${indent}`, "gmu"), "");
    const file = /title="([^"]+)"/u.exec(info ?? "")?.[1];
    const shellKind = SHELL_KINDS.get(info ?? "");
    const previous = steps.at(-1);
    if (info === undefined) {
      steps.push({ line, kind: "stop", isLastOnly: last !== undefined });
    } else if (file !== undefined) {
      steps.push({ line, kind: "save", file, text });
    } else if (info === "ts") {
      steps.push({ line, kind: "snippet", text });
    } else if (shellKind !== undefined) {
      const expected = text.match(/(?<=# prints: ).+/gu)?.flatMap((each) => each.split(", ")) ?? [];
      steps.push({ line, kind: shellKind, text, expected });
    } else if (info === "text" && previous !== undefined && "expected" in previous) {
      previous.expected.push(...text.split("\n").filter((each) => each.trim() !== ""));
    } else if (info !== "mermaid") {
      throw new Error(`line ${line}: the block "${info}" is neither run nor type-checked`);
    }
  }
  return steps;
}

/** Returns the first expected line that the output lacks. Lines match in order, and `...` matches anything. */
export function missingLine(output: string, expected: readonly string[]): string | undefined {
  const text = output.replaceAll(/[ \t]+/gu, " ");
  let position = 0;
  return expected.find((line) =>
    line.split("...").some((part) => {
      const wanted = part.trim().replaceAll(/[ \t]+/gu, " ");
      const found = text.indexOf(wanted, position);
      position = found + wanted.length;
      return found < 0;
    }),
  );
}
