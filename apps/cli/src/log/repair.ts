import { checkReplicas, dropCorruptEntries, type ReplicaFindings } from "@dt/cluster/internal";
import { offlineQueue } from "@dt/mq/broker";
import { planRepair, repairLogs, type LogRepair, type RepairReport } from "@dt/raft-log-file";
import { offlineStore } from "@dt/service/internal";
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
  let findings = await findingsOf(directory, report);
  const corrupt = report.groups
    .map((group) => {
      const { drop } = findings.get(group.groupId) ?? {};
      const { firstIndex = 0, discards = ["the corrupt entries and all later ones"] } = drop ?? {};
      return {
        ...group,
        discards,
        damaged: group.damaged.filter(({ lastIndex }) => drop !== null && lastIndex >= firstIndex),
      };
    })
    .filter(({ damaged }) => damaged.length > 0);
  const loss = options.keepWhole ? lossOf(corrupt) : "";
  const isCut = loss !== "" && options.confirm === loss;
  let dropped: string | null = null;
  if (isCut) {
    // It removes the index hints that would hide the damage from the next open.
    await runRepair(repairLogs);
    dropped = await dropCorruptEntries(
      directory,
      corrupt.map(({ groupId }) => groupId),
      findings,
    );
    report = await runRepair(planRepair);
    findings = await findingsOf(directory, report);
  }
  const isUntouched = !options.yes && (report.hasJournal || report.groups.some(needsWork));
  const isDamaged = report.groups.some(
    ({ groupId, damaged, refusal }) =>
      (damaged.length > 0 && findings.get(groupId)?.isDamageObsolete !== true) || refusal !== null,
  );
  if (options.output === "json") {
    await print(stdout, formatJson({ isDone: options.yes, ...report }));
  } else {
    await print(stdout, describe(report, findings, options.yes));
    for (const { groupId, discards } of options.keepWhole ? corrupt : []) {
      await print(
        stdout,
        `group ${groupId} discards ${discards.join("; ") || "no stored entry"}\n`,
      );
    }
    if (isUntouched) {
      await print(stdout, "nothing was changed; pass --yes to repair\n");
    }
    if (isCut) {
      await print(stdout, `${describeDropped(dropped)}done: ${loss}\n`);
    } else if (loss !== "") {
      const reason = options.confirm === undefined ? "" : "the confirmation does not match, so ";
      await print(
        stdout,
        `${reason}no entry was dropped. Only if no other member has these entries, drop them, ACKNOWLEDGED WRITES INCLUDED, with --confirm "${loss}"\n`,
      );
    }
  }
  if (isUntouched || isDamaged) {
    context.exitCode = CliExit.failed;
  }
}

async function findingsOf(
  directory: string,
  { groups }: RepairReport,
): Promise<Map<number, ReplicaFindings>> {
  const ids = groups.flatMap(({ groupId, damaged }) => (damaged.length > 0 ? groupId : []));
  return ids.length === 0
    ? new Map()
    : checkReplicas(directory, ids, { queue: offlineQueue, offlineStore });
}

function needsWork({ tornBytes, leftovers }: LogRepair): boolean {
  return tornBytes > 0 || leftovers.length > 0;
}

function describe(
  { groups, hasJournal }: RepairReport,
  findings: ReadonlyMap<number, ReplicaFindings>,
  isDone: boolean,
): string {
  const table = formatTable(
    ["group", "torn bytes", "leftovers", "state"],
    groups.map((group) => [
      group.groupId,
      group.tornBytes,
      group.leftovers.length,
      stateOf(group, findings.get(group.groupId), isDone),
    ]),
  );
  const journal = isDone
    ? "the journal was copied to the segments"
    : "the journal has writes that are not in the segments yet";
  return hasJournal ? `${table}${journal}\n` : table;
}

function stateOf(group: LogRepair, found: ReplicaFindings | undefined, isDone: boolean): string {
  const { damaged, refusal } = group;
  if (refusal !== null) {
    return refusal.code === "DT_LOG_CORRUPT"
      ? `${refusal.code}: ${refusal.file} at offset ${refusal.offset}: the log cannot be opened; a running node copies it from another replica, and if there is none, see dt cluster recover --empty`
      : refusal.code;
  }
  if (damaged.length > 0) {
    const ranges = damaged.map(({ firstIndex, lastIndex }) =>
      lastIndex === Number.MAX_SAFE_INTEGER
        ? `${firstIndex} and later`
        : `${firstIndex}-${lastIndex}`,
    );
    const outlook =
      found?.isDamageObsolete === true
        ? "they are no longer needed, and the node starts without them"
        : `the node fetches them from its peers at startup; if no other member has them, ${found?.canStart === true ? "it starts without them, which loses less than --keep-whole" : "see --keep-whole"}`;
    return `entries ${ranges.join(", ")} are corrupt: ${outlook}`;
  }
  const work = isDone ? "repaired" : "needs repair";
  return needsWork(group) ? work : "good";
}

/**
 * Builds the confirmation sentence for dropping corrupt entries. It names the loss, so that it
 * cannot be typed from habit.
 */
function lossOf(groups: readonly LogRepair[]): string {
  return groups
    .map(
      ({ groupId, damaged }) =>
        `group ${groupId} loses all entries from ${damaged[0]?.firstIndex} on`,
    )
    .join(", ");
}
