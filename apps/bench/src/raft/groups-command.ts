import { serverNodeFlags } from "@dt/server/prepare";
import { common, type Workload } from "../harness/workload.ts";
import { runGroupsBench, type GroupsBenchOptions } from "./groups-bench.ts";
import { runGroupsFailover } from "./groups-failover.ts";

export function groupsCommand(): Workload {
  return common("groups", "benchmark many groups on the same servers, idle and under load", 1000)
    .count("--nodes <n>", "number of server processes to start", 3)
    .count("--groups <n>", "number of groups, each replicated on all servers", 1000)
    .valueSize()
    .count("--rounds <n>", "number of rounds of load on many and on few groups", 3)
    .option("--kill-node", "kill the node that leads the most groups and time the failover", false)
    .runs<object>((flags: GroupsBenchOptions & { readonly killNode: boolean }) => {
      const options = { ...flags, nodeFlags: [...serverNodeFlags(), ...flags.nodeFlags] };
      return flags.killNode ? runGroupsFailover(options) : runGroupsBench(options);
    });
}
