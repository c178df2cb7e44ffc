// The process behind a `Simulator`. The product must load after `simulateNode`.
import process from "node:process";
import { discardDatabases } from "../node/sqlite.ts";
import { simulateNode } from "../runtime/loader.ts";
import type { Scenarios } from "../scenario.ts";
import { startCoverage } from "./coverage.ts";
import type { RunRequest, RunResult, SimulatorOptions } from "./simulator.ts";

const { patches = [], coverage } = JSON.parse(process.argv[2] ?? "{}") as SimulatorOptions;
const takeCoverage = coverage === undefined ? null : await startCoverage(coverage);
simulateNode(patches);
const { World, Violation } = await import("../runtime/world.ts");
const { randomRun } = await import("../random-run.ts");
const { exposeServers } = await import("../cluster/machine.ts");
const { observeReplicas } = await import("../invariants/observe.ts");
exposeServers();
observeReplicas();

async function findScenario(url: string, title: string): Promise<Scenarios[string]> {
  const { SCENARIOS = {} } = (await import(url)) as { SCENARIOS?: Scenarios };
  const usage = ["--title takes one of:", ...Object.keys(SCENARIOS)].join("\n  ");
  return SCENARIOS[title] ?? (() => Promise.reject(new Violation("usage", usage)));
}

async function run({
  seed,
  focus = [],
  isVerbose = false,
  scenario,
}: RunRequest): Promise<RunResult> {
  const script = scenario === undefined ? randomRun : await findScenario(...scenario);
  const world = new World(seed, isVerbose);
  const abort = (error: unknown): void => world.abort(error);
  process.on("uncaughtException", abort);
  await world.play(() => script(world, focus));
  process.off("uncaughtException", abort);
  discardDatabases();
  const { failures, story, digest, reached, nowMs } = world;
  return { failures, story, digest, reached, virtualMs: nowMs, lines: await takeCoverage?.() };
}

process.on(
  "message",
  (request: RunRequest) => void run(request).then((result) => process.send?.(result)),
);
process.on("disconnect", () => process.kill(process.pid, "SIGKILL"));
