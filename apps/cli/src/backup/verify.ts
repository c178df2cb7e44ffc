import { resolve } from "node:path";
import { verifyBackup, type VerifiedBackup } from "@dt/cluster";
import type { CliContext } from "../cli-context.ts";
import { CliExit } from "../exit-code.ts";
import { formatJson, formatTable, type OutputOptions } from "../output.ts";
import { print } from "../terminal.ts";
import { backupOptions } from "./backup-options.ts";
import { describeOmissions, NEVER_SAVED } from "./omission-text.ts";

/** Verifies a backup, and prints what it contains and omits. */
export async function verifyCommand(
  context: CliContext,
  file: string,
  { output }: OutputOptions,
): Promise<void> {
  const { terminal } = context;
  const found = await verifyBackup(resolve(terminal.cwd, file), backupOptions(terminal, file));
  await print(terminal.stdout, output === "json" ? formatJson(found) : format(found));
  if (found.hasUnwantedOmissions || found.warnings.length > 0) {
    const flaw = found.hasUnwantedOmissions ? "omits data" : "may lack acknowledged writes";
    await print(
      terminal.stderr,
      `dt: the file is intact and can be restored, but it ${flaw}; take a new backup with dt backup save\n`,
    );
    context.exitCode = CliExit.failed;
  }
}

function format(found: VerifiedBackup): string {
  const { cluster, time, index, keys, revision, bytes, groups, state, warnings } = found;
  const tree = formatTable(
    ["cluster", "time", "index", "keys", "revision", "bytes", "state"],
    [[cluster || "?", time, index, keys, revision, bytes, state]],
  );
  const rows = groups.map((group) => [
    group.groupId,
    group.kind || "?",
    group.index,
    group.keys ?? "-",
    group.messages ?? "-",
    group.bytes,
    warnings.some(({ groupId }) => groupId === group.groupId) ? "incomplete" : "good",
  ]);
  const head = ["group", "kind", "index", "keys", "messages", "bytes", "state"];
  const tables = rows.length === 0 ? tree : `${tree}\n${formatTable(head, rows)}`;
  return `${tables}\n${describeOmissions("not in the backup", found)}${NEVER_SAVED}`;
}
