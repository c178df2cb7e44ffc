import type { Command } from "commander";
import type { CliContext } from "../cli-context.ts";
import { registerTopCommand } from "../top/top-command.ts";
import { registerGroupCommands } from "./groups-command.ts";
import { registerLeaderZonesCommand } from "./leader-zones-command.ts";
import { registerMemberCommands } from "./members-command.ts";
import { registerNodeCommands } from "./nodes-command.ts";
import { registerWitnessCommands } from "./witness-commands.ts";
import { registerReplicasCommand } from "./replicas-command.ts";
import { registerSnapshotCommand } from "./snapshot-command.ts";
import { registerStatusCommand } from "./status-command.ts";

export function registerClusterCommands(program: Command, context: CliContext): void {
  const cluster = program
    .command("cluster")
    .description("inspect and change the nodes and groups of a cluster");
  registerStatusCommand(cluster, context);
  registerSnapshotCommand(cluster, context);
  registerNodeCommands(cluster, context);
  registerMemberCommands(cluster, context);
  registerGroupCommands(cluster, context);
  registerReplicasCommand(cluster, context);
  registerLeaderZonesCommand(cluster, context);
  registerWitnessCommands(cluster, context);
  registerTopCommand(program, context);
}
