import { relative } from "node:path";
import { fileURLToPath } from "node:url";
import { newFailures } from "./known-failures.ts";
import type { RunRequest, RunResult } from "./simulator.ts";

const STORY_LINES = 25;

/** The new failures of a run, the story before the first, and the command that repeats it. Empty if there are none. */
export function describeFailures(
  { seed, focus = [], scenario }: RunRequest,
  result: RunResult,
): string {
  // A known failure could end a scenario before its assertions.
  const failures = (scenario ? result.failures : newFailures(result)).map(
    ({ check, detail }) => `${check}: ${detail}`,
  );
  if (failures.length === 0) {
    return "";
  }
  const end = result.story.findIndex((line) => line.endsWith(`FAILED ${failures[0]}`));
  const flags = [
    ...(focus.length > 0 ? ["--focus", focus.join()] : []),
    ...(scenario
      ? [
          "--file",
          relative(".", fileURLToPath(scenario[0])),
          "--title",
          JSON.stringify(scenario[1]),
        ]
      : []),
  ];
  return [
    ...failures.map((text) => `seed ${seed} failed: ${text}`),
    ...result.story.slice(0, end).slice(-STORY_LINES),
    `repeat it with: npm run simulate -- ${[seed, ...flags].join(" ")}\n`,
  ].join("\n");
}
