import { dropCorruptEntries } from "@dt/cluster/internal";
import { planRepair, repairLogs, type LogRepair, type RepairReport } from "@dt/raft-log-file";
import type { CliContext } from "../cli-context.ts";
import { usageError } from "../cli-error.ts";
import { CliExit } from "../exit-code.ts";
import { formatJson, formatTable } from "../output.ts";
import { print } from "../terminal.ts";
import { findDataDirectory } from "./data-directory.ts";
import { describeDropped } from "./recovery-text.ts";
import { withSegmentBar } from "./segment-bar.ts";

interface RepairOptions {
  readonly dryRun: boolean;
  readonly yes: boolean;
  readonly keepWhole: boolean;
  /** The exact sentence that `keepWhole` prints. */
  readonly confirm?: string;
  readonly output: "table" | "json";
}

/** Exits with 1 if a problem remains, because it was not or cannot be repaired here. */
export async function repairDirectory(
  context: CliContext,
  name: string,
  options: RepairOptions,
): Promise<void> {
  if (options.dryRun && (options.yes || options.confirm !== undefined)) {
    throw usageError("--dry-run cannot be used with --yes or --confirm");
  }
  const { cwd, stdout, stderr } = context.terminal;
  const directory = findDataDirectory(cwd, name);
  const runRepair = (repair: typeof planRepair): Promise<RepairReport> =>
    withSegmentBar(stderr, "segments", (fileSystem, onProgress) =>
      repair(directory, fileSystem, onProgress),
    );
  let report = await runRepair(options.yes ? repairLogs : planRepair);
  const loss = options.keepWhole ? lossOf(report.groups) : "";
  const isCut = loss !== "" && options.confirm === loss;
  let dropped: string | null = null;
  if (isCut) {
    // It removes the index hints that would hide the damage from the next open.
    await runRepair(repairLogs);
    const corrupt = report.groups.filter(({ damaged }) => damaged.length > 0);
    dropped = await dropCorruptEntries(
      directory,
      corrupt.map(({ groupId }) => groupId),
    );
    report = await runRepair(planRepair);
  }
  const isUntouched = !options.yes && (report.hasJournal || report.groups.some(needsWork));
  const isDamaged = report.groups.some(
    ({ damaged, refusal }) => damaged.length > 0 || refusal !== null,
  );
  if (options.output === "json") {
    await print(stdout, formatJson({ isDone: options.yes, ...report }));
  } else {
    await print(stdout, describe(report.groups, report.hasJournal, options.yes));
    if (isUntouched) {
      await print(stdout, "nothing was changed; pass --yes to repair\n");
    }
    if (isCut) {
      await print(stdout, `${describeDropped(dropped)}done: ${loss}\n`);
    } else if (loss !== "") {
      await print(
        stdout,
        `no entry was dropped. Only if no other member has these entries, drop them, ACKNOWLEDGED WRITES INCLUDED, with --confirm "${loss}"\n`,
      );
    }
  }
  if (isUntouched || isDamaged) {
    context.exitCode = CliExit.failed;
  }
}

function needsWork({ tornBytes, leftovers }: LogRepair): boolean {
  return tornBytes > 0 || leftovers.length > 0;
}

function describe(groups: readonly LogRepair[], hasJournal: boolean, isDone: boolean): string {
  const table = formatTable(
    ["group", "torn bytes", "leftovers", "state"],
    groups.map((group) => [
      group.groupId,
      group.tornBytes,
      group.leftovers.length,
      stateOf(group, isDone),
    ]),
  );
  const journal = isDone
    ? "the journal was copied to the segments"
    : "the journal has writes that are not in the segments yet";
  return hasJournal ? `${table}${journal}\n` : table;
}

function stateOf(group: LogRepair, isDone: boolean): string {
  const { damaged, refusal } = group;
  if (refusal !== null) {
    return refusal.code === "DT_LOG_CORRUPT"
      ? `${refusal.code}: ${refusal.file} at offset ${refusal.offset}: restore the replica from its peers`
      : refusal.code;
  }
  if (damaged.length > 0) {
    const ranges = damaged.map(({ firstIndex, lastIndex }) =>
      lastIndex === Number.MAX_SAFE_INTEGER
        ? `${firstIndex} and later`
        : `${firstIndex}-${lastIndex}`,
    );
    return `entries ${ranges.join(", ")} are corrupt: the node fetches them from its peers at startup; if no other member has them, see --keep-whole`;
  }
  return needsWork(group) ? (isDone ? "repaired" : "needs repair") : "good";
}

/**
 * Builds the confirmation sentence for dropping corrupt entries. It names the loss, so that it
 * cannot be typed from habit.
 */
function lossOf(groups: readonly LogRepair[]): string {
  return groups
    .filter(({ damaged }) => damaged.length > 0)
    .map(
      ({ groupId, damaged }) =>
        `group ${groupId} loses all entries from ${damaged[0]?.firstIndex} on`,
    )
    .join(", ");
}
