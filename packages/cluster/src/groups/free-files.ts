import { closeSync, openSync } from "node:fs";
import { LogError } from "@dt/raft-log-file";
import { openFilesLimit } from "@dt/rpc";

/**
 * File descriptors that stay free when a group starts. Connections need them, also those of an operator, and so do the
 * running groups.
 */
const RESERVED_FILES = 256;
/** Of a small limit, this part: more than a server keeps from connections. */
const RESERVED_PART = 0.3;

/** Throws DT_LOG_NO_SPACE where one more group than those that run, and those that start now, would take some of them. */
export function requireFreeFiles(directory: string, starting: number): void {
  const limit = openFilesLimit();
  const most = limit - Math.min(RESERVED_FILES, limit * RESERVED_PART);
  // What a group keeps open, and what it hears of commits: see the limits of @dt/raft-log-file.
  const soon = 2 * starting + Math.min(1024, starting);
  if (limit !== Infinity && openFiles(directory) + soon >= most) {
    throw new LogError({ code: "DT_LOG_NO_SPACE", file: directory, lacks: "files" });
  }
}

/** The system gives each file the lowest number that is free. 0 where it cannot be known. */
function openFiles(directory: string): number {
  try {
    const number = openSync(directory, "r");
    closeSync(number);
    return number;
  } catch (error) {
    return isOutOfFiles(error) ? Infinity : 0;
  }
}

function isOutOfFiles(error: unknown): boolean {
  const { code } = error as NodeJS.ErrnoException;
  return code === "EMFILE" || code === "ENFILE";
}
