import { setImmediate as nextTurn } from "node:timers/promises";
import { MONITOR_COMMANDS } from "@dt/cluster/internal";
import type { RaftServer, RaftServerDeps } from "@dt/raft";
import { addService } from "@dt/rpc";
import type { ServerConfig } from "../config/server-config.ts";
import {
  MonitorDefinition,
  type LoadReply,
  type LoadRequest,
  type MetricsReply,
} from "../gen/monitor.ts";
import { negotiate, PLAIN_TEXT } from "../metrics/exposition.ts";
import { NodeMetrics, type MetricSources } from "../metrics/node-metrics.ts";
import type { LoadCopies } from "./console/load/load-copies.ts";
import { MessageCount, type LoadHistory } from "./console/load/load-history.ts";
import { OffsetHistory } from "./console/queue/offset-history.ts";
import type { Login } from "./console/session-login.ts";
import { describeChecks, readiness, type Check, type Phase } from "./health.ts";
import { HttpError } from "./http-error.ts";
import { nodeViewHandler, partitionsOf } from "./node-view.ts";
import type { HttpResponse } from "./response.ts";
import type { Query, Route } from "./route.ts";

/** Serves a node's liveness and readiness probes and its metrics. */
export class Monitor {
  readonly #metrics = new NodeMetrics();
  readonly #login: Login;
  /** Null while the console is off. */
  readonly #load: LoadHistory | null;
  /** Copies of the other nodes' load. Null while the console is off. */
  copies: LoadCopies | null = null;
  #offsets: OffsetHistory | null = null;
  /** The group that determines readiness. */
  readonly #groupId: number;
  #sources: MetricSources | null = null;
  #phase: Phase = "starting";
  /** The scrapes that start in the next event loop turn, by content type. All requests of a turn share one. */
  readonly #scrapes = new Map<string, Promise<Buffer>>();

  constructor(groupId: number, login: Login, load: LoadHistory | null = null) {
    this.#groupId = groupId;
    this.#load = load;
    this.#login = login;
  }

  get routes(): [string, Route][] {
    return [
      ["/livez", { GET: ({ parameters }) => probe("livez", [RUNNING], parameters) }],
      ["/readyz", { GET: ({ parameters }) => probe("readyz", this.#readiness(), parameters) }],
      ["/metrics", { GET: (query) => this.#serveMetrics(query) }],
    ];
  }

  /** Dependencies that make a raft server report to this monitor. */
  get raftDeps(): Pick<RaftServerDeps, "interceptors" | "meter"> {
    const { calls, meter } = this.#metrics;
    const load = this.#load === null ? [] : [this.#load];
    return { interceptors: [calls, meter, ...load], meter };
  }

  /** Returns the configuration with log flushes reported to this monitor. */
  measured(config: ServerConfig): ServerConfig {
    const { onFlush } = this.#metrics.meter;
    return { ...config, storage: { ...config.storage, onFlush } };
  }

  watch(sources: MetricSources): void {
    const { raft } = sources;
    this.#sources = sources;
    if (this.#load !== null) {
      const groups = (): ReturnType<RaftServer["groups"]> => raft.groups();
      const messages = new MessageCount(groups);
      this.#load.countMessages = () => messages.take();
      this.#offsets = new OffsetHistory(groups);
    }
    const metrics = async (): Promise<MetricsReply> => ({
      text: PLAIN_TEXT.write(await this.#metrics.collect(sources)),
    });
    const load = async ({ afterSlot, copies }: LoadRequest): Promise<LoadReply> => ({
      slots: [
        ...(copies ? (this.copies?.all ?? []) : []),
        ...(this.#load?.after(afterSlot) ?? []).map((slot) => ({
          slot: slot.slot,
          reads: [...slot.reads],
          writes: [...slot.writes],
          produced: [...slot.produced],
          messages: slot.messages,
          nodeId: 0,
        })),
      ],
    });
    const look = nodeViewHandler(sources, this.#offsets);
    const handlers = { metrics, load, look, partitions: partitionsOf(raft) };
    addService(raft.rpc.commands, MonitorDefinition, handlers, { commands: MONITOR_COMMANDS });
  }

  /** The node is ready only while it is serving. It keeps responding until `close`. */
  enter(phase: Phase): void {
    this.#phase = phase;
  }

  close(): void {
    this.#metrics.close();
    this.#load?.close();
    this.copies?.close();
    this.#offsets?.close();
  }

  #readiness(): Check[] {
    const groups = this.#sources?.raft.groups() ?? [];
    const group = groups.find(({ groupId }) => groupId === this.#groupId) ?? null;
    return readiness(group, this.#phase);
  }

  async #serveMetrics({ request }: Query): Promise<HttpResponse> {
    await this.#login.identify(request);
    if (this.#sources === null) {
      throw new HttpError("DT_HTTP_STARTING", "the node is starting");
    }
    const format = negotiate(request.headers.accept);
    const { contentType } = format;
    const sources = this.#sources;
    let scrape = this.#scrapes.get(contentType);
    if (scrape === undefined) {
      scrape = nextTurn()
        .finally(() => this.#scrapes.delete(contentType))
        .then(async () => Buffer.from(format.write(await this.#metrics.collect(sources))));
      this.#scrapes.set(contentType, scrape);
    }
    return { status: 200, contentType, body: await scrape, isEssential: true };
  }
}

/** Any response proves that the process is alive. */
const RUNNING: Check = { name: "process", problem: null };

function probe(name: string, checks: readonly Check[], parameters: URLSearchParams): HttpResponse {
  const isPassed = checks.every(({ problem }) => problem === null);
  const body = describeChecks(name, checks, parameters.has("verbose"));
  return { status: isPassed ? 200 : 503, body };
}
