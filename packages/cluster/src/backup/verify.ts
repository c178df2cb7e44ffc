import { ANY } from "@dt/codec/internal";
import { UNKNOWN_GROUP, type Omissions } from "./omissions.ts";
import { groupsIn } from "./restored-groups.ts";
import { scanBackup, type BackupOptions, type BackupScan } from "./scan.ts";
import { SnapshotFile } from "./snapshot-file.ts";
import { checker } from "../errors.ts";

/** The result of `verifyBackup`. `time`, `index`, `keys`, `revision` and `bytes` describe the config group. */
export interface VerifiedBackup extends Omissions {
  readonly cluster: string;
  readonly history: string;
  /** In ISO 8601 format. */
  readonly time: string;
  readonly index: number;
  readonly keys: number;
  readonly revision: number;
  readonly bytes: number;
  /** The other groups. `keys` and `messages` are null for a kind that has none. */
  readonly groups: readonly {
    readonly groupId: number;
    readonly kind: string;
    readonly index: number;
    readonly keys: number | null;
    readonly messages: number | null;
    readonly bytes: number;
  }[];
  /** A group or messages are missing, and the file does not record that they were excluded on purpose. */
  readonly hasUnwantedOmissions: boolean;
  /** `incomplete` for an unwanted omission, and if a group is missing or may lack acknowledged writes. */
  readonly state: "good" | "incomplete";
}

/**
 * Reads a whole backup and checks it as a restore would. Rejects with DT_SERVER_BACKUP_FILE or DT_SERVER_ARGUMENT.
 * A file that can be restored but lacks data has the `state` `incomplete`, for which `dt backup verify` fails.
 */
export async function verifyBackup(
  file: string,
  options: BackupOptions = {},
): Promise<VerifiedBackup> {
  checker.checkOptions(options, { progress: ANY, displayName: ANY, queue: ANY });
  await using saved = await SnapshotFile.open(file);
  return describe(await scanBackup(file, saved, options));
}

function describe({ first, others, omissions }: BackupScan): VerifiedBackup {
  const { meta, origin, hasAllSelected = false } = first.saved.newest.head;
  const { leftOut, leftOutMessages, warnings } = omissions;
  const hasUnwantedOmissions =
    !hasAllSelected &&
    (leftOutMessages.length > 0 || leftOut.some(({ reason }) => reason !== UNKNOWN_GROUP));
  const entries = groupsIn(first.tree.directory);
  return {
    cluster: origin?.clusterId ?? "",
    history: origin?.historyId ?? "",
    time: new Date(meta.timestampMs).toISOString(),
    index: meta.index,
    keys: first.tree.nodes,
    revision: first.tree.revision,
    bytes: meta.byteLength,
    groups: others.map(({ saved: { newest, parts, lastIndex }, tree, partition }) => ({
      groupId: newest.head.groupId,
      kind: entries.get(newest.head.groupId)?.kind ?? "",
      index: lastIndex,
      keys: tree?.nodes ?? null,
      messages: partition?.messages ?? null,
      bytes: parts.reduce((sum, { byteLength }) => sum + byteLength, 0),
    })),
    hasUnwantedOmissions,
    state: hasUnwantedOmissions || leftOut.length + warnings.length > 0 ? "incomplete" : "good",
    ...omissions,
  };
}
