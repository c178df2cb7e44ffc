import { readFileSync } from "node:fs";
import type { Socket } from "node:net";

/** File descriptors reserved for uses other than connections, such as the next log segment. */
const RESERVED_FILES = 64;
/** The fraction of the reserve that connections may use briefly to receive their rejection. */
const REJECTION_SHARE = 0.25;

/** Read lazily, because the process may change its limit at startup. */
let limit: number | null = null;

/** The process's limit on open files, cached on first use. Infinity if unknown. */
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

/** The fallback for systems without `/proc`. */
export function limitOfReport(): number {
  const report = process.report as typeof process.report & { excludeNetwork: boolean };
  const { excludeNetwork } = report;
  // Otherwise the report blocks the process while it looks up the names of both ends of each socket.
  report.excludeNetwork = true;
  try {
    const { userLimits } = report.getReport() as {
      readonly userLimits?: { readonly open_files?: { readonly soft: number | "unlimited" } };
    };
    const soft = userLimits?.open_files?.soft;
    return typeof soft === "number" ? soft : Infinity;
  } finally {
    report.excludeNetwork = excludeNetwork;
  }
}

/** How to treat a new connection, given the remaining file descriptors. */
export type Room = "serve" | "reject" | "drop";

/**
 * Estimates the number of open files from the socket's descriptor, since the system assigns the
 * lowest free one. Assumes that there is room if the descriptor or the limit is unknown.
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
  return number <= firstReserved + reserved * REJECTION_SHARE ? "reject" : "drop";
}
