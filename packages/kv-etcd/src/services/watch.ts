import { addAbortListener } from "node:events";
import type { KvClient, KvEvent, KvWatch } from "@dt/kv";
import { memoryBudget, pace, Reservation } from "@dt/rpc/internal";
import type { EtcdCaller } from "../etcd-host.ts";
import { EtcdError, GrpcStatus, toEtcdError } from "../protocol/etcd-error.ts";
import type { Plain } from "../protocol/messages.ts";
import { withList, type EtcdResponse } from "../protocol/sliced-response.ts";
import { callerOf, DENIED, findMissing, type EtcdOrigin, type RequiredPermission } from "./auth.ts";
import { commonBegin, isWithin, toSpan, type KeySpan, type SpanFields } from "./key-range.ts";
import { toRead } from "./required-permissions.ts";
import { sizeOfNode, toBytes, toKeyValue, type EtcdStore } from "./store.ts";
import { toRevision } from "./numbers.ts";

export interface WatchCreateRequest extends SpanFields {
  readonly start_revision?: string;
  readonly progress_notify?: boolean;
  readonly filters?: readonly ("NOPUT" | "NODELETE")[];
  readonly prev_kv?: boolean;
  readonly watch_id?: string;
  readonly fragment?: boolean;
}

export interface WatchRequest {
  readonly create_request?: WatchCreateRequest;
  readonly cancel_request?: { readonly watch_id?: string };
  readonly progress_request?: Plain;
}

/** Resolves when the client can accept more. */
type Send = (response: EtcdResponse) => Promise<void>;

interface ServedWatch {
  /** A 64-bit integer. */
  readonly id: string;
  readonly request: WatchCreateRequest;
  readonly end: AbortController;
  readonly caller: EtcdCaller;
  readonly needs: readonly RequiredPermission[];
  /** All events up to this revision are queued or sent, or precede the watch's start. */
  revision: number;
  /** The size of the queued events. */
  backlogBytes: number;
  /** The store has confirmed `revision`, which is therefore not in the future. */
  hasStarted: boolean;
  /** No events were queued since the last round of progress notifications. */
  isIdle: boolean;
}

/** A watch with a larger backlog stops following the store, and resumes from the history when it has caught up. */
const MAX_BACKLOG_BYTES = 4 << 20;
/** A stream with a larger backlog must keep reading while the memory budget is exhausted. */
const SMALL_BACKLOG_BYTES = 256 << 10;
/** Further progress requests replace the last pending one. */
const MAX_PROGRESS_REQUESTS = 1000;
/** The estimated time to send a response, in microseconds, without the time for its events. */
const RESPONSE_COST = 40;
/** The estimated time to start or end a watch, in microseconds. */
const WATCH_COST = 100;
/** The estimated heap of a queued response, without its events. */
const RESPONSE_BYTES = 500;
/** Smaller events are counted for each watch that has them, which is cheaper than tracking them. */
const SHARED_BYTES = 2000;
/** The interval of progress notifications. kubeadm configures etcd with the same. */
const NOTIFY_MS = 5000;
/** With `fragment`, a response has events up to this size, or one larger event. */
const FRAGMENT_BYTES = 1536 << 10;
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
  readonly #write: Send;
  readonly #abort: (error: unknown) => void;
  /** Resolves when all queued responses have been written. */
  #last: Promise<void> = Promise.resolve();
  readonly #backlog = new Reservation("watches");
  /** Watches of the same keys share their events, so each large event is counted once. */
  readonly #queued = new Map<KvEvent, number>();
  /** Watches that had not reached the revision of the first pending progress request when last checked. */
  #lagging: ServedWatch[] = [];
  #isClosed = false;
  readonly #watches = new Map<string, ServedWatch>();
  readonly #review = (): void => this.#endDenied();
  /** For each pending progress request, the revision that all watches must reach before the response. */
  readonly #awaited: number[] = [];
  #nextId = 0;
  #notifier: NodeJS.Timeout | undefined;
  /** The client that serves the watches. */
  #client: KvClient | null = null;
  /** The newest revision for which events were sent. */
  #sentRevision = 0;

  /** `abort` ends the stream when a response cannot be sent. */
  constructor(store: EtcdStore, origin: EtcdOrigin, send: Send, abort: (error: unknown) => void) {
    this.#store = store;
    this.#origin = origin;
    this.#write = send;
    this.#abort = abort;
    store.host.access.onChange.add(this.#review);
  }

  /** Handles a request. Resolves when the responses so far have been written. */
  async take(request: WatchRequest): Promise<void> {
    if (request.create_request !== undefined) {
      await pace(WATCH_COST);
      await this.#create(request.create_request);
    } else if (request.cancel_request !== undefined) {
      await pace(WATCH_COST);
      this.#cancel(request.cancel_request.watch_id ?? "0");
    } else if (request.progress_request !== undefined) {
      await this.#promiseProgress();
    }
    await this.#last;
  }

  get hasWatches(): boolean {
    return this.#watches.size > 0;
  }

  close(): void {
    this.#isClosed = true;
    clearInterval(this.#notifier);
    this.#backlog.close();
    this.#store.host.access.onChange.delete(this.#review);
    void endAll([...this.#watches.values()]);
    this.#watches.clear();
  }

  #send(response: Plain): void {
    const header = response["header"] as Plain;
    this.#enqueue(0, () => [
      { ...response, header: { ...header, raft_term: this.#store.host.term() } },
    ]);
  }

  /** Responses are built and written one at a time, so a stream that is not read holds one encoded response. */
  #enqueue(bytes: number, build: () => Iterable<EtcdResponse>): void {
    const before = this.#last;
    const refreshed = this.#store.host.refreshTerm?.();
    this.#last = (async () => {
      await before;
      await refreshed;
      await pace(RESPONSE_COST + Math.min(bytes, MAX_BACKLOG_BYTES) / 200);
      try {
        for (const response of this.#isClosed ? [] : build()) {
          await this.#write(response);
        }
      } catch (error) {
        this.close();
        this.#abort(error);
      }
    })();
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
      const reason = `rpc error: code = Unauthenticated desc = ${caller.message}`;
      this.#reject(NO_WATCH, reason);
      return;
    }
    const needs = toRead(request);
    this.#client = await this.#store.client();
    await this.#store.host.access.whenCurrent?.(caller, false);
    if (findMissing(this.#store, caller, needs) !== undefined) {
      this.#reject(request.watch_id, DENIED);
      return;
    }
    const span = toSpan(request);
    if (span.to !== undefined && span.to <= span.from) {
      this.#reject(NO_WATCH, "mvcc: watcher range is empty");
      return;
    }
    const { watch_id: chosen = "0" } = request;
    const id = chosen === "0" ? this.#freeId() : chosen;
    if (this.#watches.has(id)) {
      this.#reject(NO_WATCH, "mvcc: duplicate watch ID provided on the WatchStream");
      return;
    }
    if (this.#isClosed) {
      return;
    }
    const served: ServedWatch = {
      id,
      request,
      end: new AbortController(),
      caller,
      needs,
      revision: 0,
      backlogBytes: 0,
      hasStarted: false,
      isIdle: true,
    };
    this.#watches.set(id, served);
    if (request.progress_notify === true) {
      this.#notifier ??= setInterval(() => this.#notifyIdle(), NOTIFY_MS).unref();
    }
    const now = await this.#store.revision();
    const start = toRevision(request.start_revision);
    served.revision = start > 0 ? start - 1 : now;
    this.#send({ header: this.#store.header(), watch_id: id, created: true });
    // Run in the background, so that the stream can handle further requests.
    void this.#run(served, span);
  }

  #reject(id: string | number | undefined, reason: string): void {
    this.#send({
      header: this.#store.header(),
      watch_id: id,
      created: true,
      canceled: true,
      cancel_reason: reason,
    });
  }

  #freeId(): string {
    while (this.#watches.has(String(this.#nextId))) {
      this.#nextId++;
    }
    return String(this.#nextId++);
  }

  async #run(served: ServedWatch, span: KeySpan): Promise<void> {
    const { id, end } = served;
    const follow = (hasWaited: boolean): Promise<number> =>
      this.#store.withClient(end.signal, (client) => this.#follow(client, served, span, hasWaited));
    try {
      let missedBytes = await follow(false);
      while (missedBytes > 0) {
        await this.#last;
        await untilRoom(missedBytes, end.signal);
        missedBytes = await follow(true);
      }
    } catch (error) {
      if (end.signal.aborted) {
        return;
      }
      this.#watches.delete(id);
      const { oldestRevision = 0 } = (error as { fault?: { oldestRevision?: number } }).fault ?? {};
      this.#send({
        header: this.#store.header(oldestRevision > 0 ? 0 : undefined),
        watch_id: id,
        canceled: true,
        compact_revision: oldestRevision,
        cancel_reason: oldestRevision > 0 ? undefined : toEtcdError(error).message,
      });
      this.#sendProgress();
    }
  }

  /**
   * Queues the changes as they arrive, so that the backlog is counted here. Returns the size of the first change that
   * does not fit, or 0 at the end of the watch. With `hasWaited`, the first change always fits.
   */
  async #follow(
    client: KvClient,
    served: ServedWatch,
    span: KeySpan,
    hasWaited: boolean,
  ): Promise<number> {
    let isOwed = hasWaited;
    // The store applies only one of the filters.
    const wantsDeletes = served.request.filters?.includes("NODELETE") !== true;
    for await (const { revision, events } of await this.#open(client, served, span)) {
      if (this.#isClosed) {
        break;
      }
      const wanted = events.filter(
        ({ key, node }) => isWithin(key, span) && (node !== null || wantsDeletes),
      );
      if (wanted.length > 0) {
        const bytes = wanted.reduce((sum, event) => sum + sizeOfEvent(event), RESPONSE_BYTES);
        const hasRoom =
          served.backlogBytes < MAX_BACKLOG_BYTES && memoryBudget.hasRoom("watches", bytes);
        if (!hasRoom && !isOwed) {
          return bytes;
        }
        isOwed = false;
        served.isIdle = false;
        this.#queueEvents(served, revision, wanted, bytes);
      }
      served.hasStarted = true;
      served.revision = Math.max(served.revision, revision);
      this.#sendProgress();
    }
    return 0;
  }

  #open(client: KvClient, served: ServedWatch, span: KeySpan): Promise<KvWatch> {
    const { filters = [], prev_kv: previous } = served.request;
    this.#client = client;
    const isOne = span.to === `${span.from}\0`;
    const withPuts = filters.includes("NODELETE") ? "puts" : undefined;
    return client.watch(isOne ? span.from : commonBegin(span), {
      prefix: !isOne,
      from: Math.max(FIRST_WRITE, served.revision + 1),
      previous,
      only: filters.includes("NOPUT") ? "deletes" : withPuts,
      bookmarks: true,
      replica: true,
      signal: served.end.signal,
    });
  }

  #queueEvents(
    served: ServedWatch,
    revision: number,
    events: readonly KvEvent[],
    bytes: number,
  ): void {
    if (events.length > 0) {
      this.#sentRevision = Math.max(this.#sentRevision, revision);
    }
    served.backlogBytes += bytes;
    this.#count(events, 1);
    this.#enqueue(bytes, () => {
      const head = { header: this.#store.header(revision), watch_id: served.id };
      const maxBytes = served.request.fragment === true ? FRAGMENT_BYTES : Infinity;
      return served.end.signal.aborted ? [] : fragmentsOf(head, revision, events, maxBytes);
    });
    this.#last = this.#last.then(() => {
      served.backlogBytes -= bytes;
      this.#count(events, -1);
    });
  }

  /** Adds the events of one response to the backlog's memory, or removes them. */
  #count(events: readonly KvEvent[], step: 1 | -1): void {
    let bytes = RESPONSE_BYTES;
    for (const event of events) {
      const size = sizeOfEvent(event);
      if (size < SHARED_BYTES) {
        bytes += size;
        continue;
      }
      const before = this.#queued.get(event) ?? 0;
      bytes += Math.min(before, before + step) === 0 ? size : 0;
      if (before + step === 0) {
        this.#queued.delete(event);
      } else {
        this.#queued.set(event, before + step);
      }
    }
    const backlog = this.#backlog;
    backlog.resize(backlog.bytes + step * bytes);
    backlog.noteTransfer(step < 0 ? bytes : 0);
    backlog.awaitClient(backlog.bytes > SMALL_BACKLOG_BYTES ? this.#onStall : null);
  }

  readonly #onStall = (): void =>
    void this.#origin.response.destroy(new Error("the client is too slow"));

  #endDenied(): void {
    for (const [id, { end, caller, needs }] of this.#watches) {
      if (findMissing(this.#store, caller, needs) !== undefined) {
        this.#watches.delete(id);
        end.abort();
        const header = this.#store.header();
        this.#send({ header, watch_id: id, canceled: true, cancel_reason: DENIED });
      }
    }
    this.#sendProgress();
  }

  #cancel(id: string): void {
    const served = this.#watches.get(id);
    if (served !== undefined) {
      this.#watches.delete(id);
      served.end.abort();
      this.#send({ header: this.#store.header(), watch_id: id, canceled: true });
      this.#sendProgress();
    }
  }

  async #promiseProgress(): Promise<void> {
    try {
      const revision = await this.#store.revision();
      this.#awaited.splice(MAX_PROGRESS_REQUESTS - 1, 1, revision);
    } catch {
      // Without a leader, the current revision is unknown. The client will ask again.
    }
    this.#sendProgress();
  }

  #notifyIdle(): void {
    for (const served of this.#watches.values()) {
      const { request, hasStarted, isIdle, backlogBytes, revision } = served;
      if (request.progress_notify === true && hasStarted && isIdle && backlogBytes === 0) {
        this.#queueEvents(served, revision, [], RESPONSE_BYTES);
      }
      served.isIdle = true;
    }
  }

  /** Idle watches advance through bookmarks. */
  #sendProgress(): void {
    for (let [asked] = this.#awaited; asked !== undefined; [asked] = this.#awaited) {
      // Clients resume from this revision after a disconnect, so it must cover the events already sent.
      const next = Math.max(asked, this.#sentRevision);
      const isLagging = (served: ServedWatch): boolean =>
        served.revision < next && this.#watches.get(served.id) === served;
      // Scanning all watches after each change would take quadratic time.
      this.#lagging.length = this.#lagging.findLastIndex(isLagging) + 1;
      if (this.#lagging.length === 0) {
        this.#lagging = [...this.#watches.values()].filter(isLagging);
      }
      if (this.#lagging.length > 0) {
        this.#client?.requestBookmark(next);
        return;
      }
      this.#awaited.shift();
      this.#send({ header: this.#store.header(next), watch_id: NO_WATCH });
    }
  }
}

/** Splits the events of one revision. Clients join consecutive fragments. */
function* fragmentsOf(
  head: Plain,
  revision: number,
  events: readonly KvEvent[],
  maxBytes: number,
): Generator<EtcdResponse> {
  const convert = (event: KvEvent): Plain => toEvent(event, revision);
  const list = { field: "events", sizeOf: sizeOfEvent, convert };
  let start = 0;
  let bytes = 0;
  for (const [at, event] of events.entries()) {
    if (at > start && bytes + sizeOfEvent(event) > maxBytes) {
      yield withList({ ...head, fragment: true }, { ...list, items: events.slice(start, at) });
      start = at;
      bytes = 0;
    }
    bytes += sizeOfEvent(event);
  }
  yield withList(head, { ...list, items: events.slice(start) });
}

function toEvent({ key, node, previous }: KvEvent, revision: number): Plain {
  return {
    type: node === null ? "DELETE" : "PUT",
    kv: node === null ? { key: toBytes(key), mod_revision: revision } : toKeyValue(key, node),
    prev_kv: previous === null ? undefined : toKeyValue(key, previous),
  };
}

/** A stream may have many thousands of watches, so they end over several turns. */
async function endAll(watches: readonly ServedWatch[]): Promise<void> {
  for (const { end } of watches) {
    await pace(WATCH_COST);
    end.abort();
  }
}

function sizeOfEvent({ key, node, previous }: KvEvent): number {
  return sizeOfNode(key, node) + (previous === null ? 0 : sizeOfNode(key, previous));
}

/** Resolves when the budget has room for the bytes. Rejects when the watch ends. */
async function untilRoom(bytes: number, signal: AbortSignal): Promise<void> {
  using memory = new Reservation("watches", Infinity);
  using _ = addAbortListener(signal, () => memory.close());
  await memory.grow(bytes);
  signal.throwIfAborted();
}
