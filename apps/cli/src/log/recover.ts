import { applyRecovery, planRecovery, type RecoveryOptions, type RecoveryPlan } from "@dt/cluster";
import { offlineQueue } from "@dt/mq/broker";
import { offlineStore } from "@dt/service/internal";
import { RECOVERY_RULES } from "@dt/cluster/internal";
import { pickKnown } from "@dt/codec/internal";
import type { CliContext } from "../cli-context.ts";
import { CliExit } from "../exit-code.ts";
import { print } from "../terminal.ts";
import { findDataDirectory } from "./data-directory.ts";
import {
  describeDropped,
  describeNextSteps,
  describePlan,
  describeUnconfirmed,
  emptiedGroups,
  sentenceOf,
} from "./recovery-text.ts";

export interface RecoverOptions extends RecoveryOptions {
  readonly group?: readonly number[];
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
  const request = {
    ...pickKnown(options, RECOVERY_RULES),
    groups: options.group,
    queue: offlineQueue,
    offlineStore,
  };
  let plan = await planRecovery(path, request);
  const isConfirmed =
    confirmsNodes(plan, nodesPart) &&
    options.confirm === sentenceOf(numbersIn(nodesPart), numbersIn(groupsPart));
  // A group starts empty only if the sentence names it.
  const unconfirmed = emptiedGroups(plan).filter((id) => !numbersIn(groupsPart).includes(id));
  if (isConfirmed && unconfirmed.length > 0) {
    const except = [...(options.except ?? []), ...unconfirmed];
    plan = await planRecovery(path, { ...request, except });
  }
  await print(stdout, describePlan(plan));
  if (!isConfirmed) {
    const sentence = sentenceOf(plan.gone, emptiedGroups(plan));
    await print(stdout, `${describeUnconfirmed(options.confirm, sentence)}\n`);
    context.exitCode = CliExit.failed;
    return;
  }
  const { droppedDir } = await applyRecovery(plan);
  await print(
    stdout,
    describeDropped(droppedDir) + describeNextSteps(plan, options.group !== undefined),
  );
  if (unconfirmed.length > 0) {
    const sentence = sentenceOf(numbersIn(nodesPart), unconfirmed);
    await print(
      stdout,
      `no survivor has a usable replica of group ${unconfirmed.join(", ")}, which stays unavailable. To start it empty, rerun the command with --confirm "${sentence}"\n`,
    );
  }
  const failed = plan.groups.filter(({ action }) => action.kind === "fail");
  if (failed.length === 0) {
    const order =
      plan.contested?.length === 0 ? "the survivors" : "this node first, then the other survivors";
    const hasSteps = plan.groups.some(({ action }) => action.kind === "elsewhere");
    await print(stdout, `done: start ${order}${hasSteps ? ", after the steps above" : ""}\n`);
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
