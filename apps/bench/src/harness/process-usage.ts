import { readFileSync } from "node:fs";
import { cpus } from "node:os";
import type { Scalar } from "./report.ts";
import { rounded } from "./statistics.ts";

/** Of the kernel's clock in /proc, on every Linux that Node runs on. */
const TICKS_PER_SECOND = 100;

/** Processor time that the processes have used so far, in seconds; null where the system does not tell. */
export function processorSeconds(pids: readonly number[]): number | null {
  let ticks = 0;
  for (const pid of pids) {
    try {
      const stat = readFileSync(`/proc/${pid}/stat`, "utf8");
      // The name in parentheses may hold spaces; user and system time are the 12th and 13th field behind it.
      const fields = stat.slice(stat.lastIndexOf(")") + 2).split(" ");
      ticks += Number(fields[11]) + Number(fields[12]);
    } catch {
      // Another system, or a process that has been killed: there is no figure then.
      return null;
    }
  }
  return ticks / TICKS_PER_SECOND;
}

/** The most memory that one of the processes has had so far; null where the system does not tell. */
function peakMiB(pids: readonly number[]): number | null {
  try {
    const peaks = pids.map((pid) =>
      /^VmHWM:\s*(\d+) kB$/mu.exec(readFileSync(`/proc/${pid}/status`, "utf8")),
    );
    const kiB = Math.max(...peaks.map((peak) => Number(peak?.[1])));
    return Number.isFinite(kiB) ? Math.round(kiB / 1024) : null;
  } catch {
    // As above.
    return null;
  }
}

/** Measures which share of a core each side uses. */
export class ProcessorShare {
  readonly #pids: readonly number[];
  readonly #startSeconds: number | null;
  readonly #startMs: number;

  constructor(pids: readonly number[]) {
    this.#pids = pids;
    this.#startSeconds = processorSeconds(pids);
    this.#startMs = performance.now();
  }

  /** Processor time used since the start, in seconds; null when not known. */
  seconds(): number | null {
    const seconds = processorSeconds(this.#pids);
    return seconds === null || this.#startSeconds === null ? null : seconds - this.#startSeconds;
  }

  /** Cores used since the start, with two digits; null when not known. */
  cores(): number | null {
    const seconds = this.seconds();
    if (seconds === null) {
      return null;
    }
    const cores = (seconds * 1000) / (performance.now() - this.#startMs);
    return rounded(cores);
  }
}

/** Who uses the processors during a measurement, in cores. A figure counts where `othersCores` is small. */
export class MachineShare {
  readonly #servers: readonly number[];
  readonly #client = new ProcessorShare([process.pid]);
  readonly #server: ProcessorShare;
  readonly #startMs = performance.now();
  readonly #startBusyMs = busyMs();

  /** `servers` are the processes under test; none when they run elsewhere. */
  constructor(servers: readonly number[]) {
    this.#servers = servers;
    this.#server = new ProcessorShare(servers);
  }

  /** Cores that other programs used; 0 where that is not known. */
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

/** Of all processors, since the machine has started. */
function busyMs(): number {
  return cpus().reduce(
    (sum, { times }) => sum + times.user + times.nice + times.sys + times.irq,
    0,
  );
}

const PAGE_BYTES = 4096;

/** Memory of the largest of these processes, in bytes; null where the system does not tell. */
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
