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
  return common("groups", "benchmark many groups on the same servers, idle and under load", 1000)
    .option("--nodes <n>", "number of server processes to start", positive, 3)
    .option("--groups <n>", "number of groups, each replicated on all servers", positive, 1000)
    .option("--value-size <bytes>", "value size in bytes", valueBytes, 256)
    .option("--rounds <n>", "number of rounds of load on many and on few groups", positive, 3)
    .option("--kill-node", "kill the node that leads the most groups and time the failover", false)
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
