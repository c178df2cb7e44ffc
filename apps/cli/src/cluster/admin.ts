import {
  ClusterAdmin,
  type AdminStep,
  type ClusterAdminOptions,
  type ClusterStatus,
  type Risk,
} from "@dt/server";
import type { Command } from "commander";
import type { CliContext } from "../cli-context.ts";
import { CliError } from "../cli-error.ts";
import { CliExit } from "../exit-code.ts";
import { ask, canAsk } from "../prompt.ts";
import { withClient, withConnectOptions, type ConnectOptions } from "../client/connect.ts";
import { outputOption } from "../output.ts";

export interface AdminCommandOptions extends ConnectOptions {
  readonly output: "table" | "json";
}

export interface ConfirmOptions extends AdminCommandOptions {
  readonly yes: boolean;
}

/** A command of `dt cluster` that prints a table or JSON. */
export function adminCommand(cluster: Command, name: string): Command {
  return withConnectOptions(cluster.command(name)).addOption(outputOption());
}

/** Runs `use` on the whole cluster. What it does step by step is told on the standard error. */
export function withAdmin<T>(
  context: CliContext,
  options: ConnectOptions,
  isRead: boolean,
  use: (admin: ClusterAdmin) => Promise<T>,
): Promise<T> {
  return withClient(
    context,
    options,
    (raft) => use(new ClusterAdmin(raft, adminOptions(context, options))),
    { isRead, failsOnRejection: true },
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

/** What a command shows that is needed most while no leader of the cluster's own group answers. */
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
      ? "the leader of the cluster's own group does not answer"
      : "nobody leads the cluster's own group";
    context.terminal.stderr.write(
      `dt: ${what}: this is what the nodes know that answer, and their list of groups may be old\n`,
    );
    context.exitCode = CliExit.unavailable;
  }
  return clusterStatus;
}

function describeStep(step: AdminStep): string {
  switch (step.kind) {
    case "members":
      // Who has asked for it sees the members afterwards.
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
      return `group ${groupId} goes to nodes ${members.join(", ")}${lead}\n`;
    }
  }
}

/** Says beforehand which groups a step leaves worse off. A person at a terminal may still say no. */
export async function warn(
  { terminal }: CliContext,
  when: string,
  { stopped, fragile }: Risk,
  isConfirmed: boolean,
): Promise<void> {
  const stand = stopped.length === 1 ? "stands" : "stand";
  const lines = [
    ...(stopped.length > 0 ? [`${when}, ${nameGroups(stopped)} ${stand} still`] : []),
    ...(fragile.length > 0 ? [`${when}, one failure stops ${nameGroups(fragile)}`] : []),
  ];
  if (lines.length === 0) {
    return;
  }
  terminal.stderr.write(lines.map((line) => `dt: ${line}\n`).join(""));
  if (
    !isConfirmed &&
    canAsk(terminal) &&
    !/^y(?:es)?$/iu.test(await ask(terminal, "Go on? [y/N] "))
  ) {
    throw new CliError({ code: "DT_CLI_INTERRUPTED" });
  }
}

const SHOWN = 10;

/** `groups 1, 2, 3` */
export function nameGroups(ids: readonly number[]): string {
  const more = ids.length > SHOWN ? ` and ${ids.length - SHOWN} more` : "";
  return `${ids.length === 1 ? "group" : "groups"} ${ids.slice(0, SHOWN).join(", ")}${more}`;
}
