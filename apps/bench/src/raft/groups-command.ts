import { serverNodeFlags } from "@dt/server/prepare";
import type { Command } from "commander";
import {
  common,
  fail,
  positive,
  print,
  printObject,
  valueBytes,
  optionsOf,
  type Flags,
} from "../harness/command-options.ts";
import { runGroupsBench, type GroupsBenchOptions } from "./groups-bench.ts";
import { runGroupsFailover } from "./groups-failover.ts";

export function groupsCommand(): Command {
  return common("groups", "many groups on the same servers: what they cost idle and busy", 1000)
    .option("--nodes <n>", "server processes to start", positive, 3)
    .option("--groups <n>", "groups that all of them have", positive, 1000)
    .option("--value-size <bytes>", "bytes of a value", valueBytes, 256)
    .option("--rounds <n>", "rounds of load on many and on few groups", positive, 3)
    .option(
      "--kill-node",
      "kill the one that leads most of them instead, and time the others",
      false,
    )
    .action(async (flags: Flags<GroupsBenchOptions> & { readonly killNode: boolean }) => {
      const options = optionsOf(flags);
      options.nodeFlags.unshift(...serverNodeFlags());
      if (flags.killNode) {
        const report = await runGroupsFailover(options);
        printObject(report, flags.output);
        fail(report.problems);
      } else {
        print(await runGroupsBench(options), flags.output);
      }
    });
}
