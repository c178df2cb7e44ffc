// Hot path with metrics: per request and call. No closures.
import { is } from "@dt/codec/internal";
import { forget } from "../util/is-promise.ts";
import { CALLBACK, checkOptions } from "../util/option-check.ts";
import { Status, statusName } from "../wire/status.ts";
import { BUCKET_SECONDS, LatencyHistogram } from "./latency-histogram.ts";
import type { CallContext } from "./call-context.ts";
import type { IncomingRequest, RequestContext } from "../api.ts";
import type { Interceptor } from "./interceptor.ts";

/** Options of `RpcMetrics`. */
export interface MetricsOptions {
  /** The prefix of the metric names. Default: "dt_rpc". */
  readonly prefix?: string;
  /** Returns the value of the `command` label. Default: the command number. */
  readonly commandName?: (command: number) => string;
}

/** One sample of a metric. `metricName` names the series within a histogram. */
export interface MetricValue {
  readonly value: number;
  readonly labels: Readonly<Record<string, string | number>>;
  readonly metricName?: string;
}

/**
 * A metric for a Prometheus registry. Pass it to `registry.registerMetric` of prom-client, which
 * calls `get` on each scrape.
 */
export interface Metric {
  readonly name: string;
  readonly help: string;
  readonly type: "counter" | "histogram" | "gauge";
  readonly aggregator: "sum";
  get(): Promise<{
    readonly name: string;
    readonly help: string;
    readonly type: "counter" | "histogram" | "gauge";
    readonly aggregator: "sum";
    readonly values: MetricValue[];
  }>;
  reset(): void;
}

/** The measurements of one command. */
class CommandSeries {
  readonly command: number;
  /** The name of a typed method, or null. */
  readonly method: string | null;
  latency = new LatencyHistogram();
  /** Failure counts by outcome. */
  readonly failures = new Map<string, number>();
  started = 0;
  failed = 0;
  inFlight = 0;

  constructor(command: number, method: string | null) {
    this.command = command;
    this.method = method;
  }

  begin(): void {
    this.started++;
    this.inFlight++;
  }

  /** `failure` is null on success. */
  end(failure: string | null, durationMs: number): void {
    this.inFlight--;
    this.latency.record(durationMs / 1000);
    if (failure !== null) {
      this.failures.set(failure, (this.failures.get(failure) ?? 0) + 1);
      this.failed++;
    }
  }

  /** The count of each outcome. */
  *outcomes(): Iterable<readonly [string, number]> {
    const succeeded = this.latency.count - this.failed;
    if (succeeded > 0) {
      yield [statusName(Status.ok), succeeded];
    }
    yield* this.failures;
  }

  /** Keeps the in-flight count. */
  reset(): void {
    this.latency = new LatencyHistogram();
    this.failures.clear();
    this.started = 0;
    this.failed = 0;
  }
}

/** Keyed by method name, or else by command number. Different groups may use one number for different methods. */
class SeriesTable {
  readonly #series = new Map<number | string, CommandSeries>();
  /** Cached, because consecutive requests often have the same command. */
  #last: CommandSeries | null = null;

  find(command: number, method: string | null): CommandSeries {
    const last = this.#last;
    if (last !== null && last.command === command && last.method === method) {
      return last;
    }
    const key = method ?? command;
    let one = this.#series.get(key);
    if (one === undefined) {
      one = new CommandSeries(command, method);
      this.#series.set(key, one);
    }
    this.#last = one;
    return one;
  }

  all(): Iterable<CommandSeries> {
    return this.#series.values();
  }

  reset(): void {
    this.#last = null;
    for (const [key, one] of this.#series) {
      if (one.inFlight === 0) {
        this.#series.delete(key);
      } else {
        one.reset();
      }
    }
  }
}

/**
 * An interceptor that counts requests and calls by command and outcome, and measures their latency.
 * Several servers and clients may share one instance. Label cardinality is bounded, because only
 * commands that are handled or called locally are recorded.
 *
 * - `dt_rpc_requests_total{command,status}`: completed requests
 * - `dt_rpc_request_seconds{command}`: histogram of the time from a request's arrival to its response
 * - `dt_rpc_requests_in_flight{command}`: requests without a response
 * - `dt_rpc_one_ways_total{command}`: one-way messages received
 * - `dt_rpc_calls_total{command,outcome}`: completed calls; the outcome is "ok", a status or a DT_RPC code
 * - `dt_rpc_call_seconds{command}`: histogram of the time from a call's start to its outcome
 * - `dt_rpc_calls_in_flight{command}`: calls without an outcome
 *
 * Typed methods also have a `method` label, such as "examples.chat.Chat/Join".
 */
export class RpcMetrics implements Interceptor {
  readonly #prefix: string;
  readonly #commandName: (command: number) => string;
  readonly #requests = new SeriesTable();
  readonly #oneWays = new SeriesTable();
  readonly #calls = new SeriesTable();

  constructor(options: MetricsOptions = {}) {
    checkOptions(options, { prefix: is.nullable(is.string), commandName: CALLBACK });
    this.#prefix = options.prefix ?? "dt_rpc";
    this.#commandName = options.commandName ?? String;
  }

  onArrival(request: IncomingRequest): void {
    const { command, commandName, isOneWay } = request;
    if (isOneWay) {
      this.#oneWays.find(command, commandName).started++;
    } else {
      this.#requests.find(command, commandName).begin();
    }
  }

  onAnswer(
    { command, commandName }: IncomingRequest,
    status: Status,
    _code: string | null,
    durationMs: number,
  ): void {
    const failure = status === Status.ok ? null : statusName(status);
    this.#requests.find(command, commandName).end(failure, durationMs);
  }

  /** For application interceptors that delegate to this one. */
  onRequest({ request }: RequestContext): void {
    this.onArrival(request);
  }

  /** See `onRequest`. */
  onReply({ request, status, code, startedMs, endedMs }: RequestContext): void {
    this.onAnswer(request, status, code, endedMs - startedMs);
  }

  onCall(context: CallContext): void {
    this.#calls.find(context.command, context.commandName).begin();
  }

  onOutcome(context: CallContext): void {
    const { error, startedMs, commandName } = context;
    const durationMs = performance.now() - startedMs;
    this.#calls.find(context.command, commandName).end(failureOf(error), durationMs);
  }

  /** Returns the metrics to register with a Prometheus registry. */
  metrics(): Metric[] {
    const requests = this.#requests;
    const oneWays = this.#oneWays;
    const calls = this.#calls;
    return [
      this.#metric(
        "requests_total",
        "counter",
        "Completed requests.",
        requests,
        outcomes("status"),
      ),
      this.#metric(
        "request_seconds",
        "histogram",
        "Time to respond to a request.",
        requests,
        buckets,
      ),
      this.#metric(
        "requests_in_flight",
        "gauge",
        "Requests without a response.",
        requests,
        inFlight,
      ),
      this.#metric("one_ways_total", "counter", "One-way messages received.", oneWays, started),
      this.#metric("calls_total", "counter", "Completed calls.", calls, outcomes("outcome")),
      this.#metric("call_seconds", "histogram", "Time to complete a call.", calls, buckets),
      this.#metric("calls_in_flight", "gauge", "Calls that have not completed.", calls, inFlight),
    ];
  }

  #labelsOf({ command, method }: CommandSeries): Labels {
    const labels = { command: this.#nameOf(command) };
    return method === null ? labels : { ...labels, method };
  }

  /** Falls back to the number if `commandName` fails, so that one command cannot break the whole scrape. */
  #nameOf(command: number): string {
    try {
      const name: unknown = this.#commandName(command);
      if (typeof name === "string") {
        return name;
      }
      forget(name);
    } catch {
      // Treated like an invalid name.
    }
    return String(command);
  }

  #metric(
    suffix: string,
    type: Metric["type"],
    help: string,
    table: SeriesTable,
    sample: Sample,
  ): Metric {
    const name = `${this.#prefix}_${suffix}`;
    const aggregator = "sum" as const;
    const metric: Metric = {
      name,
      help,
      type,
      aggregator,
      get: () => {
        const values: MetricValue[] = [];
        for (const one of table.all()) {
          sample(values, name, this.#labelsOf(one), one);
        }
        // For OpenMetrics, prom-client strips "_total" from a counter's name and appends it to the samples.
        return Promise.resolve({ name: metric.name, help, type, aggregator, values });
      },
      reset: () => table.reset(),
    };
    return metric;
  }
}

type Labels = Readonly<Record<string, string>>;

/** Appends the samples of metric `name` for one command. */
type Sample = (values: MetricValue[], name: string, labels: Labels, series: CommandSeries) => void;

function outcomes(label: string): Sample {
  return (values, _name, labels, one) => {
    for (const [outcome, value] of one.outcomes()) {
      values.push({ value, labels: { ...labels, [label]: outcome } });
    }
  };
}

function started(values: MetricValue[], _name: string, labels: Labels, one: CommandSeries): void {
  values.push({ value: one.started, labels });
}

function inFlight(values: MetricValue[], _name: string, labels: Labels, one: CommandSeries): void {
  values.push({ value: one.inFlight, labels });
}

function buckets(values: MetricValue[], name: string, labels: Labels, one: CommandSeries): void {
  const { latency } = one;
  for (const [index, value] of latency.cumulative().entries()) {
    const le = BUCKET_SECONDS[index] ?? "+Inf";
    values.push({ value, labels: { ...labels, le }, metricName: `${name}_bucket` });
  }
  values.push({ value: latency.sumSeconds, labels, metricName: `${name}_sum` });
  values.push({ value: latency.count, labels, metricName: `${name}_count` });
}

function failureOf(error: CallContext["error"]): string | null {
  if (error === null) {
    return null;
  }
  return error.code === "DT_RPC_REMOTE" && error.status !== null
    ? statusName(error.status)
    : error.code;
}
