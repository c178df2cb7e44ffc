import { getHeapStatistics } from "node:v8";
import type { CertificateValidity } from "../security/certificate-validity.ts";
import { counter, gauge, histogram, type Family } from "./family.ts";
import { LatencyHistogram } from "@dt/rpc";

const INTERVAL_MS = 100;

/** How late a timer runs: as long waits everything else that arrives at this process. */
export class LoopDelay {
  readonly delays = new LatencyHistogram();
  readonly #timer: NodeJS.Timeout;
  #dueMs = performance.now() + INTERVAL_MS;

  constructor() {
    this.#timer = setInterval(() => this.#look(performance.now()), INTERVAL_MS).unref();
  }

  close(): void {
    clearInterval(this.#timer);
  }

  #look(nowMs: number): void {
    this.delays.record(Math.max(0, nowMs - this.#dueMs) / 1000);
    this.#dueMs = nowMs + INTERVAL_MS;
  }
}

/** The process and its certificates. Names that begin with `process_` are those that all clients of Prometheus use. */
export function processMetrics(
  validities: readonly CertificateValidity[],
  { delays }: LoopDelay,
): Family[] {
  const { user, system } = process.cpuUsage();
  const { used_heap_size: usedBytes, heap_size_limit: limitBytes } = getHeapStatistics();
  return [
    gauge(
      "dt_certificate_end_timestamp_seconds",
      "When a certificate in use ends, in seconds since 1970, by the option that names it.",
      validities.map(({ path, toMs }) => ({ labels: { option: path }, value: toMs / 1000 })),
    ),
    histogram(
      "dt_event_loop_delay_seconds",
      "How late timers run: so long waits everything that arrives.",
      delays,
    ),
    gauge("dt_heap_used_bytes", "Memory that objects of the program take.", usedBytes),
    gauge("dt_heap_limit_bytes", "At this size of the heap the process ends.", limitBytes),
    counter(
      "process_cpu_seconds_total",
      "Time on a processor, in all threads.",
      (user + system) / 1e6,
    ),
    gauge(
      "process_resident_memory_bytes",
      "Memory of the process, buffers included.",
      process.memoryUsage.rss(),
    ),
    gauge(
      "process_start_time_seconds",
      "When the process began, in seconds since 1970.",
      performance.timeOrigin / 1000,
    ),
  ];
}
