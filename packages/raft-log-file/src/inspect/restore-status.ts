import { basename, join } from "node:path";
import { errorCodeOf } from "@dt/codec/internal";
import type { DataDirectory } from "../directory/data-directory.ts";
import { listSegments, segmentsPath, statusPath } from "../directory/log-directory.ts";
import { readStatus, StatusFile } from "../directory/status-file.ts";
import type { FileSystem } from "../fs/file-system.ts";
import { INITIAL_STATUS } from "../format/status-slot.ts";
import { keepBrokenFile } from "../recover/broken-file.ts";
import { recover } from "../recover/recovery.ts";
import { markDamage } from "../journal/damage-mark.ts";
import { removeHints } from "./read-only-view.ts";

/**
 * Rebuilds the missing or unreadable status of a closed log from its segments; otherwise does nothing. The vote is lost and the
 * term may be too low, so this is safe only before `forceMembers`, which skips terms. The log then has a lost end. Throws the
 * errors of opening the log.
 */
export async function restoreStatus(
  { data, fileSystem }: { readonly data: DataDirectory; readonly fileSystem: FileSystem },
  groupId: number,
  incarnation: number = INITIAL_STATUS.incarnation,
): Promise<void> {
  const directory = join(data.path, String(groupId));
  const file = statusPath(directory);
  const fault = await readStatus(fileSystem, file).then(() => "", errorCodeOf);
  if (fault !== "ENOENT" && fault !== "DT_LOG_CORRUPT") {
    return; // Opening the log reports any other error.
  }
  const path = segmentsPath(directory);
  const identity = { groupId, storeId: data.identity.storeId };
  if (!(await fileSystem.list(directory)).includes(basename(path))) {
    return;
  }
  const listing = await listSegments(fileSystem, path);
  const options = { useHints: false, headIndex: 1 };
  const { segments } = await recover(fileSystem, path, listing, identity, options);
  const [first, last] = [segments[0], segments.at(-1)];
  if (first === undefined || last === undefined) {
    return;
  }
  await removeHints(fileSystem, directory);
  if (fault === "DT_LOG_CORRUPT") {
    await keepBrokenFile(fileSystem, directory, basename(file));
  }
  await markDamage(fileSystem, directory, { file, offset: 0, index: 0, isEndLost: true });
  const hardState = { term: last.lastTerm, vote: 0, commitIndex: 0 };
  const status = { hardState, headIndex: first.header.firstIndex, incarnation, isEndLost: true };
  await (await StatusFile.create(fileSystem, file, identity, status)).close();
  await fileSystem.syncDirectory(directory);
}
