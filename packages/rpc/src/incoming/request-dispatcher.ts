// Hot path: per request. Bench: bench/echo.bench.ts. No closures, and no promise unless the application returns one.
import { ignore } from "@dt/codec/internal";
import { failRequest } from "./async-handler.ts";
import { Command } from "../wire/frame.ts";
import { OrderedQueue } from "../util/ordered-queue.ts";
import { IncomingRequest } from "./incoming-request.ts";
import { isPromise } from "../util/is-promise.ts";
import { copyRequest, type QueuedRequest, QueuedRequests } from "./queued-requests.ts";
import { keepReadBytes } from "../socket/read-memory.ts";
import { Routes } from "./routes.ts";
import { Status, errorStatus } from "../wire/status.ts";
import type { CommandTable, Handler, Connection } from "../api.ts";
import type { BadBody } from "../compression/compressed-body.ts";
import type { ControlFrames } from "../wire/control-frames.ts";
import type { Counters } from "../counters.ts";
import type { GroupDispatcher } from "./group-dispatcher.ts";
import type { RequestChain } from "../interceptor/request-chain.ts";
import type { Permissions, Decision } from "./permissions.ts";
import type { Permits } from "../connection/permits.ts";
import type { Replies } from "./replies.ts";
import type { RequestHeader } from "../wire/request-header.ts";
import type { SendBuffer } from "../socket/send-buffer.ts";
import { ServiceError } from "../service/service-error.ts";

export interface RequestDispatcherDeps {
  readonly connection: Connection;
  readonly commands: CommandTable;
  readonly groups: GroupDispatcher;
  readonly out: SendBuffer;
  readonly control: ControlFrames;
  readonly replies: Replies;
  readonly inFlight: Permits;
  readonly counters: Counters;
  readonly maxSendBufferBytes: number;
  /** Null without interceptors. */
  readonly requestChain: RequestChain | null;
  /** Null when the peer may do everything. */
  readonly permissions: Permissions | null;
}

/** The cancellation state of a waiting request. */
interface Caller {
  isCancelled: boolean;
}

/**
 * Passes incoming requests and one-way messages to their handlers in arrival order. While the peer
 * is slow to read responses, requests are queued and one-way messages may overtake them. A request
 * that waits for an async `authorize` or interceptor blocks later ones.
 */
export class RequestDispatcher {
  readonly #deps: RequestDispatcherDeps;
  readonly #out: SendBuffer;
  readonly #replies: Replies;
  readonly #inFlight: Permits;
  readonly #maxSendBufferBytes: number;
  readonly #chain: RequestChain | null;
  readonly #permissions: Permissions | null;
  readonly #routes: Routes;
  readonly #rejections: Rejections;
  readonly #queued = new QueuedRequests();
  readonly #ordered = new OrderedQueue();
  /** The requests in `#ordered`, for cancellations. Created lazily. */
  #held: Map<number, Caller> | null = null;
  /** This side is closing and rejects new requests. */
  isStopping = false;
  /** Limits the time for queued requests, and calls `resume` later if it runs out. Null for no limit. */
  pace: { hasTime(nowMs: number): boolean } | null = null;

  constructor(deps: RequestDispatcherDeps) {
    const { commands, groups, replies, control, counters } = deps;
    this.#deps = deps;
    this.#out = deps.out;
    this.#replies = replies;
    this.#inFlight = deps.inFlight;
    this.#maxSendBufferBytes = deps.maxSendBufferBytes;
    this.#chain = deps.requestChain;
    this.#permissions = deps.permissions;
    this.#routes = new Routes(commands, groups);
    this.#rejections = new Rejections(replies, control, counters);
  }

  /**
   * Returns whether a request should be handled now. Otherwise it has a response, or is queued with body[start, end).
   */
  admit(head: RequestHeader, body: Buffer, start: number, end: number): boolean {
    const { command, seq } = head;
    const inFlight = this.#inFlight;
    if (command === Command.ping) {
      this.#deps.control.pong(seq);
    } else if (this.isStopping) {
      this.#replies.rejectAsStopping(command, seq);
    } else if (!inFlight.hasRoom) {
      const message = `${inFlight.requests} requests of ${inFlight.bytes} bytes are already in flight`;
      this.#rejections.full(head, message);
    } else {
      inFlight.take(head.frameBytes);
      if (this.#queued.isEmpty && this.#out.hasRoom(this.#maxSendBufferBytes)) {
        return true;
      }
      this.#queued.push(copyRequest(head, body, start, end));
    }
    return false;
  }

  /** Rejects a request whose body cannot be read. */
  reject(command: number, seq: number, bad: BadBody): void {
    this.#replies.reject(command, seq, bad.status, bad.code, bad.message);
  }

  /** Rejects a one-way message whose body cannot be read. */
  nack(groupId: number, status: Status, command: number): void {
    this.#deps.control.nack(groupId, status, command);
  }

  /** Handles queued requests while the send buffer has room. */
  resume(): void {
    while (!this.#queued.isEmpty && this.#out.hasRoom(this.#maxSendBufferBytes)) {
      const hasTime = this.pace === null || this.pace.hasTime(performance.now());
      const queued = hasTime ? this.#queued.shift() : null;
      if (queued === null) {
        return;
      }
      const nowMs = this.#out.nowMs();
      if (this.#isAbandoned(queued, nowMs)) {
        this.#replies.release(queued.frameBytes);
      } else {
        this.handle(queued, nowMs, queued.body, 0, queued.body.length);
      }
    }
  }

  /** Handles a cancellation by the peer. Returns false unless the request is still waiting. */
  cancel(seq: number): boolean {
    const held = this.#held?.get(seq);
    if (held === undefined) {
      return this.#queued.cancel(seq);
    }
    held.isCancelled = true;
    return true;
  }

  /** Drops the queued requests after the connection has closed. */
  close(): void {
    for (let queued = this.#queued.shift(); queued !== null; queued = this.#queued.shift()) {
      this.#replies.release(queued.frameBytes);
    }
  }

  /** Whether the peer may send this command to this group. */
  decide(command: number, groupId: number): Decision | Promise<Decision> {
    return this.#permissions === null || this.#permissions.decide(command, groupId);
  }

  /** Handles a one-way message or an admitted request. */
  handle(head: RequestHeader, nowMs: number, body: Buffer, start: number, end: number): void {
    const { command, groupId } = head;
    if (this.#permissions !== null || !this.#ordered.isEmpty) {
      const decision = this.decide(command, groupId);
      if (!this.#ordered.isEmpty || isPromise(decision)) {
        this.#hold(copyRequest(head, body, start, end), decision);
        return;
      }
      if (decision !== true) {
        this.#release(head);
        this.#rejections.denied(head, decision);
        return;
      }
    }
    const handler = this.#routes.find(command, groupId, nowMs);
    if (handler === null) {
      this.#release(head);
      this.#rejections.unroutable(head, this.#routes.status);
      return;
    }
    const request = this.#accept(head);
    const chain = this.#chain;
    if (chain === null) {
      request.handleBy(handler, body, start, end);
    } else if (this.#enter(chain, handler, request, body, start, end, nowMs)) {
      chain.handle(request, handler, body, start, end);
    }
  }

  /** Returns whether the interceptors passed the request synchronously. */
  #enter(
    chain: RequestChain,
    handler: Handler,
    request: IncomingRequest,
    body: Buffer,
    start: number,
    end: number,
    nowMs: number,
  ): boolean {
    try {
      const entered = chain.enter(request, body, start, end, nowMs);
      if (isPromise(entered)) {
        keepReadBytes();
        const caller: Caller = { isCancelled: false };
        if (!request.isOneWay) {
          this.#held ??= new Map();
          this.#held.set(request.seq, caller);
        }
        this.#ordered.add(this.#prepare(caller, handler, request, entered, body, start, end));
      }
      return entered === true;
    } catch (error) {
      failRequest(request, error);
      return false;
    }
  }

  /** Must directly follow a successful `Routes.find`. */
  #accept({
    command,
    groupId,
    seq,
    deadlineMs,
    frameBytes,
    extension,
  }: RequestHeader): IncomingRequest {
    const { group } = this.#routes;
    const isOneWay = seq === 0;
    if (group !== null && !isOneWay) {
      group.inFlight++;
    }
    return new IncomingRequest(
      this.#deps.connection,
      this.#replies,
      group,
      command,
      groupId,
      seq,
      isOneWay,
      deadlineMs,
      frameBytes,
      extension,
    );
  }

  /**
   * Holds a frame while its authorization, or an earlier frame, is pending. A held one-way message counts as a request.
   */
  #hold(frame: QueuedRequest, decision: Decision | Promise<Decision>): void {
    const { seq, frameBytes } = frame;
    if (seq !== 0) {
      this.#held ??= new Map();
      this.#held.set(seq, frame);
    } else if (this.#inFlight.hasRoom) {
      this.#inFlight.take(frameBytes);
    } else {
      this.#rejections.full(frame, "");
      return;
    }
    this.#ordered.add(this.#admit(frame, decision));
  }

  /** Resolves with the action to run when it is the held frame's turn. */
  async #admit(frame: QueuedRequest, wanted: Decision | Promise<Decision>): Promise<() => void> {
    const decision = await wanted;
    const nowMs = performance.now();
    const handler = this.#handlerOf(frame, decision, nowMs);
    if (handler === null) {
      this.#forget(frame.seq, frame);
      return ignore;
    }
    const { body } = frame;
    const request = this.#accept(frame);
    const end = body.length;
    let entered: boolean | Promise<boolean> = false;
    try {
      entered = this.#chain === null || this.#chain.enter(request, body, 0, end, nowMs);
    } catch (error) {
      failRequest(request, error);
    }
    return this.#prepare(frame, handler, request, entered, body, 0, end);
  }

  /** Returns null if the frame was dropped or rejected. */
  #handlerOf(frame: QueuedRequest, decision: Decision, nowMs: number): Handler | null {
    const { command, groupId, seq, frameBytes } = frame;
    if (this.#isAbandoned(frame, nowMs)) {
      this.#replies.release(frameBytes);
      return null;
    }
    const handler = decision === true ? this.#routes.find(command, groupId, nowMs) : null;
    if (handler === null || seq === 0) {
      this.#replies.release(frameBytes);
    }
    if (decision !== true) {
      this.#rejections.denied(frame, decision);
    } else if (handler === null) {
      this.#rejections.unroutable(frame, this.#routes.status);
    }
    return handler;
  }

  /** Waits for the interceptors, and resolves with the action to run when it is the request's turn. */
  async #prepare(
    caller: Caller,
    handler: Handler,
    request: IncomingRequest,
    entered: boolean | Promise<boolean>,
    body: Buffer,
    start: number,
    end: number,
  ): Promise<() => void> {
    let isThrough = false;
    try {
      isThrough = await entered;
    } catch (error) {
      failRequest(request, error);
    }
    return () => {
      this.#forget(request.seq, caller);
      if (isThrough && !caller.isCancelled) {
        if (this.#chain === null) {
          request.handleBy(handler, body, start, end);
        } else {
          this.#chain.handle(request, handler, body, start, end);
        }
      } else if (!request.isAnswered && caller.isCancelled) {
        this.#deps.counters.cancelledBeforeHandling++;
        request.drop();
      }
    };
  }

  /** Stops tracking a held request. */
  #forget(seq: number, caller: Caller): void {
    if (this.#held?.get(seq) === caller) {
      this.#held.delete(seq);
    }
  }

  /** Whether the request was cancelled, has expired, or has lost its connection. */
  #isAbandoned({ isCancelled, deadlineMs }: QueuedRequest, nowMs: number): boolean {
    const { counters } = this.#deps;
    if (isCancelled) {
      counters.cancelledBeforeHandling++;
      return true;
    }
    if (deadlineMs > 0 && nowMs >= deadlineMs) {
      counters.expiredBeforeHandling++;
      return true;
    }
    return !this.#replies.isOpen;
  }

  /** One-way messages do not count as in flight. */
  #release({ seq, frameBytes }: RequestHeader): void {
    if (seq !== 0) {
      this.#replies.release(frameBytes);
    }
  }
}

/** Reports frames that reach no handler: a request gets an error response, and a one-way message gets a nack. */
class Rejections {
  readonly #replies: Replies;
  readonly #control: ControlFrames;
  readonly #counters: Counters;

  constructor(replies: Replies, control: ControlFrames, counters: Counters) {
    this.#replies = replies;
    this.#control = control;
    this.#counters = counters;
  }

  /** `status` comes from `Routes`. */
  unroutable({ command, groupId, seq }: RequestHeader, status: Status): void {
    const replies = this.#replies;
    this.#counters.unroutable++;
    if (seq === 0) {
      this.#control.nack(groupId, status, command);
    } else if (status === Status.groupNotFound) {
      replies.reject(command, seq, status, "DT_RPC_GROUP_NOT_FOUND", `no group ${groupId}`);
    } else if (status === Status.groupStopped) {
      replies.reject(command, seq, status, "DT_RPC_GROUP_STOPPED", `group ${groupId} is stopping`);
    } else {
      replies.reject(command, seq, status, "DT_RPC_UNKNOWN_COMMAND", `no command ${command}`);
    }
  }

  denied({ command, groupId, seq }: RequestHeader, decision: Decision): void {
    this.#counters.unroutable++;
    if (seq === 0) {
      this.#control.nack(groupId, Status.denied, command);
    } else if (decision instanceof ServiceError) {
      const { status, code, message } = decision;
      this.#replies.rejectAs(command, seq, errorStatus(status), String(code), message);
    } else {
      const message = `command ${command} is not allowed`;
      this.#replies.reject(command, seq, Status.denied, "DT_RPC_DENIED", message);
    }
  }

  /** The in-flight limit is reached. */
  full({ command, groupId, seq }: RequestHeader, message: string): void {
    this.#counters.flowControlRefusals++;
    if (seq === 0) {
      this.#control.nack(groupId, Status.flowControl, command);
    } else {
      this.#replies.reject(command, seq, Status.flowControl, "DT_RPC_RECEIVER_FULL", message);
    }
  }
}
