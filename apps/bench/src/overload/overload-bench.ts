import { Option } from "commander";
import { CONFIG_GROUP_ID } from "@dt/cluster";
import { BenchChild } from "../harness/bench-child.ts";
import { Workload } from "../harness/workload.ts";
import { describeEnvironment } from "../harness/environment.ts";
import type { CheckedReport } from "../harness/report.ts";
import { createScratch } from "../harness/scratch.ts";
import { CappedCluster, type CappedClusterOptions } from "./capped-cluster.ts";
import { GOOD_TOPIC, runGoodClient } from "./good-client.ts";
import type { HeavyClientOptions } from "./heavy-client.ts";
import { createTopic, HEAVY_KINDS } from "./heavy-kinds.ts";
import { formatOutcomes, type Outcomes } from "./outcomes.ts";
import { warmUpWith, type WarmUp } from "../harness/rounds.ts";

export interface OverloadOptions extends WarmUp, CappedClusterOptions {
  readonly seconds: number;
  /** Sends only this kind. Default: all kinds. */
  readonly only?: string;
  /** A factor for the sizes, counts and durations of the heavy requests. Default 1. */
  readonly scale?: number;
}

export function overloadCommand(): Workload {
  const only = new Option("--only <kind>", "send only one kind of heavy request");
  return new Workload(
    "overload",
    "check that heavy requests cause no election, exit or error for another client",
  )
    .duration("--seconds <s>", "duration of the load", 300)
    .count("--memory-mib <n>", "memory cap of each server in MiB", 1024)
    .addOption(only.choices(Object.keys(HEAVY_KINDS)))
    .dir()
    .nodeFlags()
    .warmUp()
    .output()
    .runs(runOverloadBench);
}

/** Sends heavy requests to three nodes from another process. The report's figures are those of the good client. */
export async function runOverloadBench(options: OverloadOptions): Promise<CheckedReport> {
  const { seconds, memoryMib, only, scale = 1 } = options;
  using scratch = createScratch(options.directory);
  await using cluster = await CappedCluster.prepare({ ...options, directory: scratch.path });
  await cluster.start();
  const goodGroups = [CONFIG_GROUP_ID, ...(await createTopic(cluster.raft, GOOD_TOPIC)).groups];
  await warmUpWith(options, 0, () => runGoodClient(cluster.raft, options.warmUp ?? 0));
  const initialTerms = await cluster.terms();

  const kinds = only === undefined ? Object.keys(HEAVY_KINDS) : [only];
  const heavyOptions: HeavyClientOptions = { nodes: cluster.ports, kinds, seconds, scale };
  await using heavy = new BenchChild("overload/heavy-client", heavyOptions, []);
  await Promise.race([heavy.next(), cluster.untilExit()]);
  // The groups that the heavy client has created count from here.
  const before = new Map([...(await cluster.terms()), ...initialTerms]);
  const [good, outcomes] = await Promise.all([
    runGoodClient(cluster.raft, seconds),
    heavy.ask<Record<string, Outcomes>>("start"),
  ]);

  const problems: string[] = [];
  const elections = { elections: 0, otherElections: 0 };
  for (const [groupId, term] of await cluster.terms()) {
    // The first election of a group is expected.
    const termBefore = Math.max(1, before.get(groupId) ?? 0);
    if (term > termBefore) {
      elections[goodGroups.includes(groupId) ? "elections" : "otherElections"] += term - termBefore;
      problems.push(`the term of group ${groupId} rose from ${termBefore} to ${term}`);
    }
  }
  problems.push(...cluster.exits, ...cluster.unresponsive);
  if (good.figures.errors > 0) {
    problems.push(`the good client had errors: ${formatOutcomes(good.errors)}`);
  }
  const report = {
    workload: "overload",
    config: { seconds, memoryMib, kinds: only ?? "all" },
    ...good.figures,
    environment: describeEnvironment("fsync"),
    extra: {
      ...elections,
      exits: cluster.exits.length,
      serverMiB: cluster.peakMiB,
      longestStallMs: cluster.longestStallMs(),
      ...Object.fromEntries(kinds.map((kind) => [kind, formatOutcomes(outcomes[kind] ?? {})])),
    },
  };
  return { report, problems };
}
