import { relative } from "node:path";
import { fileURLToPath } from "node:url";
import { newFailures } from "./known-failures.ts";
import type { RunRequest, RunResult } from "./simulator.ts";

const STORY_LINES = 25;

function shorten(story: readonly string[]): readonly string[] {
  const omitted = story.length - STORY_LINES;
  return omitted > 1 ? story.toSpliced(1, omitted, `         (${omitted} more lines)`) : story;
}

/** The new failures of a run, the story before the first, and the command that repeats it. Empty if there are none. */
export function describeFailures(
  { seed, focus = [], scenario }: RunRequest,
  result: RunResult,
  hasStory: boolean = true,
): string {
  const failures = newFailures(result).map(({ check, detail }) => `${check}: ${detail}`);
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
          `'${scenario[1].replaceAll("'", String.raw`'\''`)}'`,
        ]
      : []),
  ];
  return [
    ...failures.map((text) => `seed ${seed} failed: ${text}`),
    ...(hasStory ? shorten(result.story.slice(0, end)) : []),
    `repeat it with: npm run simulate -- ${[seed, ...flags].join(" ")}\n`,
  ].join("\n");
}
