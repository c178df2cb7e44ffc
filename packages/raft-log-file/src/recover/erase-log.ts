import { join } from "node:path";
import { removeHeardCommit } from "../directory/heard-commit-file.ts";
import { listSegments, NEXT_NAME, segmentsPath, SPARE_NAME } from "../directory/log-directory.ts";
import type { StatusFile } from "../directory/status-file.ts";
import { removeIfThere } from "../fs/file-io.ts";
import type { FileSystem } from "../fs/file-system.ts";
import type { LogIdentity } from "../format/log-identity.ts";
import { INITIAL_STATUS } from "../format/status-slot.ts";
import type { ResolvedFileLogOptions } from "../options.ts";
import { removeSnapshots } from "../snapshot/snapshot-directory.ts";
import { removeMark } from "../journal/damage-mark.ts";
import { firstSegment } from "./first-segment.ts";

/**
 * Leaves of a group whose status says that it is removed what an empty log has, which every version opens. After a
 * crash it is called again, before anything of the group is looked at.
 */
export async function eraseLog(
  fileSystem: FileSystem,
  directory: string,
  identity: LogIdentity,
  options: ResolvedFileLogOptions,
  status: StatusFile,
): Promise<void> {
  const path = segmentsPath(directory);
  await removeSnapshots(fileSystem, directory);
  if (status.status.removedEnd.term === 0) {
    await removeHeardCommit(fileSystem, directory);
  }
  // Before anything is made: the disk may be full.
  await removeSegments(fileSystem, path);
  await firstSegment(fileSystem, path, identity, options);
  await removeMark(fileSystem, directory, status);
  await status.change(({ hardState: { term, vote }, removedEnd, incarnation }) => ({
    ...INITIAL_STATUS,
    hardState: { term, vote, commitIndex: 0 },
    isRemoved: true,
    removedEnd,
    incarnation,
  }));
}

/** Removes what this package has put into the directory of a log's segments. */
export async function removeSegments(fileSystem: FileSystem, path: string): Promise<void> {
  const { segments, hints, broken } = await listSegments(fileSystem, path);
  for (const name of [...segments, ...hints, ...broken, NEXT_NAME, SPARE_NAME]) {
    await removeIfThere(fileSystem, join(path, name));
  }
}
