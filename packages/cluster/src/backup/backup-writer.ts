import type { FileHandle } from "node:fs/promises";
import type { BackupHead, MessageCounts } from "../gen/backup.ts";
import type { GroupWarning, LeftOut, NamedGroup } from "./omissions.ts";
import { watched, type Progress, type StartProgress } from "./progress.ts";
import { writeEnd, writeEntries, writeSnapshotFile, type SavedHead } from "./snapshot-file.ts";
import { incompleteBackup, type SentPart } from "./source-node.ts";

/** Progress of saving one group: in snapshot bytes, or in entries if its log is saved too. */
class PartProgress {
  readonly #progress: Progress;
  /** The last saved index, or null when progress is counted in bytes. */
  #index: number | null;

  constructor(startProgress: StartProgress, groupId: number, first: SentPart) {
    const { endIndex, byteLength } = "head" in first ? first.head : first.entries;
    const start = "head" in first ? first.head.index : first.entries.firstIndex - 1;
    const isSnapshotOnly = start === endIndex;
    this.#index = isSnapshotOnly ? null : start;
    const total = isSnapshotOnly ? byteLength : endIndex - start;
    this.#progress = startProgress(`group ${groupId}`, total);
  }

  /** Returns the content of the next part, and counts it as progress. */
  watch(part: SentPart): AsyncIterable<Buffer> {
    if (this.#index === null) {
      return watched(part.content, this.#progress);
    }
    const next = "head" in part ? part.head.index : part.entries.lastIndex;
    this.#progress.advance(next - this.#index);
    this.#index = next;
    return part.content;
  }

  stop(): void {
    this.#progress.stop();
  }
}

export interface WrittenGroup {
  /** The head of the group's newest snapshot. */
  readonly head: BackupHead;
  /** The last saved entry. */
  readonly index: number;
  /** Total size of all parts. */
  readonly bytes: number;
}

/** A saved group other than the config group. `index` is its last saved entry. */
export interface SavedGroupSummary extends NamedGroup {
  readonly hasMessages: boolean;
  readonly index: number;
  readonly bytes: number;
}

/** The result of a save. */
export interface SavedCluster {
  /** The head of the config group's snapshot. */
  readonly head: BackupHead;
  readonly groups: readonly SavedGroupSummary[];
  readonly leftOut: readonly LeftOut[];
  readonly warnings: readonly GroupWarning[];
  /** The selected groups whose state could not be saved. */
  readonly failed: readonly Pick<LeftOut, "groupId" | "reason">[];
}

/** Stored with each snapshot of a group. */
export type HeadNotes = Pick<
  SavedHead,
  "hasOthers" | "hasAllSelected" | "warning" | "isReplayed" | "commit"
>;

/** Appends groups to a file that is open for appending. The config group comes first. */
export class BackupWriter {
  /** The omitted messages of each partition, as its node has counted them. */
  readonly leftOut: Map<number, MessageCounts | undefined> = new Map();
  readonly #handle: FileHandle;
  readonly #startProgress: StartProgress;
  #parts = 0;
  #hasOthers = false;

  constructor(handle: FileHandle, startProgress: StartProgress) {
    this.#handle = handle;
    this.#startProgress = startProgress;
  }

  /**
   * Writes one group. On failure, truncates the file to its previous size. Calls `notes` when a
   * snapshot starts to arrive.
   */
  async write(
    groupId: number,
    parts: AsyncIterable<SentPart>,
    notes: () => HeadNotes | Promise<HeadNotes> = () => ({}),
  ): Promise<WrittenGroup> {
    const { size } = await this.#handle.stat();
    let head: BackupHead | null = null;
    let index = 0;
    let bytes = 0;
    let count = 0;
    let progress: PartProgress | null = null;
    try {
      for await (const part of parts) {
        progress ??= new PartProgress(this.#startProgress, groupId, part);
        const content = progress.watch(part);
        if ("head" in part) {
          head = part.head;
          const saved = { ...toSaved(groupId, head), ...(await notes()) };
          this.#hasOthers ||= saved.hasOthers === true;
          await writeSnapshotFile(this.#handle, saved, content);
          bytes += head.byteLength;
        } else {
          const { endIndex: _endIndex, ...entries } = part.entries;
          await writeEntries(this.#handle, { groupId, ...entries }, content);
          bytes += entries.byteLength;
        }
        index = "head" in part ? part.head.index : part.entries.lastIndex;
        count++;
      }
      if (head === null) {
        throw incompleteBackup(`the node sent no snapshot of group ${groupId}`);
      }
    } catch (error) {
      await this.#handle.truncate(size);
      this.#hasOthers &&= size > 0;
      throw error;
    } finally {
      progress?.stop();
    }
    this.#parts += count;
    this.leftOut.set(groupId, head.leftOut);
    return { head, index, bytes };
  }

  /** Completes and syncs the file after the last group. */
  async end(): Promise<void> {
    if (this.#hasOthers) {
      await writeEnd(this.#handle, this.#parts);
    }
    await this.#handle.sync();
  }
}

export function reportGroup(
  { groupId, kind, topic }: NamedGroup,
  withLog: boolean,
  { index, bytes }: WrittenGroup,
): SavedGroupSummary {
  return { groupId, kind, topic, hasMessages: topic !== null && withLog, index, bytes };
}

function toSaved(groupId: number, head: BackupHead): SavedHead {
  const {
    clusterId,
    historyId,
    nodeId: _node,
    endIndex: _end,
    leftOut: _counts,
    membership,
    ...rest
  } = head;
  const meta = { ...rest, membership: Buffer.from(membership) };
  return { groupId, meta, origin: { clusterId, historyId } };
}
