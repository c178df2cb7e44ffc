import { CONFIG_GROUP_ID } from "@dt/cluster";
import { addAbandoned, GroupRecords, putGroupEntry, forgetWitnesses } from "@dt/cluster/internal";
import { forceMembers } from "@dt/raft";
import { type DataDirectory, nodeFileSystem, repairLogs } from "@dt/raft-log-file";
import { restoreStatus } from "@dt/raft-log-file/internal";
import type { CliContext } from "../cli-context.ts";
import { CliExit } from "../exit-code.ts";
import { print } from "../terminal.ts";
import { findDataDirectory, openDataDirectory } from "./data-directory.ts";
import { DroppedFiles } from "./dropped-files.ts";
import {
  forcedPlan,
  planRecovery,
  type RecoveryPlan,
  type RecoveryRequest,
} from "./recovery-plan.ts";
import { describeNextSteps, describePlan, emptiedGroups, sentenceOf } from "./recovery-text.ts";
import type { GroupPlan } from "./group-plan.ts";
import { OfflineReplica } from "./offline-replica.ts";

export interface RecoverOptions extends RecoveryRequest {
  /** The exact sentence that the plan prints. */
  readonly confirm?: string;
}

/**
 * Continues the groups of a node on the survivors after the permanent loss of a majority. Without the right `--confirm` it
 * writes nothing, prints the plan, and exits with 1.
 */
export async function recoverNode(
  context: CliContext,
  name: string,
  options: RecoverOptions,
): Promise<void> {
  const { cwd, stdout } = context.terminal;
  const path = findDataDirectory(cwd, name);
  const [nodesPart = "", groupsPart = ""] = options.confirm?.split("; ") ?? [];
  let plan = await planRecovery(path, options);
  const isConfirmed =
    confirmsNodes(plan, nodesPart) &&
    options.confirm === sentenceOf(numbersIn(nodesPart), numbersIn(groupsPart));
  // A group starts empty only if the sentence names it.
  const unconfirmed = emptiedGroups(plan).filter((id) => !numbersIn(groupsPart).includes(id));
  if (isConfirmed && unconfirmed.length > 0) {
    const except = [...(options.except ?? []), ...unconfirmed];
    plan = await planRecovery(path, { ...options, except });
  }
  await print(stdout, describePlan(plan));
  if (!isConfirmed) {
    const sentence = sentenceOf(plan.gone, emptiedGroups(plan));
    await print(stdout, `nothing was changed; to apply the plan, pass --confirm "${sentence}"\n`);
    context.exitCode = CliExit.failed;
    return;
  }
  if (plan.groups.some(({ action }) => action.kind === "force" && action.foundIndex !== null)) {
    // It removes the index hints that would hide the damage from the next open.
    await repairLogs(path);
  }
  const dropped = new DroppedFiles(path);
  const data = await openDataDirectory(path);
  try {
    await addAbandoned(path, plan.gone);
    // Rewinds are first: after an interruption, a recovered partition no longer shows that it may have lost messages.
    // The config group is last: the node cannot serve before every other group is recovered.
    const rank = ({ groupId }: GroupPlan): number => (plan.offsets.commands.has(groupId) ? 0 : 1);
    for (const group of plan.groups.toReversed().toSorted((a, b) => rank(a) - rank(b))) {
      await recoverGroup(data, plan, group, dropped);
    }
  } finally {
    await data.close();
  }
  await print(stdout, dropped.describe() + describeNextSteps(plan, options.group !== undefined));
  if (unconfirmed.length > 0) {
    const sentence = sentenceOf(numbersIn(nodesPart), unconfirmed);
    await print(
      stdout,
      `no survivor has a usable replica of group ${unconfirmed.join(", ")}, which stays unavailable. To start it empty, rerun the command with --confirm "${sentence}"\n`,
    );
  }
  const failed = plan.groups.filter(({ action }) => action.kind === "fail");
  if (failed.length === 0) {
    await print(stdout, "done: start this node first, then the other survivors\n");
  } else {
    const ids = failed.map(({ groupId }) => groupId).join(", ");
    await print(stdout, `incomplete: every group except ${ids} was recovered\n`);
    context.exitCode = CliExit.failed;
  }
}

/** The sentence may also name nodes that an earlier run removed, so that the same command can be rerun. */
function confirmsNodes({ gone, removed }: RecoveryPlan, text: string): boolean {
  const named = numbersIn(text);
  return (
    gone.every((id) => named.includes(id)) &&
    named.every((id) => gone.includes(id) || removed.includes(id))
  );
}

function numbersIn(text: string): number[] {
  return text.match(/\d+/gu)?.map(Number) ?? [];
}

async function recoverGroup(
  data: DataDirectory,
  plan: RecoveryPlan,
  { groupId, action, entry, nextEntry, began, problem }: GroupPlan,
  dropped: DroppedFiles,
): Promise<void> {
  const isReplaced = action.kind === "restart" || action.kind === "elsewhere";
  if (isReplaced && problem !== null && (nextEntry ?? entry)?.members.includes(plan.nodeId)) {
    await dropped.move(groupId);
  }
  const commands =
    groupId === CONFIG_GROUP_ID ? metadataCommands(plan) : plan.offsets.commands.get(groupId);
  const appendsAsOnlyVoter = action.kind === "leave" && commands !== undefined;
  const members =
    action.kind === "force" ? action.members : appendsAsOnlyVoter ? action.asOnlyVoter : undefined;
  if (members !== undefined) {
    await restoreStatus({ data, fileSystem: nodeFileSystem }, groupId, entry?.incarnation);
    await OfflineReplica.use(data, groupId, entry, async (replica) => {
      const state = await replica.dropDamage(dropped);
      await forceMembers(replica.log, forcedPlan(state, members, commands));
    });
  }
  if (!isReplaced && began !== null && nextEntry !== null && plan.metadata !== null) {
    // A starting node replays old metadata. With a later revision in its record, it does not follow the old members.
    const revision = plan.metadata.revision + 1;
    const record = { entry: nextEntry, revision, phase: "here", began } as const;
    await new GroupRecords(data, nodeFileSystem).write(groupId, record);
  }
}

function metadataCommands({ metadata, groups }: RecoveryPlan): ReturnType<typeof putGroupEntry>[] {
  const puts = groups.flatMap(({ groupId, nextEntry }) =>
    nextEntry === null ? [] : [putGroupEntry(groupId, nextEntry)],
  );
  return metadata === null ? [] : [forgetWitnesses(), ...puts];
}
