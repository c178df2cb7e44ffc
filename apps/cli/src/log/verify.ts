import { join, relative } from "node:path";
import { checkReplicas, type ReplicaFindings } from "@dt/cluster/internal";
import { messageOf } from "@dt/codec/internal";
import { offlineQueue } from "@dt/mq/broker";
import { verifyLogs, type LogVerification, type VerifiedCopy } from "@dt/raft-log-file";
import { offlineStore } from "@dt/service/internal";
import type { CliContext } from "../cli-context.ts";
import { CliExit } from "../exit-code.ts";
import { formatTable, type OutputOptions, printOutput } from "../output.ts";
import { findDataDirectory } from "./data-directory.ts";
import { withSegmentBar } from "./segment-bar.ts";

type CheckedCopy = VerifiedCopy & Partial<ReplicaFindings>;
type CheckedGroup = Omit<LogVerification, "copies"> & { readonly copies: readonly CheckedCopy[] };

export async function verifyDirectories(
  context: CliContext,
  names: readonly string[],
  options: OutputOptions,
): Promise<void> {
  const { cwd, stderr } = context.terminal;
  const directories = names.map((name) => findDataDirectory(cwd, name));
  const groups = await withSegmentBar(stderr, "segments", (fileSystem, onProgress) =>
    verifyLogs(directories, fileSystem, onProgress),
  );
  for (const directory of directories) {
    await addFindings(groups, directory);
  }
  await printOutput(context, options, groups, () =>
    groups.map((group) => describeGroup(group, directories.length, cwd)).join("\n"),
  );
  if (!groups.every(isSound)) {
    context.exitCode = CliExit.failed;
  }
}

/** Adds what is wrong with their snapshots and retained ranges to the copies in one data directory. */
async function addFindings(groups: readonly LogVerification[], directory: string): Promise<void> {
  const own = groups.flatMap(({ groupId, copies }) =>
    copies
      .filter((copy) => copy.directory === join(directory, String(groupId)))
      .map((copy) => ({ groupId, copy })),
  );
  const corrupt = own.flatMap(({ groupId, copy }) => (copy.damage === null ? [] : groupId));
  const findings = await checkReplicas(directory, corrupt, {
    queue: offlineQueue,
    offlineStore,
  }).catch(messageOf);
  for (const { groupId, copy } of own) {
    const {
      problems = [],
      unchecked,
      isDamageObsolete,
    }: Partial<ReplicaFindings> = typeof findings === "string"
      ? { unchecked: findings }
      : (findings.get(groupId) ?? {});
    Object.assign(
      copy,
      problems.length > 0 && { problems },
      isDamageObsolete === true && { isDamageObsolete },
      copy.damage === null && { unchecked },
    );
  }
}

/** After a crash, it is normal for logs to differ in their uncommitted tails. */
function isSound({ copies, difference }: CheckedGroup): boolean {
  return (
    copies.every(
      ({ damage, isDamageObsolete, problems }) =>
        (damage === null || isDamageObsolete === true) && problems === undefined,
    ) &&
    (difference === null || (difference.kind === "term" && !difference.isCommitted))
  );
}

function describeGroup(group: CheckedGroup, wanted: number, cwd: string): string {
  const { groupId, copies, equalTo, difference } = group;
  const table = formatTable(
    ["group", "directory", "first", "last", "commit", "state"],
    copies.map((copy) => [
      groupId,
      relative(cwd, copy.directory) || ".",
      copy.firstIndex,
      copy.lastIndex,
      copy.commitIndex,
      describeState(copy),
    ]),
  );
  const notes: string[] = [];
  if (copies.length < wanted) {
    notes.push(`${wanted - copies.length} of the directories have no replica of group ${groupId}`);
  }
  if (copies.length > 1) {
    notes.push(`equal up to index ${equalTo}`);
  }
  if (difference !== null) {
    const { index, kind, isCommitted } = difference;
    const what =
      kind === "content" ? "have the same term but different content" : "have different terms";
    notes.push(
      `the entries at index ${index} ${what}, ${isCommitted ? "and the index is committed" : "and are not known to be committed"}`,
    );
  }
  return `${table}${notes.map((note) => `${note}\n`).join("")}`;
}

function describeState({
  damage,
  isDamageObsolete,
  problems = [],
  unchecked,
}: CheckedCopy): string {
  const ofLog =
    damage === null
      ? []
      : [`${describeDamage(damage)}${isDamageObsolete === true ? " (no longer needed)" : ""}`];
  const state = [...ofLog, ...problems].join("; ") || "good";
  return unchecked === undefined ? state : `${state}; only the log was checked: ${unchecked}`;
}

function describeDamage(damage: NonNullable<VerifiedCopy["damage"]>): string {
  return damage.code === "DT_LOG_CORRUPT"
    ? `${damage.code}: ${damage.file} at offset ${damage.offset}: ${damage.reason}`
    : damage.code;
}
