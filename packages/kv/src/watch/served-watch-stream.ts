import { encodeNothing } from "@dt/codec/internal";
import { asServiceError, RaftError, type ReadWaiter } from "@dt/raft";
import {
  ServiceError,
  Status,
  type AcceptedStream,
  type IncomingRequest,
  type PeerInfo,
} from "@dt/rpc";
import { Lane, forgetAbort, listenForAbort } from "@dt/rpc/internal";
import { HISTORY_LEVEL } from "../command/numbers.ts";
import { WatchItem } from "../command/watch/watch-message.ts";
import {
  readWatchOps,
  WATCH_INITIAL,
  WATCH_REASON,
  WATCH_SOURCE,
  WatchScope,
  type WatchFields,
} from "../command/watch/watch-request.ts";
import { Rejection, rejectionCode } from "../rejection.ts";
import { describeDenial, outdatedPermissions } from "../server/access/denial.ts";
import type { GroupHandle } from "../server/group-handle.ts";
import type { KvGuard } from "../server/access/guard.ts";
import { keyText } from "../store/byte-key.ts";
import { isUnchangedBeforeFloor } from "../store/history/unchanged-keys.ts";
import type { Tree } from "../store/tree.ts";
import type { ChangeBatch } from "./change-batch.ts";
import { FeedSender } from "./feed-sender.ts";
import { MessageWriter } from "./message-writer.ts";
import { Watch } from "./watch.ts";
import type { WatchHub, WatchSubscriber } from "./watch-hub.ts";
import { WatchOutbox } from "./watch-outbox.ts";

/** Maximum watches to remove per turn when a stream closes. */
const REMOVED_AT_ONCE = 2000;
const forgetting = new Lane("long");
/** Shared by all streams, because its contents never outlive a call. */
const message = new MessageWriter();

export interface WatchParts {
  readonly hub: WatchHub;
  readonly group: GroupHandle;
  readonly tree: Tree;
  readonly maxWatches: number;
  readonly guard: KvGuard | null;
}

/** Serves one client's watch stream, and handles the messages that start and cancel watches. */
export class ServedWatches implements WatchSubscriber {
  readonly #parts: WatchParts;
  readonly #request: IncomingRequest;
  readonly #accepted: AcceptedStream;
  readonly #outbox: WatchOutbox;
  readonly #sender: FeedSender;
  readonly #watches = new Map<number, Watch>();
  /** Client messages whose flow-control credit is withheld until the outbox has room. */
  #unreadMessages = 0;
  #unreadBytes = 0;
  #isOver = false;
  /** The progress at the last `onPressure` that found the outbox full. */
  #stalledAt = -1;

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
      // A replica has no history until it has applied the first level entry.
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

  get position(): number {
    return this.#sender.position;
  }

  get progress(): number {
    return this.#sender.advanceCount + this.#outbox.resumedCount;
  }

  onOvertaken(): void {
    this.#sender.abandonState();
  }

  /** Frees the backlog of a client that has stopped reading. It resumes by revision when it reads again. */
  onPressure(): void {
    const stalledAt = this.#outbox.isFull ? this.progress : -1;
    if (stalledAt >= 0 && stalledAt === this.#stalledAt) {
      this.leave();
    }
    this.#stalledAt = stalledAt;
  }

  defer(batch: ChangeBatch): void {
    this.#sender.defer(batch);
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

  /** Flushes the connection immediately instead of at the end of the turn. */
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

  /** Ends the watches that are no longer allowed after a permission change. */
  readonly #review = (): void => {
    for (const watch of this.#watches.values()) {
      if (!this.#isAllowed(watch)) {
        this.#rejectRequest(watch, Rejection.denied);
      }
    }
  };

  /** Fails the stream, so that the client reopens it on this or another node. */
  leave(): void {
    this.#fail(asServiceError(new RaftError({ code: "DT_RAFT_NOT_READY" })));
  }

  onMessage(body: Buffer, start: number, end: number): void {
    const newest: Watch[] = [];
    for (const op of readWatchOps(body, start, end, this.#parts.tree.rules)) {
      if (typeof op === "number") {
        this.#remove(op);
      } else if (op.isBookmark === true) {
        this.#parts.hub.markAt(this, op.from);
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

  /** Called when the client has ended its side of the stream. */
  end(): void {
    if (!this.#isOver) {
      this.close();
      this.#accepted.reply(encodeNothing, null);
    }
  }

  /** Stops all watches without notifying the client. */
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
    this.#outbox.close();
    this.#parts.hub.remove(this);
    this.#parts.guard?.onChange.delete(this.#review);
    this.#forgetSome();
  }

  /** Removes watches in batches, because a stream may have a hundred thousand. */
  readonly #forgetSome = (): void => {
    let left = REMOVED_AT_ONCE;
    for (const id of this.#watches.keys()) {
      if (left-- === 0) {
        forgetting.defer(this.#forgetSome);
        return;
      }
      this.#remove(id);
    }
  };

  readonly #onStopping = ({ reason }: AbortSignal): void => {
    this.#fail(reason);
  };

  /** Returns null if the watch was rejected. */
  #begin(fields: WatchFields): Watch | null {
    const { group, guard, hub, maxWatches } = this.#parts;
    if (guard?.isCurrent?.(this.#request, false) === false) {
      throw outdatedPermissions();
    }
    const watch = new Watch(fields);
    if (this.#watches.has(watch.id)) {
      const reason = `watch ID ${watch.id} is already in use`;
      throw new ServiceError(Status.invalid, rejectionCode(Rejection.requestMalformed), reason);
    }
    if (fields.rejection !== 0) {
      this.#rejectRequest(watch, fields.rejection);
    } else if (!this.#isAllowed(watch)) {
      this.#rejectRequest(watch, Rejection.denied);
    } else if ((group.status?.().level ?? HISTORY_LEVEL) < HISTORY_LEVEL) {
      this.#rejectRequest(watch, Rejection.unknownCommand);
    } else if (watch.from > 0 && watch.from < hub.history.watchFloor && !this.#skipToFloor(watch)) {
      this.#rejectRequest(watch, Rejection.compacted);
    } else if (hub.watchCount >= maxWatches) {
      this.#rejectRequest(watch, Rejection.tooManyWatches);
    } else {
      hub.watchCount++;
      this.#watches.set(watch.id, watch);
      if (watch.from > 0) {
        this.#accept(watch);
        this.#sender.follow(watch);
      }
      return watch;
    }
    return null;
  }

  /** Moves the start of a watch to the history's floor, if the watch has missed nothing before it. */
  #skipToFloor(watch: Watch): boolean {
    const { tree } = this.#parts;
    const canSkip = isUnchangedBeforeFloor(
      tree,
      watch.key,
      watch.scope !== WatchScope.key,
      watch.from,
    );
    if (canSkip) {
      watch.from = tree.history.floor;
    }
    return canSkip;
  }

  /** Starts watches after a linearizable read, so they begin after every write acknowledged before the request. */
  #beginNewest(watches: readonly Watch[]): void {
    const { group, tree } = this.#parts;
    const waiter: ReadWaiter = {
      ready: () => {
        for (const watch of watches) {
          // The client may have cancelled the watch in the meantime.
          if (!this.#isOver && this.#watches.get(watch.id) === watch) {
            watch.from = tree.revision + 1;
            this.#accept(watch);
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

  /** Tells the client that the watch starts at its `from`. */
  #accept(watch: Watch): void {
    const { group, tree } = this.#parts;
    if ((watch.flags & WATCH_SOURCE) !== 0 && group.incarnation !== undefined) {
      message.source(watch.id, group.incarnation, tree.history.floor);
    }
    this.#sender.note(WatchItem.begun, watch, watch.from - 1);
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
    const { key, scope, flags } = watch;
    const denial =
      rejection === Rejection.denied && (flags & WATCH_REASON) !== 0
        ? describeDenial(this.peer.identity, "read", keyText(key), scope === WatchScope.prefix)
        : undefined;
    this.#sender.end(watch, rejection, denial);
  }

  /** Backpressure: a client that does not read gets no credit for more requests. */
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
