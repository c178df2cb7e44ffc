import type { KvChange, KvEvent, KvWatch } from "@dt/kv";
import type { EtcdCaller } from "../etcd-host.ts";
import { EtcdError, GrpcStatus, toEtcdError } from "../protocol/etcd-error.ts";
import type { Plain } from "../protocol/messages.ts";
import { allowsAll, callerOf, denied, type EtcdOrigin, type RequiredPermission } from "./auth.ts";
import { commonBegin, isWithin, toSpan, type KeySpan, type SpanFields } from "./key-range.ts";
import { toRead } from "./required-permissions.ts";
import { isReplaced, toBytes, toKeyValue, type EtcdStore } from "./store.ts";

export interface WatchCreateRequest extends SpanFields {
  readonly start_revision?: string;
  readonly progress_notify?: boolean;
  readonly filters?: readonly ("NOPUT" | "NODELETE")[];
  readonly prev_kv?: boolean;
  readonly watch_id?: string;
}

export interface WatchRequest {
  readonly create_request?: WatchCreateRequest;
  readonly cancel_request?: { readonly watch_id?: string };
  readonly progress_request?: Plain;
}

/** Resolves when the client can accept more. */
type Send = (response: Plain) => Promise<void>;

interface ServedWatch {
  readonly end: AbortController;
  readonly caller: EtcdCaller;
  readonly needs: readonly RequiredPermission[];
  /** All events up to this revision have been sent or precede the watch's start. */
  revision: number;
}

/** An empty store has revision 1. */
const FIRST_WRITE = 2;
/** The watch ID in responses for the whole stream or for a watch that was not created. */
const NO_WATCH = -1;
/** Replaces an empty watch key. */
const SMALLEST_KEY = Buffer.of(0);

/** The watches of one stream. */
export class WatchSession {
  readonly #store: EtcdStore;
  readonly #origin: EtcdOrigin;
  readonly #send: Send;
  readonly #watches = new Map<number, ServedWatch>();
  readonly #review = (): void => this.#endDenied();
  /** For each pending progress request, the revision that all watches must reach before the response. */
  readonly #awaited: number[] = [];
  #nextId = 0;
  /** The newest revision for which events were sent. */
  #sentRevision = 0;

  constructor(store: EtcdStore, origin: EtcdOrigin, send: Send) {
    this.#store = store;
    this.#origin = origin;
    this.#send = send;
    store.host.access.onChange.add(this.#review);
  }

  async take(request: WatchRequest): Promise<void> {
    if (request.create_request !== undefined) {
      await this.#create(request.create_request);
    } else if (request.cancel_request !== undefined) {
      await this.#cancel(Number(request.cancel_request.watch_id ?? 0));
    } else if (request.progress_request !== undefined) {
      await this.#promiseProgress();
    }
  }

  close(): void {
    this.#store.host.access.onChange.delete(this.#review);
    this.#watches.forEach(({ end }) => end.abort());
    this.#watches.clear();
  }

  /** An invalid watch is reported as created and canceled. The other watches on the stream continue. */
  async #create(asked: WatchCreateRequest): Promise<void> {
    const request = (asked.key?.length ?? 0) > 0 ? asked : { ...asked, key: SMALLEST_KEY };
    const caller = await callerOf(this.#store, this.#origin).catch((error: unknown) => {
      if (error instanceof EtcdError && error.status === GrpcStatus.unauthenticated) {
        return error;
      }
      throw error;
    });
    if (caller instanceof EtcdError) {
      // The token has expired since the stream was opened.
      const reason = `rpc error: code = Unauthenticated desc = ${caller.message}`;
      await this.#reject(NO_WATCH, reason);
      return;
    }
    const needs = toRead(request);
    await this.#store.client();
    if (!allowsAll(this.#store, caller, needs)) {
      await this.#reject(request.watch_id, denied().message);
      return;
    }
    const span = toSpan(request);
    if (span.to !== undefined && span.to <= span.from) {
      await this.#reject(NO_WATCH, "mvcc: watcher range is empty");
      return;
    }
    const id = Number(request.watch_id ?? 0) || this.#freeId();
    if (this.#watches.has(id)) {
      await this.#reject(NO_WATCH, "mvcc: duplicate watch ID provided on the WatchStream");
      return;
    }
    const served: ServedWatch = { end: new AbortController(), caller, needs, revision: 0 };
    this.#watches.set(id, served);
    const now = await this.#store.revision();
    const start = Number(request.start_revision ?? 0);
    served.revision = start > 0 ? start - 1 : now;
    await this.#send({ header: this.#store.header(), watch_id: id, created: true });
    // Run in the background, so that the stream can handle further requests.
    void this.#run(id, served, span, request);
  }

  async #reject(id: string | number | undefined, reason: string): Promise<void> {
    await this.#send({
      header: this.#store.header(),
      watch_id: id,
      created: true,
      canceled: true,
      cancel_reason: reason,
    });
  }

  #freeId(): number {
    while (this.#watches.has(this.#nextId)) {
      this.#nextId++;
    }
    return this.#nextId++;
  }

  async #run(
    id: number,
    served: ServedWatch,
    span: KeySpan,
    request: WatchCreateRequest,
  ): Promise<void> {
    try {
      await this.#follow(id, served, span, request);
    } catch (error) {
      if (served.end.signal.aborted) {
        return;
      }
      if (isReplaced(error)) {
        await this.#run(id, served, span, request);
        return;
      }
      this.#watches.delete(id);
      const { oldestRevision = 0 } = (error as { fault?: { oldestRevision?: number } }).fault ?? {};
      await this.#send({
        header: this.#store.header(oldestRevision > 0 ? 0 : undefined),
        watch_id: id,
        canceled: true,
        compact_revision: oldestRevision,
        cancel_reason: oldestRevision > 0 ? undefined : toEtcdError(error).message,
      }).catch(ignore);
      await this.#sendProgress();
    }
  }

  async #follow(
    id: number,
    served: ServedWatch,
    span: KeySpan,
    request: WatchCreateRequest,
  ): Promise<void> {
    for await (const change of await this.#open(served, span, request)) {
      await this.#sendChange(id, served, span, change, request.progress_notify === true);
    }
  }

  async #open(served: ServedWatch, span: KeySpan, request: WatchCreateRequest): Promise<KvWatch> {
    const { start_revision: start = "0", filters = [] } = request;
    const client = await this.#store.client();
    const isOne = span.to === `${span.from}\0`;
    return client.watch(isOne ? span.from : commonBegin(span), {
      prefix: !isOne,
      from: Math.max(FIRST_WRITE, Number(start), served.revision + 1),
      previous: request.prev_kv,
      only: filters.includes("NOPUT")
        ? "deletes"
        : filters.includes("NODELETE")
          ? "puts"
          : undefined,
      bookmarks: true,
      replica: true,
      signal: served.end.signal,
    });
  }

  async #sendChange(
    id: number,
    served: ServedWatch,
    span: KeySpan,
    { kind, revision, events }: KvChange,
    wantsProgress: boolean,
  ): Promise<void> {
    served.revision = Math.max(served.revision, revision);
    const wanted = events.filter(({ key }) => isWithin(key, span));
    if (wanted.length > 0) {
      this.#sentRevision = Math.max(this.#sentRevision, revision);
    }
    if (wanted.length > 0 || (kind === "bookmark" && wantsProgress)) {
      await this.#send({
        header: this.#store.header(revision),
        watch_id: id,
        events: wanted.map((event) => toEvent(event, revision)),
      });
    }
    await this.#sendProgress();
  }

  #endDenied(): void {
    for (const [id, { end, caller, needs }] of this.#watches) {
      if (!allowsAll(this.#store, caller, needs)) {
        this.#watches.delete(id);
        end.abort();
        const cancel_reason = denied().message;
        const header = this.#store.header();
        void this.#send({ header, watch_id: id, canceled: true, cancel_reason }).catch(ignore);
      }
    }
    void this.#sendProgress();
  }

  async #cancel(id: number): Promise<void> {
    const served = this.#watches.get(id);
    if (served !== undefined) {
      this.#watches.delete(id);
      served.end.abort();
      await this.#send({ header: this.#store.header(), watch_id: id, canceled: true });
      await this.#sendProgress();
    }
  }

  async #promiseProgress(): Promise<void> {
    try {
      this.#awaited.push(await this.#store.revision());
    } catch {
      // Without a leader, the current revision is unknown. The client will ask again.
    }
    await this.#sendProgress();
  }

  /** Never rejects. Idle watches advance through the bookmarks that they receive every few seconds. */
  async #sendProgress(): Promise<void> {
    for (let [asked] = this.#awaited; asked !== undefined; [asked] = this.#awaited) {
      // Clients resume from this revision after a disconnect, so it must cover the events already sent.
      const next = Math.max(asked, this.#sentRevision);
      for (const { revision } of this.#watches.values()) {
        if (revision < next) {
          return;
        }
      }
      this.#awaited.shift();
      await this.#send({ header: this.#store.header(next), watch_id: NO_WATCH }).catch(ignore);
    }
  }
}

function toEvent({ key, node, previous }: KvEvent, revision: number): Plain {
  return {
    type: node === null ? "DELETE" : "PUT",
    kv: node === null ? { key: toBytes(key), mod_revision: revision } : toKeyValue(key, node),
    prev_kv: previous === null ? undefined : toKeyValue(key, previous),
  };
}

/** Used when the client has disconnected. */
function ignore(): void {}
