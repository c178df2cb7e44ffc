import { serverNodeFlags } from "@dt/server/prepare";
import type { Command } from "commander";
import {
  common,
  fail,
  flags,
  positive,
  print,
  printObject,
  valueBytes,
  type Common,
} from "../harness/command-options.ts";
import { runGroupsBench } from "./groups-bench.ts";
import { runGroupsFailover } from "./groups-failover.ts";

interface GroupsFlags extends Common {
  readonly nodes: number;
  readonly groups: number;
  readonly rounds: number;
  readonly valueSize: number;
  readonly killNode: boolean;
}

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
    .action(async (options: GroupsFlags) => {
      const nodeFlags = [...serverNodeFlags(), ...flags(options)];
      if (options.killNode) {
        const report = await runGroupsFailover({ ...options, directory: options.dir, nodeFlags });
        printObject({ ...report }, options.output);
        fail(report.problems);
        return;
      }
      print(
        await runGroupsBench({ ...options, directory: options.dir, nodeFlags }),
        options.output,
      );
    });
}
