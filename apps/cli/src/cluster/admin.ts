import {
  ClusterAdmin,
  type AdminStep,
  type ClusterAdminOptions,
  type ClusterStatus,
} from "@dt/cluster";
import { Option, type Command } from "commander";
import { riskOfDeparture, type Risk } from "@dt/cluster/internal";
import { positiveInteger } from "../arguments.ts";
import type { CliContext } from "../cli-context.ts";
import { CliError, usageError } from "../cli-error.ts";
import { CliExit } from "../exit-code.ts";
import { ask, canAsk } from "../prompt.ts";
import { withConnectOptions, type ConnectOptions, withCluster } from "../client/connect.ts";
import { outputOption } from "../output.ts";

export interface AdminCommandOptions extends ConnectOptions {
  readonly output: "table" | "json";
}

export interface ConfirmOptions extends AdminCommandOptions {
  readonly yes: boolean;
}

/** A command that calls the cluster and prints a table or JSON. */
export function adminCommand(parent: Command, name: string): Command {
  return withConnectOptions(parent.command(name)).addOption(outputOption());
}

export interface GroupChoice {
  readonly group?: readonly number[];
  readonly topic?: string;
}

/** Adds the options of `GroupChoice`. */
export function withGroupChoice(command: Command): Command {
  return command
    .addOption(
      new Option("--group <ids>", "group ids, separated by commas")
        .argParser((text) => text.split(",").map((id) => positiveInteger(id.trim())))
        .conflicts("topic"),
    )
    .option("--topic <name>", "all partitions of this topic");
}

/** Runs `use` with a `ClusterAdmin`, and prints its steps to stderr. */
export function withAdmin<T>(
  context: CliContext,
  options: ConnectOptions,
  isRead: boolean,
  use: (admin: ClusterAdmin) => Promise<T>,
): Promise<T> {
  return withCluster(context, options, isRead, (raft) =>
    use(new ClusterAdmin(raft, adminOptions(context, options))),
  );
}

/** Prints each step on the standard error. */
export function adminOptions(
  { terminal }: CliContext,
  options: ConnectOptions,
): ClusterAdminOptions {
  const onStep = (step: AdminStep): void => void terminal.stderr.write(describeStep(step));
  return { timeoutMs: options.timeout, onStep };
}

/** Fetches the cluster's status even if the config group has no reachable leader, which is when it is needed most. */
export async function lookAnyway(
  context: CliContext,
  options: ConnectOptions,
): Promise<ClusterStatus> {
  const clusterStatus = await withAdmin(context, options, true, (admin) => admin.lookAnyway());
  const leaderId = clusterStatus.groups[0]?.leaderId;
  const isSilent = clusterStatus.nodes.some(
    (node) => node.nodeId === leaderId && node.reason !== "",
  );
  if (leaderId === 0 || isSilent) {
    const what = isSilent
      ? "the leader of the config group does not respond"
      : "the config group has no leader";
    context.terminal.stderr.write(
      `dt: ${what}: showing what the reachable nodes report; their list of groups may be stale\n`,
    );
    context.exitCode = CliExit.unavailable;
  }
  return clusterStatus;
}

function describeStep(step: AdminStep): string {
  switch (step.kind) {
    case "members":
      // The command prints the members afterwards.
      return "";
    case "groups":
      return step.moves
        .map(({ groupId, members }) => `group ${groupId} moves to nodes ${members.join(", ")}\n`)
        .join("");
    case "wait":
      return `waiting for ${nameGroups(step.groupIds)}\n`;
    case "place": {
      const { groupId, members, leaderId } = step;
      const lead = leaderId === 0 ? "" : `, led by node ${leaderId}`;
      return `group ${groupId} is placed on nodes ${members.join(", ")}${lead}\n`;
    }
  }
}

/**
 * Warns about groups that an operation makes unavailable or fragile. On a terminal, asks for confirmation.
 * A script must have confirmed an operation that makes a group unavailable.
 */
export async function warn(
  { terminal }: CliContext,
  when: string,
  { stopped, fragile }: Risk,
  isConfirmed: boolean,
): Promise<void> {
  const lines = [
    ...(stopped.length > 0 ? [`${when}, ${nameGroups(stopped)} will be unavailable`] : []),
    ...(fragile.length > 0 ? [`${when}, ${nameGroups(fragile)} cannot tolerate a failure`] : []),
  ];
  if (lines.length === 0) {
    return;
  }
  terminal.stderr.write(lines.map((line) => `dt: ${line}\n`).join(""));
  if (isConfirmed) {
    return;
  }
  if (canAsk(terminal)) {
    if (!/^y(?:es)?$/iu.test(await ask(terminal, "Continue? [y/N] "))) {
      throw new CliError({ code: "DT_CLI_INTERRUPTED" });
    }
  } else if (stopped.length > 0) {
    throw usageError("nothing was changed. Pass --yes to confirm");
  }
}

/** Warns before a node leaves the cluster. `replaceNode` rejects a change that ends a quorum, so no confirmation covers that. */
export async function warnOfDeparture(
  context: CliContext,
  admin: ClusterAdmin,
  nodeId: number,
  successorId: number | null,
  isConfirmed: boolean,
): Promise<void> {
  const { fragile } = riskOfDeparture(await admin.status(), nodeId, successorId);
  await warn(context, "after this change", { stopped: [], fragile }, isConfirmed);
}

const SHOWN = 10;

/** `groups 1, 2, 3` */
export function nameGroups(ids: readonly number[]): string {
  const more = ids.length > SHOWN ? ` and ${ids.length - SHOWN} more` : "";
  return `${ids.length === 1 ? "group" : "groups"} ${ids.slice(0, SHOWN).join(", ")}${more}`;
}
