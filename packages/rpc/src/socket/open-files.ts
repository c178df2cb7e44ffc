import { readFileSync } from "node:fs";
import type { Socket } from "node:net";

/** Files that stay free for what a process opens besides connections, such as the next segment of a log. */
const RESERVED_FILES = 64;
/** This part of them may be taken for a moment, by connections that are told why they are refused. */
const PART_FOR_REFUSALS = 0.25;

/** Null until it is asked for: the process may change it before. */
let limit: number | null = null;

/** How many files this process may have open, as it was when first asked for; Infinity where the system does not tell. */
export function openFilesLimit(): number {
  limit ??= readLimit();
  return limit;
}

function readLimit(): number {
  try {
    const line = /^Max open files +(\d+)/mu.exec(readFileSync("/proc/self/limits", "utf8"));
    return line === null ? Infinity : Number(line[1]);
  } catch {
    return limitOfReport();
  }
}

/** What systems without `/proc` tell. */
function limitOfReport(): number {
  const { userLimits } = process.report.getReport() as {
    readonly userLimits?: { readonly open_files?: { readonly soft: number | "unlimited" } };
  };
  const soft = userLimits?.open_files?.soft;
  return typeof soft === "number" ? soft : Infinity;
}

/** What may be done with a new connection, by the files that the process can still open. */
export type Room = "serve" | "refuse" | "drop";

/**
 * The system gives each file the lowest number that is free: that of a new socket tells how many the process has open.
 * Where the number or the limit is not known, there is room.
 */
export function roomFor(socket: Socket): Room {
  const { _handle: handle } = socket as { _handle?: { readonly fd?: number } | null };
  const number = handle?.fd ?? -1;
  const most = openFilesLimit();
  const reserved = Math.min(RESERVED_FILES, most >> 2);
  const firstReserved = most - reserved;
  if (number <= firstReserved) {
    return "serve";
  }
  return number <= firstReserved + reserved * PART_FOR_REFUSALS ? "refuse" : "drop";
}
