import { resolve } from "node:path";
import { groupsIn } from "@dt/cluster/internal";
import type { CliContext } from "../cli-context.ts";
import { formatJson, formatTable } from "../output.ts";
import { SnapshotFile } from "../snapshot/snapshot-file.ts";
import { print } from "../terminal.ts";
import { describeOmissions, NEVER_SAVED } from "./omissions.ts";
import { scanBackup, type BackupScan } from "./scan.ts";

interface VerifyOptions {
  readonly output: "table" | "json";
}

/** Verifies a backup, and prints what it contains and omits. */
export async function verifyBackup(
  { terminal }: CliContext,
  file: string,
  { output }: VerifyOptions,
): Promise<void> {
  const saved = await SnapshotFile.open(resolve(terminal.cwd, file));
  try {
    const found = describe(await scanBackup(file, saved, terminal));
    await print(terminal.stdout, output === "json" ? formatJson(found) : format(found));
  } finally {
    await saved.close();
  }
}

function describe({ first, others, omissions }: BackupScan) {
  const { meta, origin } = first.saved.newest.head;
  const entries = groupsIn(first.tree.directory);
  return {
    cluster: origin?.clusterId ?? "",
    history: origin?.historyId ?? "",
    time: new Date(meta.timestampMs).toISOString(),
    index: meta.index,
    keys: first.tree.nodes,
    revision: first.tree.revision,
    bytes: meta.byteLength,
    groups: others.map(({ saved: { newest, parts }, tree, partition }) => ({
      groupId: newest.head.groupId,
      kind: entries.get(newest.head.groupId)?.kind ?? "",
      index: newest.head.meta.index,
      keys: tree?.nodes ?? null,
      messages: partition?.messages ?? null,
      bytes: parts.reduce((sum, { byteLength }) => sum + byteLength, 0),
    })),
    state: omissions.leftOut.length + omissions.warnings.length === 0 ? "good" : "incomplete",
    ...omissions,
  };
}

function format(found: ReturnType<typeof describe>): string {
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
