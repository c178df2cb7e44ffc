import { existsSync } from "node:fs";
import { availableParallelism } from "node:os";
import { pathToFileURL } from "node:url";
import { Command, InvalidArgumentError } from "commander";
import { explains, KNOWN_FAILURES } from "./search/known-failures.ts";
import { describeFailures } from "./search/report.ts";
import { Simulator, type RunRequest } from "./search/simulator.ts";

interface Options {
  readonly minutes?: number;
  readonly workers: number;
  readonly focus?: string;
  readonly log?: true;
  readonly paths?: true;
  readonly coverage?: string;
  readonly file?: string;
  readonly title?: string;
}

function positive(text: string): number {
  if (!(Number(text) > 0)) {
    throw new InvalidArgumentError("Expected a positive number.");
  }
  return Number(text);
}

function range(text: string): number[] {
  const seeds = text.split("-").map(Number);
  if (!/^\d{1,15}(-\d{1,15})?$/u.test(text) || seeds[0] !== Math.min(...seeds)) {
    throw new InvalidArgumentError("Expected a seed such as 7, or a rising range such as 1-100.");
  }
  return seeds;
}

async function search(seeds: number[] | undefined, options: Options): Promise<void> {
  const { minutes = Infinity, file, title = "", coverage } = options;
  const [first = Date.now(), last = minutes === Infinity ? first : Infinity] = seeds ?? [];
  for (const path of [file, coverage && `${coverage}/dist/src`]) {
    if (path !== undefined && !existsSync(path)) {
      program.error(`error: ${path} does not exist`, { exitCode: 2 });
    }
  }
  const known = new Map(KNOWN_FAILURES.map((finding) => [finding, [] as number[]]));
  /** By path, the number of seeds that have reached it. */
  const reached = new Map<string, number>();
  const lines = new Map<string, number[]>();
  let [next, failed, virtualMs] = [first, 0, 0];
  const work = async (): Promise<void> => {
    await using simulator = new Simulator({ coverage });
    while (next <= last && performance.now() < minutes * 60_000) {
      const request: RunRequest = {
        seed: next++,
        focus: options.focus?.split(/,\s*/u) ?? [],
        isVerbose: options.log === true,
        ...(file !== undefined && { scenario: [pathToFileURL(file).href, title] }),
      };
      const result = await simulator.run(request);
      const [failure] = result.failures;
      if (failure?.check === "usage") {
        program.error(failure.detail, { exitCode: 2 });
      }
      const report = describeFailures(request, result, first !== last);
      if (first === last) {
        console.log([...result.story, `digest ${result.digest}`].join("\n"));
      }
      if (report !== "") {
        console.log(report);
      }
      failed += Number(report !== "");
      virtualMs += result.virtualMs;
      for (const [path, count] of Object.entries(result.reached)) {
        reached.set(path, (reached.get(path) ?? 0) + Math.sign(count));
      }
      known.forEach(
        (found, finding) =>
          result.failures.some((each) => explains(finding, each, result)) &&
          found.push(request.seed),
      );
      for (const [name, counts] of Object.entries(result.lines ?? {})) {
        lines.set(
          name,
          counts.map((count, at) => count | (lines.get(name)?.[at] ?? 0)),
        );
      }
    }
  };
  await Promise.all(Array.from({ length: Math.ceil(options.workers) }, work));
  for (const [name, counts] of coverage === undefined
    ? []
    : lines.set(coverage, [...lines.values()].flat())) {
    console.log(`${name}: ${counts.filter(Boolean).length} of ${counts.length} lines`);
  }
  if (options.paths === true) {
    [...reached]
      .toSorted(([, a], [, b]) => b - a)
      .forEach(([path, count]) => console.log(`${path}: ${count} seeds`));
  }
  known.forEach(
    (found, { id }) =>
      found.length > 0 &&
      console.log(
        `known failure ${id}: ${found.length} seeds, such as ${found.slice(0, 5).join(", ")}`,
      ),
  );
  console.log(
    `seeds ${first}-${next - 1}: ${Math.round(virtualMs / 1000)} virtual seconds in ${Math.round(performance.now() / 1000)} s`,
  );
  console.log(`${next - first - failed} passed, ${failed} failed`);
  process.exitCode = Number(failed > 0);
}

const program: Command = new Command("npm run simulate --")
  .description("run whole clusters on virtual time; a single seed prints its story")
  .argument("[seeds]", "a seed, or a range such as 1-100; default: new seeds", range)
  .option("--minutes <n>", "run seeds for this long", positive)
  .option("--workers <n>", "number of processes", positive, availableParallelism())
  .option(
    "--focus <names>",
    "names of layouts, workloads, faults or procedures, separated by commas; they replace the seed's choice of their kind",
  )
  .option("--log", "add the output of all processes to the story")
  .option("--paths", "count the seeds that reach each workload, fault, procedure and listed path")
  .option("--coverage <folder>", "count the executed lines of a package, such as packages/cluster")
  .option("--file <path>", "run a scenario of this built module instead of a random story")
  .option("--title <title>", "the title of that scenario")
  .action(search);
await program.parseAsync();
