import { setTimeout as sleep } from "node:timers/promises";
import { ClusterAdmin, CONFIG_GROUP_ID } from "@dt/cluster";
import {
  checkAddresses,
  errorCode,
  formatAddress,
  invalidMembers,
  undoJoining,
  type LateNode,
  type TimeLimit,
} from "@dt/cluster/internal";
import { RaftAdmin, RaftError, type Member, type MemberTarget, type RaftClient } from "@dt/raft";
import { Option, type Command } from "commander";
import type { CliContext } from "../cli-context.ts";
import { describeFailure, isCallError } from "../failure.ts";
import { formatTable, printOutput } from "../output.ts";
import { print, type Terminal } from "../terminal.ts";
import {
  adminCommand,
  adminOptions,
  nameGroups,
  warnOfDeparture,
  withAdmin,
  type AdminCommandOptions,
  type ConfirmOptions,
} from "./admin.ts";
import { withCluster } from "../client/connect.ts";
import { collectMembers, parseMember, parseNodeId, positiveInteger } from "../arguments.ts";
import { describeMembers, type MemberView } from "./member-list.ts";

interface GroupOptions extends AdminCommandOptions {
  readonly group: number;
}

interface ChangeOptions extends AdminCommandOptions {
  readonly force?: boolean;
}

/** Registers the commands that show a group's members and change the cluster's members. */
export function registerMemberCommands(cluster: Command, context: CliContext): void {
  adminCommand(cluster, "members")
    .addOption(groupOption())
    .description("list the voters and observers of a group, and their replication progress")
    .action((options: GroupOptions) =>
      show(context, options, (client, time) =>
        viewMembers(client, time, options.group).catch((error: unknown) => {
          if (options.group !== CONFIG_GROUP_ID && errorCode(error) === "DT_RAFT_NO_LEADER") {
            context.advice = `group ${options.group} has no leader; dt cluster groups shows its members and the cause`;
          }
          throw error;
        }),
      ),
    );
  adminCommand(cluster, "add")
    .argument("<id=host:port>", "the new node, already running with cluster.join", parseMember)
    .option("--observer", "add it as an observer, which does not vote")
    .addOption(forceOption())
    .description(
      "add a node; it catches up, becomes a voter unless --observer is set, and receives missing replicas",
    )
    .action((member: Member, options: ChangeOptions & { readonly observer?: boolean }) =>
      change(context, options, (now) => withMember(now, member, options.observer === true), [
        member.nodeId,
      ]),
    );
  adminCommand(cluster, "remove")
    .argument("<id>", "node id", parseNodeId)
    .option("--yes", "skip the confirmation", false)
    .description("remove a node and move its groups to other nodes; its id cannot be reused")
    .action((nodeId: number, options: ConfirmOptions) => remove(context, nodeId, options));
  adminCommand(cluster, "change")
    .option("--voter <id=host:port>", "a voter; repeat for each", collectMembers, [])
    .option("--observer <id=host:port>", "an observer; repeat for each", collectMembers, [])
    .addOption(forceOption())
    .description("set the complete membership in one change")
    .action(
      (
        options: ChangeOptions & {
          readonly voter: readonly Member[];
          readonly observer: readonly Member[];
        },
      ) => change(context, options, () => ({ voters: options.voter, observers: options.observer })),
    );
  adminCommand(cluster, "transfer")
    .argument("[id]", "the voter to become leader; default: the most up-to-date voter", parseNodeId)
    .addOption(groupOption())
    .description("transfer leadership; writes wait during the transfer and do not fail")
    .action((nodeId: number | undefined, options: GroupOptions) =>
      show(context, options, async (client, time) => {
        const { group } = options;
        if (nodeId !== undefined) {
          await new ClusterAdmin(client).checkMayLead(nodeId);
        }
        const admin = new RaftAdmin(client, group);
        await admin.transferLeadership(nodeId ?? 0, { timeoutMs: time.leftMs() });
        return viewAfterwards(context.terminal, () => viewMembers(client, time, group));
      }),
    );
}

function groupOption(): Option {
  return new Option("--group <id>", "group id; 1 is the config group")
    .argParser(positiveInteger)
    .default(CONFIG_GROUP_ID);
}

function forceOption(): Option {
  return new Option(
    "--force",
    "skip the checks of addresses, omitted nodes, lagging nodes and unresponsive voters",
  );
}

function change(
  context: CliContext,
  options: ChangeOptions,
  targetOf: (now: MemberTarget) => MemberTarget,
  only: readonly number[] = [],
): Promise<void> {
  return show(context, options, async (client, time) => {
    const before = targetNow(await viewMembers(client, time));
    const target = targetOf(before);
    const force = options.force === true;
    if (!force) {
      await checkTarget(client, before, target, time, only);
    }
    // `change` lists every observer, also one that is down.
    const added = target.observers.filter(({ nodeId }) =>
      only.length > 0
        ? only.includes(nodeId)
        : !membersOf(before).some((each) => each.nodeId === nodeId),
    );
    const timeoutMs = time.leftMs();
    try {
      await new RaftAdmin(client, CONFIG_GROUP_ID).changeMembers(target, {
        force,
        only,
        timeoutMs,
      });
      for (const observer of force ? [] : added) {
        await untilReplicated(client, observer.nodeId, time);
      }
    } catch (error) {
      const isUnknown = isCallError(error) && error.mayHaveExecuted;
      const late = await undoJoining(client, [...target.voters, ...added], membersOf(before));
      context.advice =
        late.map(adviceOnLate).join("\n  ") || (isUnknown ? ADVICE_ON_UNKNOWN : null);
      throw error;
    }
    if (!force) {
      await widen(context, options, client);
    }
    return viewAfterwards(context.terminal, () => viewMembers(client, time));
  });
}

/** The membership change has succeeded, so a failure here is a warning. */
async function widen(
  context: CliContext,
  options: ChangeOptions,
  client: RaftClient,
): Promise<void> {
  try {
    await new ClusterAdmin(client, adminOptions(context, options)).widen();
  } catch (error) {
    const [reason = ""] = describeFailure(error).text.split("\n");
    await print(
      context.terminal.stderr,
      `dt: the members have changed, but groups may still lack replicas: ${reason}\n  Run dt cluster balance to finish\n`,
    );
  }
}

/** Rejects a target with a wrong address, or without a node that other groups still have. */
async function checkTarget(
  client: RaftClient,
  before: MemberTarget,
  target: MemberTarget,
  time: TimeLimit,
  only: readonly number[],
): Promise<void> {
  const [members, wanted] = [membersOf(before), membersOf(target)];
  // Nothing else waits for a node that is a voter already.
  const staying = only.filter((id) =>
    [before, target].every(({ voters }) => voters.some(({ nodeId }) => nodeId === id)),
  );
  await checkAddresses(client, members, wanted, time.leftMs(), staying, only);
  const omitted = members.filter(({ nodeId }) => !wanted.some((each) => each.nodeId === nodeId));
  if (omitted.length === 0 || target.voters.length === 0) {
    return;
  }
  const { groups } = await new ClusterAdmin(client, { timeoutMs: time.leftMs() }).status();
  for (const { nodeId } of omitted) {
    const hosted = groups
      .filter(({ groupId, state }) => groupId !== CONFIG_GROUP_ID && state === "wanted")
      .filter((group) => [...group.members, ...group.voters].includes(nodeId))
      .map(({ groupId }) => groupId);
    if (hosted.length > 0) {
      throw invalidMembers(
        `node ${nodeId}: is not listed, but has replicas of ${nameGroups(hosted)}; list it, or use dt cluster remove ${nodeId}`,
      );
    }
  }
}

/** The leader waits only for new voters, so an observer with a wrong id or address would go unnoticed. */
async function untilReplicated(client: RaftClient, nodeId: number, time: TimeLimit): Promise<void> {
  for (;;) {
    const { members } = await viewMembers(client, time);
    if (members.find((each) => each.nodeId === nodeId)?.matchIndex !== 0) {
      return;
    }
    if (time.leftMs() <= PAUSE_MS) {
      throw new RaftError({ code: "DT_RAFT_MEMBERS_BEHIND", ids: [nodeId] });
    }
    await sleep(PAUSE_MS);
  }
}

function membersOf({ voters, observers }: MemberTarget): Member[] {
  return [...voters, ...observers];
}

async function remove(context: CliContext, nodeId: number, options: ConfirmOptions): Promise<void> {
  await withAdmin(context, options, false, async (admin) => {
    await warnOfDeparture(context, admin, nodeId, null, options.yes);
    await admin.replaceNode(nodeId, null);
  });
  await show(context, options, (client, time) =>
    viewAfterwards(context.terminal, () => viewMembers(client, time)),
  );
}

async function show(
  context: CliContext,
  options: AdminCommandOptions,
  work: (client: RaftClient, time: TimeLimit) => Promise<MemberView | null>,
): Promise<void> {
  const view = await withCluster(context, options, false, (client, _endpoints, time) =>
    work(client, time),
  );
  if (view === null) {
    return;
  }
  await printOutput(context, options, view, () => format(view));
}

/** Returns the hint for a node that did not catch up in time. */
export function adviceOnLate({ node, isUndone }: LateNode): string {
  const { nodeId } = node;
  const check = `Check that it is running at ${formatAddress(node)} with cluster.join.`;
  return isUndone
    ? `node ${nodeId} does not respond, and was not added. ${check}\n  Then rerun the command`
    : `node ${nodeId} has not caught up and remains a non-voting observer. ${check}\n` +
        `  Then rerun the command to resume, or remove the node: dt cluster remove ${nodeId}`;
}

/** Fetches the members after a successful change. If that fails, prints a warning and returns null. */
export async function viewAfterwards(
  { stderr }: Pick<Terminal, "stderr">,
  view: () => Promise<MemberView>,
): Promise<MemberView | null> {
  try {
    return await view();
  } catch (error) {
    const [reason = ""] = describeFailure(error).text.split("\n");
    await print(stderr, `dt: the change succeeded, but the members cannot be shown: ${reason}\n`);
    return null;
  }
}

/** Fetches the members from the leader. */
async function viewMembers(
  client: RaftClient,
  time: TimeLimit,
  groupId: number = CONFIG_GROUP_ID,
): Promise<MemberView> {
  const timeoutMs = Math.max(STATUS_TIMEOUT_MS, time.leftMs());
  return describeMembers(await new RaftAdmin(client, groupId).status({ timeoutMs }));
}

/** Returns the current members, or the target of the change in progress. */
function targetNow({ members }: MemberView): MemberTarget {
  const ofRole = (role: "voter" | "observer"): Member[] =>
    members.filter(({ nextRole }) => nextRole === role).map(toMember);
  return { voters: ofRole("voter"), observers: ofRole("observer") };
}

function toMember({ nodeId, address }: MemberView["members"][number]): Member {
  return parseMember(`${nodeId}=${address}`);
}

function withMember(now: MemberTarget, member: Member, observes: boolean): MemberTarget {
  const isOther = ({ nodeId }: Member): boolean => nodeId !== member.nodeId;
  const target = { voters: now.voters.filter(isOther), observers: now.observers.filter(isOther) };
  target[observes ? "observers" : "voters"].push(member);
  return target;
}

const ADVICE_ON_UNKNOWN =
  "the change may have been applied, partly or fully: check dt cluster members, then rerun the command to resume";

/** Minimum time for fetching the members after a change, even if the command's timeout has expired. */
const STATUS_TIMEOUT_MS = 500;

const PAUSE_MS = 100;

const HEAD = ["node", "address", "role", "log", "leader"];

function format(view: MemberView): string {
  return formatTable(
    HEAD,
    view.members.map(({ nodeId, address, role, nextRole, isLeader, matchIndex }) => [
      nodeId,
      address,
      role === nextRole ? role : `${role} > ${nextRole}`,
      matchIndex ?? "-",
      isLeader ? "*" : "",
    ]),
  );
}
