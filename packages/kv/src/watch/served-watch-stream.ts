import { encodeNothing } from "@dt/codec/internal";
import { asServiceError, RaftError, type ReadWaiter } from "@dt/raft";
import {
  forgetAbort,
  listenForAbort,
  ServiceError,
  Status,
  type AcceptedStream,
  type IncomingRequest,
  type PeerInfo,
} from "@dt/rpc";
import { HISTORY_LEVEL } from "../command/numbers.ts";
import { WatchItem } from "../command/watch/watch-message.ts";
import {
  readWatchOps,
  WATCH_INITIAL,
  WatchScope,
  type WatchFields,
} from "../command/watch/watch-request.ts";
import { Rejection, rejectionCode } from "../rejection.ts";
import type { GroupHandle } from "../server/group-handle.ts";
import type { KvGuard } from "../server/guard.ts";
import { keyText } from "../store/byte-key.ts";
import type { Tree } from "../store/tree.ts";
import type { ChangeBatch } from "./change-batch.ts";
import { FeedSender } from "./feed-sender.ts";
import { MessageWriter } from "./message-writer.ts";
import { Watch } from "./watch.ts";
import type { WatchHub, WatchSubscriber } from "./watch-hub.ts";
import { WatchOutbox } from "./watch-outbox.ts";

/** Watches that are given up in one turn, when a stream with many of them ends. */
const REMOVED_AT_ONCE = 2000;
/** Nothing of it outlives a call, so all streams write with the same one. */
const message = new MessageWriter();

export interface WatchParts {
  readonly hub: WatchHub;
  readonly group: GroupHandle;
  readonly tree: Tree;
  readonly maxWatches: number;
  readonly guard: KvGuard | null;
}

/** The watches of one client, over one stream: takes the messages that begin and end them. */
export class ServedWatches implements WatchSubscriber {
  readonly #parts: WatchParts;
  readonly #request: IncomingRequest;
  readonly #accepted: AcceptedStream;
  readonly #outbox: WatchOutbox;
  readonly #sender: FeedSender;
  readonly #watches = new Map<number, Watch>();
  /** Messages of the client that count as read when it takes more itself. */
  #unreadMessages = 0;
  #unreadBytes = 0;
  #isOver = false;

  constructor(parts: WatchParts, request: IncomingRequest, accepted: AcceptedStream) {
    const { hub } = parts;
    this.#parts = parts;
    this.#request = request;
    this.#accepted = accepted;
    this.#outbox = new WatchOutbox(accepted.stream, Math.ceil((request.stream?.bytes ?? 2) / 2));
    this.#sender = new FeedSender({
      tree: parts.tree,
      outbox: this.#outbox,
      message,
      onWanted: (watched) => hub.want(watched, this),
      onUnwanted: (watched) => hub.unwant(watched, this),
      onLate: () => hub.late(this),
      // Below level 1 nothing is kept.
      onLost: (watch) =>
        this.#rejectRequest(
          watch,
          parts.tree.keepsHistory ? Rejection.compacted : Rejection.unknownCommand,
        ),
    });
    hub.add(this);
    parts.guard?.onChange.add(this.#review);
    listenForAbort(request.connection.stopping, this.#onStopping);
    if (request.groupStopping !== null) {
      listenForAbort(request.groupStopping, this.#onStopping);
    }
  }

  get peer(): PeerInfo {
    return this.#request.connection.peer;
  }

  get isLate(): boolean {
    return this.#sender.isLate;
  }

  take(position: number, revision: number): boolean {
    return !this.#isOver && this.#sender.take(position, revision);
  }

  flush(batch: ChangeBatch): void {
    try {
      this.#sender.flush(batch);
    } catch (error) {
      this.#fail(error);
    }
  }

  /** What was written for the client leaves now, not when the turn is over. */
  flushNow(): void {
    const { out } = this.#request.connection.streams;
    if (!out.isWaiting) {
      out.flush();
    }
  }

  fallBehind(revision: number, position: number): void {
    this.#sender.fallBehind(revision, position);
  }

  advance(batch: ChangeBatch): void {
    try {
      this.#sender.advance(batch);
    } catch (error) {
      this.#fail(error);
    }
  }

  mark(revision: number): void {
    this.#sender.mark(revision);
  }

  /** Somebody's rights have changed: whoever may watch no more hears of it. */
  readonly #review = (): void => {
    for (const watch of this.#watches.values()) {
      if (!this.#isAllowed(watch)) {
        this.#rejectRequest(watch, Rejection.denied);
      }
    }
  };

  /** The client goes on elsewhere, or here in a new stream. */
  leave(): void {
    this.#fail(asServiceError(new RaftError({ code: "DT_RAFT_NOT_READY" })));
  }

  onMessage(body: Buffer, start: number, end: number): void {
    const newest: Watch[] = [];
    for (const op of readWatchOps(body, start, end, this.#parts.tree.rules)) {
      if (typeof op === "number") {
        this.#remove(op);
      } else {
        const watch = this.#begin(op);
        if (watch?.from === 0) {
          newest.push(watch);
        }
      }
    }
    if (newest.length > 0) {
      this.#beginNewest(newest);
    }
    this.#unreadMessages++;
    this.#unreadBytes += end - start;
    this.#read();
  }

  onWritable(): void {
    this.#outbox.resume();
    this.#read();
    this.#sender.resume();
    if (this.#sender.isLate) {
      this.#parts.hub.late(this);
    }
  }

  /** The client has nothing more to say. */
  end(): void {
    if (!this.#isOver) {
      this.close();
      this.#accepted.reply(encodeNothing, null);
    }
  }

  /** Nobody hears of the watches any more. */
  close(): void {
    if (this.#isOver) {
      return;
    }
    this.#isOver = true;
    const { connection, groupStopping } = this.#request;
    forgetAbort(connection.stopping, this.#onStopping);
    if (groupStopping !== null) {
      forgetAbort(groupStopping, this.#onStopping);
    }
    this.#parts.hub.remove(this);
    this.#parts.guard?.onChange.delete(this.#review);
    this.#forgetSome();
  }

  /** A stream may have had a hundred thousand of them. */
  readonly #forgetSome = (): void => {
    let left = REMOVED_AT_ONCE;
    for (const id of this.#watches.keys()) {
      if (left-- === 0) {
        setImmediate(this.#forgetSome);
        return;
      }
      this.#remove(id);
    }
  };

  readonly #onStopping = ({ reason }: AbortSignal): void => {
    this.#fail(reason);
  };

  /** Null when the watch has ended already, or waits for nothing. */
  #begin(fields: WatchFields): Watch | null {
    const { group, hub, maxWatches } = this.#parts;
    const watch = new Watch(fields);
    if (this.#watches.has(watch.id)) {
      const reason = `watch ${watch.id} was begun before`;
      throw new ServiceError(Status.invalid, rejectionCode(Rejection.requestMalformed), reason);
    }
    if (fields.rejection !== 0) {
      this.#rejectRequest(watch, fields.rejection);
    } else if (!this.#isAllowed(watch)) {
      this.#rejectRequest(watch, Rejection.denied);
    } else if ((group.status?.().level ?? HISTORY_LEVEL) < HISTORY_LEVEL) {
      this.#rejectRequest(watch, Rejection.unknownCommand);
    } else if (watch.from > 0 && watch.from < hub.history.floor) {
      this.#rejectRequest(watch, Rejection.compacted);
    } else if (hub.watchCount >= maxWatches) {
      this.#rejectRequest(watch, Rejection.tooManyWatches);
    } else {
      hub.watchCount++;
      this.#watches.set(watch.id, watch);
      if (watch.from > 0) {
        this.#sender.note(WatchItem.begun, watch, watch.from - 1);
        this.#sender.follow(watch);
      }
      return watch;
    }
    return null;
  }

  /** Their first revision follows everything that was acknowledged before they were asked for. */
  #beginNewest(watches: readonly Watch[]): void {
    const { group, tree } = this.#parts;
    const waiter: ReadWaiter = {
      ready: () => {
        for (const watch of watches) {
          // Its client may have ended it meanwhile.
          if (!this.#isOver && this.#watches.get(watch.id) === watch) {
            watch.from = tree.revision + 1;
            this.#sender.note(WatchItem.begun, watch, tree.revision);
            if ((watch.flags & WATCH_INITIAL) === 0) {
              this.#sender.follow(watch);
            } else {
              this.#sender.followState(watch);
            }
          }
        }
      },
      fail: (error) => this.#fail(asServiceError(error)),
    };
    if (group.canReadNow()) {
      waiter.ready();
    } else {
      group.read(waiter, true);
    }
  }

  #isAllowed({ key, scope }: Watch): boolean {
    const { guard } = this.#parts;
    return (
      guard === null ||
      !guard.isOn ||
      guard.allows(this.#request, "read", keyText(key), scope === WatchScope.prefix)
    );
  }

  #remove(id: number): void {
    const watch = this.#watches.get(id);
    if (watch !== undefined) {
      this.#watches.delete(id);
      this.#parts.hub.watchCount--;
      this.#sender.remove(watch);
    }
  }

  #rejectRequest(watch: Watch, rejection: Rejection): void {
    if (this.#watches.get(watch.id) === watch) {
      this.#remove(watch.id);
    }
    this.#sender.end(watch, rejection);
  }

  /** A client that takes nothing may not ask for more. */
  #read(): void {
    if (!this.#outbox.isFull && this.#unreadMessages > 0) {
      this.#accepted.stream.consumed(this.#unreadMessages, this.#unreadBytes);
      this.#unreadMessages = 0;
      this.#unreadBytes = 0;
    }
  }

  #fail(reason: unknown): void {
    if (!this.#isOver) {
      message.clear();
      this.close();
      this.#accepted.reject(reason);
    }
  }
}
