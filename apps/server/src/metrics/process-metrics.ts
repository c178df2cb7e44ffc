import { getHeapStatistics } from "node:v8";
import type { CertificateValidity } from "../security/certificate-validity.ts";
import { metric } from "./definitions.ts";
import type { Family } from "./family.ts";
import { treeMemory } from "@dt/kv";
import { pooledBytes } from "@dt/raft/internal";
import { LatencyHistogram, memoryBudget } from "@dt/rpc/internal";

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
    metric(
      "dt_certificate_end_timestamp_seconds",
      validities.map(({ path, toMs }) => ({ labels: { option: path }, value: toMs / 1000 })),
    ),
    metric("dt_event_loop_delay_seconds", delays),
    metric("dt_heap_used_bytes", usedBytes),
    metric("dt_heap_limit_bytes", limitBytes),
    metric("dt_memory_budget_limit_bytes", memoryBudget.limitBytes),
    metric(
      "dt_memory_budget_used_bytes",
      Object.entries(memoryBudget.used).map(([use, value]) => ({ labels: { use }, value })),
    ),
    metric("dt_memory_budget_exhausted_total", memoryBudget.exhaustedCount),
    metric("dt_buffer_pool_bytes", pooledBytes()),
    metric("dt_tree_memory_limit_bytes", treeMemory.limitBytes),
    metric("dt_tree_memory_used_bytes", treeMemory.usedBytes),
    metric("process_cpu_seconds_total", (user + system) / 1e6),
    metric("process_resident_memory_bytes", process.memoryUsage.rss()),
    metric("process_start_time_seconds", performance.timeOrigin / 1000),
  ];
}
