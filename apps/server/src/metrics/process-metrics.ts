import { getHeapStatistics } from "node:v8";
import type { CertificateValidity } from "../security/certificate-validity.ts";
import { counter, gauge, histogram, type Family } from "./family.ts";
import { treeMemory } from "@dt/kv";
import { LatencyHistogram, memoryBudget } from "@dt/rpc";

const INTERVAL_MS = 100;

/** Measures the event loop delay as the lateness of a timer. */
export class LoopDelay {
  readonly delays = new LatencyHistogram();
  readonly #timer: NodeJS.Timeout;
  #dueMs = performance.now() + INTERVAL_MS;

  constructor() {
    this.#timer = setInterval(() => this.#sample(performance.now()), INTERVAL_MS).unref();
  }

  close(): void {
    clearInterval(this.#timer);
  }

  #sample(nowMs: number): void {
    this.delays.record(Math.max(0, nowMs - this.#dueMs) / 1000);
    this.#dueMs = nowMs + INTERVAL_MS;
  }
}

/** Metrics of the process and its certificates. The `process_` names are the Prometheus standard ones. */
export function processMetrics(
  validities: readonly CertificateValidity[],
  { delays }: LoopDelay,
): Family[] {
  const { user, system } = process.cpuUsage();
  const { used_heap_size: usedBytes, heap_size_limit: limitBytes } = getHeapStatistics();
  return [
    gauge(
      "dt_certificate_end_timestamp_seconds",
      "Expiry of a certificate in use, in seconds since the epoch, by configuration option.",
      validities.map(({ path, toMs }) => ({ labels: { option: path }, value: toMs / 1000 })),
    ),
    histogram(
      "dt_event_loop_delay_seconds",
      "Event loop delay, which every request also waits for.",
      delays,
    ),
    gauge("dt_heap_used_bytes", "JavaScript heap in use.", usedBytes),
    gauge("dt_heap_limit_bytes", "Heap size limit, at which the process exits.", limitBytes),
    gauge(
      "dt_memory_budget_limit_bytes",
      "Size of the memory budget for clients.",
      memoryBudget.limitBytes,
    ),
    gauge(
      "dt_memory_budget_used_bytes",
      "Memory budget in use, by purpose.",
      Object.entries(memoryBudget.used).map(([use, value]) => ({ labels: { use }, value })),
    ),
    counter(
      "dt_memory_budget_exhausted_total",
      "Times that a client was delayed or rejected at the memory budget.",
      memoryBudget.exhaustedCount,
    ),
    gauge(
      "dt_tree_memory_limit_bytes",
      "Size limit of all trees on the node.",
      treeMemory.limitBytes,
    ),
    gauge(
      "dt_tree_memory_used_bytes",
      "Approximate size of all trees on the node.",
      treeMemory.usedBytes,
    ),
    counter(
      "process_cpu_seconds_total",
      "User and system CPU time of all threads.",
      (user + system) / 1e6,
    ),
    gauge(
      "process_resident_memory_bytes",
      "Resident memory, including buffers.",
      process.memoryUsage.rss(),
    ),
    gauge(
      "process_start_time_seconds",
      "Start time of the process, in seconds since the epoch.",
      performance.timeOrigin / 1000,
    ),
  ];
}
