import { setTimeout as pause } from "node:timers/promises";
import type { NodeClient } from "@dt/cluster/internal";
import { ReleaseKeys } from "@dt/kv/internal";
import type { Logger } from "pino";
import { metric } from "../../metrics/definitions.ts";
import type { Family } from "../../metrics/family.ts";
import type { Admission } from "../console/admission.ts";
import { HttpError } from "../http-error.ts";
import type { HttpResponse } from "../response.ts";
import type { Query, Route } from "../route.ts";
import { keyOf } from "../tree/key-path.ts";
import type { OpenWatches } from "../tree/open-watches.ts";
import type { ReleaseFormat } from "./release-formats.ts";
import { noQuorum, noRelease, ReleaseReader, type Check } from "./release-reader.ts";
import { parsePoll, type PollRequest } from "./release-request.ts";
import { springEnvironment } from "./spring-environment.ts";

/** A waiting request is checked this often. That renews its instance record, and detects an outage or a revoked login. */
const RECHECK_MS = 10_000;
/** A waiting request that has a stale release checks this often whether the quorum is back. */
const STALE_RECHECK_MS = 1000;
/** The most requests in flight, apart from long polls. */
const MAX_REQUESTS = 256;
/** The estimated memory of a wait, without the request's head. `http.maxConnections` bounds the memory of its connection. */
const POLL_BYTES = 4 << 10;
const NOT_MODIFIED = 304;

const MEDIA_TYPES: Readonly<Record<ReleaseFormat, string>> = {
  json: "application/json",
  yaml: "application/yaml",
  toml: "application/toml",
  env: "text/plain",
  properties: "text/plain",
};

const STALE = { "Dt-Stale": "true" };

/** A response, and the revisions of the assignments that it reflects. */
interface Checked extends HttpResponse {
  readonly revisions: readonly number[];
  readonly isStale: boolean;
}

/** Serves releases to applications without a dt client. */
export class ReleaseRoutes {
  readonly #watches: OpenWatches;
  readonly #reader: ReleaseReader;
  #requests = 0;
  #staleResponses = 0;

  /** A long poll occupies one slot of `watches`. */
  constructor(admission: Admission, client: NodeClient, watches: OpenWatches, logger: Logger) {
    this.#watches = watches;
    this.#reader = new ReleaseReader(admission, client, logger);
  }

  get routes(): [string, Route][] {
    return [
      ["/v1/config/", { GET: async (query) => this.#mark(await this.#poll(query)) }],
      ["/v1/spring/", { GET: (query) => this.#limit(() => this.#spring(query)) }],
    ];
  }

  get metrics(): Family[] {
    const { waiting } = this.#reader.assignments;
    return [
      metric("dt_config_waiting_polls", waiting),
      metric("dt_config_stale_responses_total", this.#staleResponses),
    ];
  }

  close(): void {
    this.#reader.close();
  }

  async #spring(query: Query): Promise<HttpResponse> {
    return this.#mark(await springEnvironment(this.#reader, query));
  }

  #mark(response: HttpResponse & { readonly isStale: boolean }): HttpResponse {
    this.#staleResponses += Number(response.isStale);
    return response.isStale
      ? { ...response, headers: { ...response.headers, ...STALE } }
      : response;
  }

  /** Every response follows a linearizable read or is marked as stale, so a 304 never hides an outage. */
  async #poll(query: Query): Promise<Checked> {
    const { signal } = query;
    const request = parsePoll(query);
    const keys = new ReleaseKeys(keyOf(query.rest));
    if (request.waitMs === 0 || request.known.length === 0) {
      return this.#limit(() => this.#check(query, keys, request, "single"));
    }
    const all = [...request.bases, keys];
    const endMs = performance.now() + request.waitMs;
    await this.#reader.assignments.afterWoken();
    for (let hasSlot = false; ; hasSlot = true) {
      const checked = await this.#check(query, keys, request, hasSlot ? "again" : "first");
      const leftMs = Math.ceil(endMs - performance.now());
      if (checked.status !== NOT_MODIFIED || leftMs <= 0) {
        return checked;
      }
      // Only a request that must wait takes a slot, so an outdated instance gets its release from a full node.
      if (!hasSlot) {
        this.#watches.take(signal);
        await query.memory.reserve("watches", all.length * POLL_BYTES + headBytes(query));
      }
      const { revisions, isStale } = checked;
      const ms = Math.min(leftMs, isStale ? STALE_RECHECK_MS : RECHECK_MS);
      await (isStale
        ? pause(ms, null, { signal })
        : this.#reader.assignments.changed(all, revisions, ms, signal).catch((error: unknown) =>
            // The next check shows whether the cluster is unavailable.
            request.allowsStale ? pause(STALE_RECHECK_MS, null, { signal }) : Promise.reject(error),
          ));
      signal.throwIfAborted();
    }
  }

  async #check(
    query: Query,
    keys: ReleaseKeys,
    request: PollRequest,
    check: Check,
  ): Promise<Checked> {
    const access = await this.#reader.admit(query.request, request);
    const { isStale } = access;
    const served = await this.#reader.read(access, keys, request, check);
    const isKnown = request.known.some((each) => each.etag === served?.etag);
    // The client may have a newer release than this node.
    if (isStale && (served === null || (request.known.length > 0 && !isKnown))) {
      throw noQuorum();
    }
    if (served === null) {
      throw noRelease(keys.namespace);
    }
    return {
      status: isKnown ? NOT_MODIFIED : 200,
      body: isKnown ? "" : served.body,
      contentType: `${MEDIA_TYPES[request.style.format]}; charset=utf-8`,
      headers: { ETag: served.etag, "Dt-Release": String(served.release) },
      revisions: served.revisions,
      isStale,
    };
  }

  async #limit<T>(run: () => Promise<T>): Promise<T> {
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

/** The request holds its path and headers both as received and parsed. */
function headBytes({ request }: Query): number {
  return 2 * request.rawHeaders.reduce((sum, text) => sum + text.length, request.url?.length ?? 0);
}
