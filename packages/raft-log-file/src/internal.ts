// For the other packages of this repository. These names can change in any release.
export {
  openInMemory,
  openReadOnly,
  removeHints,
  requireIdentity,
  type ReadOnlyView,
} from "./inspect/read-only-view.ts";
export { restoreStatus } from "./inspect/restore-status.ts";
export { isOutOfFiles, isOutOfSpace } from "./log-error.ts";
export { startHistory } from "./inspect/start-history.ts";
export { backgroundOf } from "./fs/background.ts";
export { DiskDirectory } from "./testing/disk-directory.ts";
export { DiskInode } from "./testing/disk-inode.ts";
export {
  readText,
  removeIfThere,
  removeTree,
  withFile,
  writeFrom,
  writeText,
} from "./fs/file-io.ts";
export { ADOPTED_STARTS, isCopy } from "./directory/adopt-copy.ts";
export { ensureDirectory } from "./directory/log-directory.ts";
export {
  DEFAULT_FILE_LOG_OPTIONS,
  type ResolvedFileLogOptions,
  resolveFileLogOptions,
} from "./options.ts";
export { readStoredSnapshots } from "./inspect/inspect-snapshots.ts";
export { measureDisk } from "./fs/measure-disk.ts";
export { readIdentity } from "./directory/identity-file.ts";
export { discardBlank } from "./directory/discard-blank.ts";
export type { DirectoryLog } from "./directory/directory-log.ts";
