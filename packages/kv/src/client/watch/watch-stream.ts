// Hot path: `onEvent`, per event. Bench: bench/watch.bench.ts. No closures.
import { setImmediate as nextTurn } from "node:timers/promises";
import { asError } from "@dt/codec/internal";
import type { Responses } from "@dt/rpc";
import {
  MESSAGE_OPEN,
  MESSAGE_TORN,
  readWatchItems,
  type KvEvent,
  type WatchSink,
} from "../../command/watch/watch-message.ts";
import { bookmarkRequest, type WatchOp } from "../../command/watch/watch-request.ts";
import { KvError } from "../../errors.ts";
import { Rejection } from "../../rejection.ts";
import type { OpenWatch } from "./open-watch.ts";
import { OpQueue } from "./op-queue.ts";
import { watchFailure } from "./watch-failure.ts";

/** Delay before retrying a watch that the server does not support yet. */
const RETRY_MS = 100;
/** The most watches that one message notifies in one turn of the event loop. */
const TURN_WATCHES = 1000;
const REPLACED = "the group of the watch was replaced by a new group with the same id";
const NO_WATCHES: readonly OpenWatch[] = [];

/** Opens the stream and reopens it after each failure. `request` supplies the messages for each attempt. */
export type OpenStream = (request: () => AsyncIterable<readonly WatchOp[]>) => Responses<Buffer>;

/** Multiplexes a client's watches over one stream. The stream is open while there is at least one watch. */
export class WatchStream implements WatchSink {
  readonly #open: OpenStream;
  readonly #watches = new Map<number, OpenWatch>();
  #nextId = 1;
  /** Null while there is no stream. */
  #responses: Responses<Buffer> | null = null;
  /** Outgoing operations for the node that serves the stream. */
  #ops = new OpQueue();
  /** Watches with incomplete changes. */
  #touched: OpenWatch[] = [];
  /** The received parts of a split message. */
  #parts: Buffer[] = [];
  /** All joined watches have received their changes up to this revision. */
  #bookmark = 0;
  /** The bookmark of the current message, or 0. */
  #dueBookmark = 0;
  #requestedBookmark = 0;

  constructor(open: OpenStream) {
    this.#open = open;
  }

  add(watch: OpenWatch): void {
    watch.id = this.#nextId++;
    this.#watches.set(watch.id, watch);
    if (this.#responses === null) {
      this.#responses = this.#open(this.#begin);
      void this.#read(this.#responses);
    } else {
      this.#ops.push(watch.request());
    }
  }

  /** Cancels a watch. */
  remove(watch: OpenWatch): void {
    this.#leave(watch);
    if (this.#watches.size === 0) {
      const responses = this.#responses;
      this.#responses = null;
      void responses?.return?.();
    }
  }

  /** Resumes a paused watch after the last revision that its reader received. */
  resume(watch: OpenWatch): void {
    if (watch.isPaused && this.#watches.get(watch.id) === watch) {
      watch.isPaused = false;
      this.#watches.delete(watch.id);
      watch.id = this.#nextId++;
      this.#watches.set(watch.id, watch);
      this.#ops.push(watch.request());
    }
  }

  requestBookmark(revision: number): void {
    if (revision > this.#requestedBookmark) {
      this.#requestedBookmark = revision;
      if (this.#responses !== null) {
        this.#ops.push(bookmarkRequest(revision));
      }
    }
  }

  onEvent(ids: readonly number[], revision: number, event: KvEvent): void {
    for (const id of ids) {
      const watch = this.#active(id);
      if (watch?.add(revision, event) === true) {
        this.#touched.push(watch);
      }
    }
  }

  onState(id: number, event: KvEvent): void {
    this.#active(id)?.addState(event);
  }

  onStateEnd(id: number, revision: number): void {
    const watch = this.#active(id);
    if (watch?.endState(revision) === false) {
      this.#pause(watch);
    }
  }

  onSource(id: number, incarnation: number, oldestRevision: number): void {
    const watch = this.#active(id);
    if (watch?.continuesIn(incarnation) === false) {
      this.#leave(watch);
      watch.end(watchFailure(-Rejection.compacted, watch.plan.key, oldestRevision, REPLACED));
    }
  }

  onBegun(id: number, revision: number): void {
    this.#active(id)?.begin(revision);
  }

  onJoined(id: number, revision: number): void {
    const watch = this.#active(id);
    if (watch !== undefined) {
      watch.hasJoined = true;
      this.#mark(watch, revision);
    }
  }

  onBookmark(revision: number): void {
    this.#bookmark = Math.max(this.#bookmark, revision);
    this.#dueBookmark = revision;
  }

  onEnded(id: number, rejection: number, oldestRevision: number, reason?: string): void {
    const watch = this.#active(id);
    if (watch === undefined) {
      return;
    }
    const error = watchFailure(rejection, watch.plan.key, oldestRevision, reason);
    if (error.code === "DT_KV_UNKNOWN_COMMAND") {
      // A node that has just started may not know the group's feature level yet.
      watch.rejection = error;
      watch.isPaused = true;
      setTimeout(() => this.resume(watch), RETRY_MS);
    } else {
      this.#watches.delete(id);
      watch.end(error);
    }
  }

  /** Returns the first messages for a new connection, which resume every watch from its last revision. */
  readonly #begin = (): AsyncIterable<readonly WatchOp[]> => {
    this.#parts = [];
    this.#touched = [];
    this.#ops.end();
    this.#ops = new OpQueue();
    for (const watch of this.#watches.values()) {
      if (watch.hasJoined) {
        watch.reach(this.#bookmark);
      }
      if (!watch.isPaused) {
        this.#ops.push(watch.request());
      }
    }
    if (this.#requestedBookmark > 0) {
      this.#ops.push(bookmarkRequest(this.#requestedBookmark));
    }
    this.#bookmark = 0;
    return this.#ops;
  };

  async #read(responses: Responses<Buffer>): Promise<void> {
    let error: unknown = null;
    try {
      for await (const message of responses) {
        const notifying = this.#take(message);
        if (notifying !== null) {
          await notifying;
        }
      }
    } catch (cause) {
      error = cause;
    }
    if (this.#responses === responses) {
      this.#responses = null;
      this.#failAll(error ?? new KvError({ code: "DT_KV_BAD_REPLY" }));
    }
  }

  /** Returns a promise if the readers are notified over several turns. The next message must wait for it. */
  #take(message: Buffer): Promise<void> | null {
    const flags = message[0] ?? 0;
    this.#parts.push(message);
    if ((flags & MESSAGE_TORN) !== 0) {
      return null;
    }
    const parts = this.#parts;
    this.#parts = [];
    const whole =
      parts.length === 1 ? message : Buffer.concat(parts.map((part) => part.subarray(1)));
    try {
      readWatchItems(whole, parts.length === 1 ? 1 : 0, this);
    } catch (cause) {
      throw new KvError({ code: "DT_KV_BAD_REPLY" }, { cause });
    }
    const bookmark = this.#dueBookmark;
    this.#dueBookmark = 0;
    const isComplete = (flags & MESSAGE_OPEN) === 0;
    const touched = isComplete ? this.#touched : NO_WATCHES;
    this.#touched = isComplete ? [] : this.#touched;
    return this.#notify(
      touched,
      bookmark === 0 ? NO_WATCHES : [...this.#watches.values()],
      bookmark,
    );
  }

  /** Delivers the pending changes of `touched`, and then the bookmark to those of `marked` that want it. */
  #notify(
    touched: readonly OpenWatch[],
    marked: readonly OpenWatch[],
    bookmark: number,
    start: number = 0,
  ): Promise<void> | null {
    const count = touched.length + marked.length;
    const end = Math.min(count, start + TURN_WATCHES);
    for (let at = start; at < end; at++) {
      if (at < touched.length) {
        const watch = touched[at] as OpenWatch;
        if (!watch.isPaused && !watch.flush()) {
          this.#pause(watch);
        }
      } else {
        const watch = marked[at - touched.length] as OpenWatch;
        if (watch.hasJoined && watch.plan.wantsBookmarks && this.#watches.get(watch.id) === watch) {
          this.#mark(watch, bookmark);
        }
      }
    }
    return end < count ? this.#notifyLater(touched, marked, bookmark, end) : null;
  }

  async #notifyLater(
    touched: readonly OpenWatch[],
    marked: readonly OpenWatch[],
    bookmark: number,
    start: number,
  ): Promise<void> {
    await nextTurn();
    await this.#notify(touched, marked, bookmark, start);
  }

  #mark(watch: OpenWatch, revision: number): void {
    watch.reach(revision);
    if (
      watch.plan.wantsBookmarks &&
      // A watch that starts at a future revision is already past this bookmark.
      watch.revision === revision &&
      !watch.reader.onChange({ kind: "bookmark", revision, events: [] })
    ) {
      this.#pause(watch);
    }
  }

  /** Pauses a watch whose reader is full. The other watches on the stream continue. */
  #pause(watch: OpenWatch): void {
    if (this.#watches.get(watch.id) === watch) {
      watch.isPaused = true;
      watch.hasJoined = false;
      this.#ops.push(watch.id);
    }
  }

  #active(id: number): OpenWatch | undefined {
    const watch = this.#watches.get(id);
    return watch?.isPaused === true ? undefined : watch;
  }

  #leave(watch: OpenWatch): void {
    if (this.#watches.delete(watch.id) && !watch.isPaused) {
      this.#ops.push(watch.id);
    }
  }

  #failAll(cause: unknown): void {
    const error = asError(cause);
    const watches = [...this.#watches.values()];
    this.#watches.clear();
    for (const watch of watches) {
      watch.reader.onEnded(error);
    }
  }
}
