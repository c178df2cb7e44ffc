// Hot path: per message of a stream. No closures, and no promise except the reader's.
import { RpcError, Status, type Responses } from "@dt/rpc";
import {
  withMethod,
  Backoff,
  forgetAbort,
  listenForAbort,
  MessageQueue,
  metadataIn,
} from "@dt/rpc/internal";
import { RaftError, type RaftFault } from "../../errors.ts";
import { HANGING, type NodeSeeker, type GroupRoute } from "../call/client-call.ts";
import { asGroupRejection } from "../call/group-rejection.ts";
import type { Link } from "../discovery/link.ts";
import { isWorthReopening } from "../call/retry-rules.ts";
import { StreamAttempt, type AttemptOwner } from "./stream-attempt.ts";
import type { StreamMethod } from "./stream-method.ts";
import type { StreamOptions } from "./stream-options.ts";
import { PING_TIMEOUT_MS } from "../discovery/ping.ts";

/** Backoff before reopening an interrupted stream. */
const FIRST_PAUSE_MS = 50;
const LONGEST_PAUSE_MS = 2000;
/** A stream that lasts this long before it is rejected counts as established, even without messages. */
const SETTLED_MS = 1000;
/** Maximum number of consecutive leader redirects that are followed without backoff. */
const MAX_HOPS = 3;
/** The reason for cancelling an attempt in order to continue on another node. */
const RELOCATED = Symbol("relocated");

/** Finds nodes for streams and tracks their attempts. */
export interface StreamHost {
  /** Calls one of the seeker's callbacks, synchronously or later. */
  seek(seeker: NodeSeeker): void;
  stopSeeking(seeker: NodeSeeker): void;
  localReplica(groupId: number): Link | null;
  /** Returns whether the leader is still known. */
  onStreamBroken(route: GroupRoute, link: Link, error: RpcError): boolean;
  onOpened(attempt: StreamAttempt): void;
  onClosed(attempt: StreamAttempt): void;
  onOver(stream: GroupStream): void;
}

/**
 * A response stream that survives node failures. An interrupted stream is reopened only after the reader has
 * consumed all buffered messages and asks for more, so the reader's state determines where to resume.
 */
export class GroupStream implements Responses<unknown>, NodeSeeker, AttemptOwner {
  readonly route: GroupRoute;
  /** The deadline for a node to accept the stream, in performance.now() time. */
  deadlineMs: number;
  takesAnyMember: boolean;
  lastLink: Link | null = null;
  readonly #host: StreamHost;
  readonly #method: StreamMethod;
  readonly #request: (last: unknown) => unknown;
  readonly #options: StreamOptions;
  readonly #messages: MessageQueue<unknown>;
  readonly #backoff = new Backoff(FIRST_PAUSE_MS, LONGEST_PAUSE_MS, Math.random);
  #limitMs: number;
  #attempt: StreamAttempt | null = null;
  /** The last message received. */
  #last: unknown = null;
  #lastError: RpcError | null = null;
  #pause: NodeJS.Timeout | null = null;
  /** The local replica at the last `relocate`. */
  #local: Link | null = null;
  #isSeeking = false;
  #tried = 0;
  #hops = 0;
  /** A node may have executed the request. */
  #wasTaken = false;
  /** The stream was interrupted, and reopening waits for the reader. */
  #isBroken = false;
  #isOver = false;

  constructor(
    host: StreamHost,
    route: GroupRoute,
    method: StreamMethod,
    request: (last: unknown) => unknown,
    options: StreamOptions,
    timeoutMs: number,
  ) {
    this.#host = host;
    this.route = route;
    this.#method = method;
    this.#request = request;
    this.#options = options;
    this.#limitMs = timeoutMs;
    this.deadlineMs = performance.now() + timeoutMs;
    this.takesAnyMember = options.anyMember === true;
    this.#messages = new MessageQueue(
      (byteCount) => this.#attempt?.consumed(byteCount),
      () => this.#stop(null),
    );
  }

  get minSilenceMs(): number {
    return this.#options.minSilenceMs ?? 0;
  }

  start(): void {
    const { signal } = this.#options;
    if (signal?.aborted === true) {
      this.#onAbort();
      return;
    }
    if (signal !== undefined) {
      listenForAbort(signal, this.#onAbort);
    }
    this.#seek();
  }

  next(): Promise<IteratorResult<unknown, undefined>> {
    const result = this.#messages.next();
    if (this.#isBroken && this.#messages.hasReader) {
      this.#isBroken = false;
      this.#reopen();
    }
    return result;
  }

  /** Ends the stream, also on the node. */
  return(): Promise<IteratorResult<unknown, undefined>> {
    return this.#messages.return();
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.return();
  }

  #seek(): void {
    this.#isSeeking = true;
    this.#host.seek(this);
  }

  onNode(link: Link): void {
    this.#isSeeking = false;
    const { connection } = link.client;
    if (connection === null || !connection.isOpen) {
      // The connection was lost after the node was found. The search reconnects to all nodes.
      if (this.route.leader === link) {
        this.route.leader = null;
      }
      this.#reopen();
      return;
    }
    if (this.#wasTaken && this.#options.interrupted !== undefined) {
      this.#fail(this.#options.interrupted(this.#lastError));
      return;
    }
    let request: unknown;
    try {
      request = this.#request(this.#last);
    } catch (error) {
      this.#fail(error);
      return;
    }
    if (this.#isOver) {
      return; // The caller's `request` function ended the stream.
    }
    this.#tried++;
    this.lastLink = link;
    const attempt = new StreamAttempt(this.#method, link, connection, this);
    this.#attempt = attempt;
    this.#host.onOpened(attempt);
    const leftMs = Math.max(1, this.deadlineMs - performance.now());
    try {
      attempt.open(
        this.route.groupId,
        request,
        Math.min(leftMs, PING_TIMEOUT_MS),
        metadataIn(this.#options),
      );
    } catch (error) {
      // For example, the requests are not iterable.
      this.#host.onClosed(attempt);
      this.#fail(error);
    }
    if (this.#isOver) {
      // The request iterator cancelled the stream while it was being opened.
      attempt.cancel(null);
    }
  }

  onExpired(): void {
    this.onNoNode(this.route.noLeader(this.#limitMs, this.#tried));
  }

  onNoNode(fault: RaftFault): void {
    this.#isSeeking = false;
    const cause = this.route.causeOf(fault, this.#lastError);
    this.#fail(new RaftError(fault, cause === undefined ? {} : { cause }));
  }

  onMessage(message: unknown, byteCount: number): void {
    this.#last = message;
    this.#messages.push(message, byteCount);
  }

  onAttemptEnded(attempt: StreamAttempt, given: RpcError | null): void {
    this.#host.onClosed(attempt);
    if (this.#isOver) {
      return;
    }
    this.#attempt = null;
    if (given === null) {
      this.#isOver = true;
      this.#leave();
      this.#messages.end();
      return;
    }
    if (given.cause === RELOCATED) {
      this.#onRelocated(attempt);
      return;
    }
    const error = given.cause === HANGING ? silence(given) : given;
    this.#lastError = error;
    this.#wasTaken ||= attempt.received > 0 || error.mayHaveExecuted;
    if (!isWorthReopening(error)) {
      this.#reject(error);
      return;
    }
    const isLeaderKnown = this.#host.onStreamBroken(this.route, attempt.link, error);
    this.takesAnyMember &&= error.status !== Status.notLeader;
    const lastedMs = performance.now() - attempt.startMs;
    const wasRejected = error.status !== null && lastedMs < SETTLED_MS;
    if (attempt.received > 0 || (attempt.isTaken && !wasRejected)) {
      this.#backoff.onLost(lastedMs);
      this.#hops = 0;
      this.#limitMs = this.#options.reopenMs ?? Infinity;
      this.deadlineMs = Infinity;
    }
    if (attempt.received > 0 && !this.#messages.hasReader) {
      this.#isBroken = true;
    } else if (error.status === Status.notLeader && isLeaderKnown && this.#hops++ < MAX_HOPS) {
      this.#begin();
      this.#seek();
    } else {
      this.#reopen();
    }
  }

  /** Moves a stream that any member may serve to the local replica, or away from one that is no longer healthy. */
  relocate(): void {
    const attempt = this.#attempt;
    if (this.#options.anyMember !== true || this.#options.interrupted || attempt === null) {
      return;
    }
    const local = this.#host.localReplica(this.route.groupId);
    const mustMove = local === null ? attempt.link === this.#local : attempt.link !== local;
    this.#local = local;
    if (mustMove) {
      attempt.cancel(RELOCATED);
    }
  }

  #onRelocated(attempt: StreamAttempt): void {
    this.takesAnyMember = true;
    this.#wasTaken = true;
    this.#limitMs = this.#options.reopenMs ?? Infinity;
    this.deadlineMs = Infinity;
    this.#isBroken = attempt.received > 0 && !this.#messages.hasReader;
    if (!this.#isBroken) {
      this.#begin();
      this.#seek();
    }
  }

  /** Called when the client closes. */
  close(): void {
    this.onNoNode({ code: "DT_RAFT_CLIENT_CLOSED" });
  }

  /** Starts the reopen timeout, unless it is already running. */
  #begin(): void {
    if (this.deadlineMs === Infinity) {
      this.deadlineMs = performance.now() + this.#limitMs;
    }
  }

  #reopen(): void {
    this.#begin();
    const leftMs = Math.max(0, this.deadlineMs - performance.now());
    this.#pause = setTimeout(this.#onPauseEnded, Math.min(this.#backoff.next(), leftMs));
  }

  readonly #onPauseEnded = (): void => {
    this.#pause = null;
    if (performance.now() >= this.deadlineMs) {
      this.onExpired();
    } else {
      this.#seek();
    }
  };

  readonly #onAbort = (): void => {
    const cause: unknown = this.#options.signal?.reason;
    const taken = this.#wasTaken || this.#attempt !== null;
    // Discard buffered messages.
    this.#messages.cut();
    this.#fail(new RaftError({ code: "DT_RAFT_CANCELLED", taken }, { cause }));
  };

  #reject(error: RpcError): void {
    const own = this.#options.toError?.(error) ?? error;
    this.#fail(own === error ? asGroupRejection(withMethod(error, this.#method.name)) : own);
  }

  #fail(error: unknown): void {
    if (!this.#isOver) {
      this.#stop(error);
      this.#messages.fail(error);
    }
  }

  /** Stops the stream and cancels the current attempt. */
  #stop(reason: unknown): void {
    if (!this.#isOver) {
      this.#isOver = true;
      this.#leave();
      this.#attempt?.cancel(reason);
      this.#attempt = null;
    }
  }

  #leave(): void {
    clearTimeout(this.#pause ?? undefined);
    if (this.#isSeeking) {
      this.#host.stopSeeking(this);
    }
    this.#host.onOver(this);
    const { signal } = this.#options;
    if (signal !== undefined) {
      forgetAbort(signal, this.#onAbort);
    }
  }
}

function silence(given: RpcError): RpcError {
  const wasSent = given.mayHaveExecuted;
  return new RpcError({ code: "DT_RPC_TIMEOUT", timeoutMs: PING_TIMEOUT_MS, wasSent });
}
