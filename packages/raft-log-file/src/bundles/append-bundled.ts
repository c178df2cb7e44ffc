import { continuing } from "@dt/raft";
import type { FileSystem } from "../file-system.ts";
import type { LogParts } from "../log-parts.ts";
import { markDamage } from "../sync/damage-mark.ts";
import { type Bundled, removeBundled } from "./bundled-file.ts";

/**
 * Gives a log that is being opened the entries that continue it, of those that a crash had left in bundles. It has the others
 * already, or has cut them away. Where the file is damaged, the log is marked as one that may have lost its end.
 */
export async function appendBundled(
  fileSystem: FileSystem,
  groupDirectory: string,
  { file, batches: bundled }: Bundled,
  { appender, segments }: Pick<LogParts, "appender" | "segments">,
): Promise<void> {
  if (bundled === null) {
    await markDamage(fileSystem, groupDirectory, { file, offset: 0, index: 0, isEndLost: true });
  }
  const batches = continuing(bundled ?? [], segments.nextIndex - 1, segments.last.lastChain);
  if (batches.length > 0) {
    const io = { term: segments.last.lastTerm, sequence: 0 };
    await new Promise<void>((resolve, reject) => {
      appender.write({ io, hardState: null, reset: null, truncateFrom: 0, batches }, (error) =>
        error === null ? resolve() : reject(error),
      );
    });
  }
  await removeBundled(fileSystem, groupDirectory);
}
