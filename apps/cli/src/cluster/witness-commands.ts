import { ServerError, type TakeOverPlan } from "@dt/cluster";
import type { Command } from "commander";
import type { CliContext } from "../cli-context.ts";
import { adminCommand, withAdmin, type AdminCommandOptions, type ConfirmOptions } from "./admin.ts";
import { confirm, printRows } from "./groups-command.ts";
import { positiveInteger } from "../arguments.ts";

/** Registers the commands for groups with two replicas and a witness. */
export function registerWitnessCommands(cluster: Command, context: CliContext): void {
  adminCommand(cluster, "take-over")
    .argument("<id>", "id of the unavailable two-replica group", positiveInteger)
    .option("--yes", "skip the confirmation", false)
    .description(
      "abandon a lost replica that had the newest entries and make the survivor the leader; shows what is lost first",
    )
    .action((groupId: number, options: ConfirmOptions) => takeOver(context, groupId, options));
  adminCommand(cluster, "renew-witnesses")
    .description(
      "create new witnesses for two-replica groups, after dt log recover of the config group",
    )
    .action((options: AdminCommandOptions) => renewWitnesses(context, options));
}

async function takeOver(
  context: CliContext,
  groupId: number,
  options: ConfirmOptions,
): Promise<void> {
  const plan = await withAdmin(context, options, true, (admin) => admin.planTakeOver(groupId));
  context.terminal.stderr.write(describePlan(plan));
  if (!options.yes) {
    const lost = plan.givenUp.map((id) => `node ${id}`).join(", ");
    const warning = `make sure that ${lost} is stopped and never restarts with its old data`;
    await confirm(context, groupId, warning);
  }
  const clusterStatus = await withAdmin(context, options, false, (admin) =>
    admin.takeOver(plan).catch((error: unknown) => {
      if (pendingOf(error).length > 0) {
        context.advice = "the change continues in the background: follow it with dt cluster groups";
      }
      throw error;
    }),
  );
  await printRows(
    context,
    options,
    clusterStatus.groups.filter((each) => each.groupId === groupId),
  );
}

async function renewWitnesses(context: CliContext, options: AdminCommandOptions): Promise<void> {
  const rows = await withAdmin(context, options, false, async (admin) => {
    const { groups } = await admin.status();
    const pairs = groups.filter(({ hasWitness, state }) => hasWitness && state === "wanted");
    // A group that has to wait does not delay the others.
    const ends = await Promise.allSettled(
      pairs.map(({ groupId }) => admin.groups.renewWitness(groupId)),
    );
    const waiting = ends.flatMap((end) => (end.status === "rejected" ? pendingOf(end.reason) : []));
    if (waiting.length > 0) {
      throw new ServerError({ code: "DT_SERVER_GROUP_PENDING", groups: waiting });
    }
    return pairs;
  });
  await printRows(context, options, rows);
}

/** Rethrows any other error. */
function pendingOf(error: unknown): readonly { groupId: number; reason: string }[] {
  if (error instanceof ServerError && error.fault.code === "DT_SERVER_GROUP_PENDING") {
    return error.fault.groups;
  }
  throw error;
}

function describePlan({ groupId, survivor, givenUp, last, missing }: TakeOverPlan): string {
  const written = last.stampMs === 0 ? "" : `, written ${new Date(last.stampMs).toISOString()}`;
  const least = missing > 0 ? `, at least ${missing}` : "";
  return [
    `group ${groupId}: node ${survivor.nodeId} has every entry up to ${last.index}${written}`,
    `permanently abandoned: node ${givenUp.join(", ")}; the entries that it acknowledged after that index are LOST${least}`,
    "",
  ].join("\n");
}
