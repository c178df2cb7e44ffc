import type { RemovedEnd } from "@dt/raft";
import { listSegments, segmentsPath } from "../directory/log-directory.ts";
import type { FileSystem } from "../file-system.ts";
import type { LogIdentity } from "../format/log-identity.ts";
import type { Status } from "../format/status-slot.ts";
import { readMark } from "../sync/damage-mark.ts";
import { lostEnd } from "./open-log.ts";
import { hadSuccessor, recover } from "./recovery.ts";

/**
 * Where a log ends that is about to be removed: other members may count on its entries. Null where that cannot be told, since
 * the log is damaged or lacks some at its end.
 */
export async function findEnd(
  fileSystem: FileSystem,
  directory: string,
  identity: LogIdentity,
  status: Status,
): Promise<RemovedEnd | null> {
  const path = segmentsPath(directory);
  try {
    const listing = await listSegments(fileSystem, path);
    const recovering = { useHints: true, headIndex: status.headIndex };
    const recovered = await recover(fileSystem, path, listing, identity, recovering);
    const isWhole =
      recovered.damaged.length === 0 &&
      (await lostEnd(fileSystem, directory, status, recovered)) === null &&
      (await readMark(fileSystem, directory)) === null;
    const last = recovered.segments.at(-1);
    return isWhole && last !== undefined && !(await hadSuccessor(fileSystem, last))
      ? { index: last.nextIndex - 1, term: last.lastTerm }
      : null;
  } catch {
    return null; // It goes whatever is wrong with it.
  }
}
