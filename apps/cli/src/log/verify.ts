import { relative } from "node:path";
import { verifyLogs, type LogVerification, type VerifiedCopy } from "@dt/raft-log-file";
import type { CliContext } from "../cli-context.ts";
import { CliExit } from "../exit-code.ts";
import { formatTable, type OutputOptions, printOutput } from "../output.ts";
import { findDataDirectory } from "./data-directory.ts";
import { withSegmentBar } from "./segment-bar.ts";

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
  await printOutput(context, options, groups, () =>
    groups.map((group) => describeGroup(group, directories.length, cwd)).join("\n"),
  );
  if (!groups.every(isSound)) {
    context.exitCode = CliExit.failed;
  }
}

/** After a crash, it is normal for logs to differ in their uncommitted tails. */
function isSound({ copies, difference }: LogVerification): boolean {
  return (
    copies.every(({ damage }) => damage === null) &&
    (difference === null || (difference.kind === "term" && !difference.isCommitted))
  );
}

function describeGroup(group: LogVerification, wanted: number, cwd: string): string {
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

function describeState({ damage }: VerifiedCopy): string {
  if (damage === null) {
    return "good";
  }
  return damage.code === "DT_LOG_CORRUPT"
    ? `${damage.code}: ${damage.file} at offset ${damage.offset}: ${damage.reason}`
    : damage.code;
}
