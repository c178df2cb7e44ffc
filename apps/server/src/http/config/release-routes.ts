import type { NodeClient } from "@dt/cluster/internal";
import { PollingInstance } from "@dt/kv/internal";
import type { Logger } from "pino";
import type { Admission } from "../console/admission.ts";
import { HttpError } from "../http-error.ts";
import type { HttpResponse } from "../response.ts";
import type { Query, Route } from "../route.ts";
import { keyOf } from "../tree/key-path.ts";
import type { OpenWatches } from "../tree/open-watches.ts";
import type { ReleaseFormat } from "./release-formats.ts";
import { noRelease, ReleaseReader } from "./release-reader.ts";
import { parsePoll, type PollRequest } from "./release-request.ts";
import { springEnvironment } from "./spring-environment.ts";

/** A waiting request is checked this often. That renews its instance record, and detects an outage or a revoked login. */
const RECHECK_MS = 10_000;
/** The most requests in flight, apart from long polls. */
const MAX_REQUESTS = 256;
/** The estimated memory of a waiting request. */
const POLL_BYTES = 16 << 10;
const NOT_MODIFIED = 304;

const MEDIA_TYPES: Readonly<Record<ReleaseFormat, string>> = {
  json: "application/json",
  yaml: "application/yaml",
  toml: "application/toml",
  env: "text/plain",
  properties: "text/plain",
};

/** A response, and the revision of the assignment that it reflects. */
interface Checked extends HttpResponse {
  readonly revision: number;
}

/** Serves releases to applications without a dt client. */
export class ReleaseRoutes {
  readonly #admission: Admission;
  readonly #client: NodeClient;
  readonly #watches: OpenWatches;
  readonly #reader: ReleaseReader;
  #requests = 0;

  /** A long poll occupies one slot of `watches`. */
  constructor(admission: Admission, client: NodeClient, watches: OpenWatches, logger: Logger) {
    this.#admission = admission;
    this.#client = client;
    this.#watches = watches;
    this.#reader = new ReleaseReader(client, logger);
  }

  get routes(): [string, Route][] {
    return [
      ["/v1/config/", { GET: (query) => this.#poll(query) }],
      ["/v1/spring/", { GET: (query) => this.#limit(() => this.#spring(query)) }],
    ];
  }

  close(): void {
    this.#reader.close();
  }

  async #spring(query: Query): Promise<HttpResponse> {
    const admitted = await this.#admission.admit(query.request);
    return springEnvironment(this.#client.tree, this.#reader, admitted, query);
  }

  /** Every response follows a linearizable read, so a 304 never hides an outage. */
  async #poll(query: Query): Promise<HttpResponse> {
    const request = parsePoll(query);
    const polling = new PollingInstance(keyOf(query.rest), request.instance);
    const check = (): Promise<Checked> => this.#check(query, polling, request);
    if (request.waitMs === 0 || request.known.length === 0) {
      return this.#limit(check);
    }
    const endMs = performance.now() + request.waitMs;
    this.#watches.take(query.signal);
    await query.memory.reserve("watches", POLL_BYTES);
    for (;;) {
      const checked = await check();
      const leftMs = Math.ceil(endMs - performance.now());
      if (checked.status !== NOT_MODIFIED || leftMs <= 0) {
        return checked;
      }
      await this.#wait(polling, checked.revision, Math.min(leftMs, RECHECK_MS), query.signal);
      query.signal.throwIfAborted();
    }
  }

  async #check(query: Query, polling: PollingInstance, request: PollRequest): Promise<Checked> {
    const admitted = await this.#admission.admit(query.request);
    const served = await this.#reader.read(admitted, polling, request);
    if (served === null) {
      throw noRelease(polling.keys.namespace);
    }
    const { body, etag, release, revision } = served;
    const isKnown = request.known.some((each) => each.etag === etag);
    return {
      ...(isKnown ? { status: NOT_MODIFIED, body: "" } : { status: 200, body }),
      contentType: `${MEDIA_TYPES[request.style.format]}; charset=utf-8`,
      headers: { ETag: etag, "Dt-Release": String(release) },
      revision,
    };
  }

  async #wait(
    polling: PollingInstance,
    revision: number,
    ms: number,
    gone: AbortSignal,
  ): Promise<void> {
    const { tree } = this.#client;
    const elapsed = new AbortController();
    const timer = setTimeout(() => elapsed.abort(), ms);
    try {
      await polling.changed(tree, revision, AbortSignal.any([gone, elapsed.signal]));
    } finally {
      clearTimeout(timer);
    }
  }

  async #limit(run: () => Promise<HttpResponse>): Promise<HttpResponse> {
    if (this.#requests >= MAX_REQUESTS) {
      throw new HttpError("DT_HTTP_BUSY", "too many requests", { "Retry-After": "1" });
    }
    this.#requests++;
    try {
      return await run();
    } finally {
      this.#requests--;
    }
  }
}
