import { readFileSync } from "node:fs";
import { cpus } from "node:os";
import type { Scalar } from "./report.ts";
import { rounded } from "./statistics.ts";

/** The unit of CPU times in /proc, on every Linux platform that Node supports. */
const TICKS_PER_SECOND = 100;

/** Returns the total CPU time of the processes in seconds, or null if it is unavailable. */
export function processorSeconds(pids: readonly number[]): number | null {
  let ticks = 0;
  for (const pid of pids) {
    try {
      const stat = readFileSync(`/proc/${pid}/stat`, "utf8");
      // The name in parentheses may contain spaces. User and system time are the 12th and 13th fields after it.
      const fields = stat.slice(stat.lastIndexOf(")") + 2).split(" ");
      ticks += Number(fields[11]) + Number(fields[12]);
    } catch {
      // Not Linux, or the process has been killed.
      return null;
    }
  }
  return ticks / TICKS_PER_SECOND;
}

/** Returns the highest peak resident memory among the processes, or null if it is unavailable. */
export function peakMiB(pids: readonly number[]): number | null {
  try {
    const peaks = pids.map((pid) =>
      /^VmHWM:\s*(\d+) kB$/mu.exec(readFileSync(`/proc/${pid}/status`, "utf8")),
    );
    const kiB = Math.max(...peaks.map((peak) => Number(peak?.[1])));
    return Number.isFinite(kiB) ? Math.round(kiB / 1024) : null;
  } catch {
    // Not Linux, or the process has been killed.
    return null;
  }
}

/** Measures the CPU usage of a set of processes. */
export class ProcessorShare {
  readonly #pids: readonly number[];
  readonly #startSeconds: number | null;
  readonly #startMs: number;

  constructor(pids: readonly number[]) {
    this.#pids = pids;
    this.#startSeconds = processorSeconds(pids);
    this.#startMs = performance.now();
  }

  /** CPU time since the start in seconds, or null if unknown. */
  seconds(): number | null {
    const seconds = processorSeconds(this.#pids);
    return seconds === null || this.#startSeconds === null ? null : seconds - this.#startSeconds;
  }

  /** Average cores used since the start, to two decimals, or null if unknown. */
  cores(): number | null {
    const seconds = this.seconds();
    if (seconds === null) {
      return null;
    }
    const cores = (seconds * 1000) / (performance.now() - this.#startMs);
    return rounded(cores);
  }
}

/**
 * Splits the CPU usage during a measurement into client, servers and others. A result is reliable
 * only if `othersCores` is small.
 */
export class MachineShare {
  readonly #servers: readonly number[];
  readonly #client = new ProcessorShare([process.pid]);
  readonly #server: ProcessorShare;
  readonly #startMs = performance.now();
  readonly #startBusyMs = busyMs();

  /** `servers` are the processes under test. It is empty if they run elsewhere. */
  constructor(servers: readonly number[]) {
    this.#servers = servers;
    this.#server = new ProcessorShare(servers);
  }

  /** Cores used by other programs, or 0 if unknown. */
  othersCores(): number {
    return Number(this.toExtra()["othersCores"] ?? 0);
  }

  toExtra(): Readonly<Record<string, Scalar>> {
    const clientCores = this.#client.cores();
    const serverCores = this.#servers.length === 0 ? null : this.#server.cores();
    const busy = (busyMs() - this.#startBusyMs) / (performance.now() - this.#startMs);
    const others = busy - (clientCores ?? 0) - (serverCores ?? 0);
    const othersCores = clientCores === null ? null : Math.max(0, rounded(others));
    return { clientCores, serverCores, othersCores, serverMiB: peakMiB(this.#servers) };
  }
}

/** The busy time of all CPUs since boot. */
function busyMs(): number {
  return cpus().reduce(
    (sum, { times }) => sum + times.user + times.nice + times.sys + times.irq,
    0,
  );
}

const PAGE_BYTES = 4096;

/** Returns the resident memory of the largest process in bytes, or null if it is unavailable. */
export function largestMemory(pids: readonly number[]): number | null {
  try {
    const pages = pids.map((pid) =>
      Number(readFileSync(`/proc/${pid}/statm`, "utf8").split(" ")[1]),
    );
    return Math.max(...pages) * PAGE_BYTES;
  } catch {
    return null;
  }
}

/** Like `largestMemory`, in MiB. */
export function largestMiB(pids: readonly number[]): number | null {
  const bytes = largestMemory(pids);
  return bytes === null ? null : Math.round(bytes / 2 ** 20);
}
