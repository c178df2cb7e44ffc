import { closeSync, openSync } from "node:fs";
import { LogError } from "@dt/raft-log-file";
import { isOutOfFiles } from "@dt/raft-log-file/internal";
import { openFilesLimit } from "@dt/rpc/internal";

/**
 * File descriptors that must remain free after a group starts. Running groups and connections,
 * including an operator's, need them.
 */
const RESERVED_FILES = 256;
/**
 * The fraction that is reserved if the limit is small. It exceeds the fraction that a server
 * withholds from connections.
 */
const RESERVED_PART = 0.3;

/**
 * Throws DT_LOG_NO_SPACE if one more group, on top of the running and starting ones, would use reserved descriptors.
 */
export function requireFreeFiles(directory: string, starting: number): void {
  const limit = openFilesLimit();
  const most = limit - Math.min(RESERVED_FILES, limit * RESERVED_PART);
  // The files that each group keeps open, and those for its commit index. See the limits of @dt/raft-log-file.
  const soon = 2 * starting + Math.min(1024, starting);
  if (limit !== Infinity && openFiles(directory) + soon >= most) {
    throw new LogError({ code: "DT_LOG_NO_SPACE", file: directory, lacks: "files" });
  }
}

/** Estimates the number of open files from the lowest free descriptor, which `open` returns. 0 if unknown. */
function openFiles(directory: string): number {
  try {
    const number = openSync(directory, "r");
    closeSync(number);
    return number;
  } catch (error) {
    return isOutOfFiles(error) ? Infinity : 0;
  }
}
