// Hot path: per call. Bench: bench/echo.bench.ts. No closures, no promises, no logging.
import { wrongArgument } from "./call-arguments.ts";
import { withoutStack, type RpcError, type RpcFault } from "../errors.ts";
import { writeRequestExtension, type RequestExtension } from "../wire/extension.ts";
import { FLAG_EXTENSION, REQUEST_BYTE, isRoute, noRoute, remainingMicros } from "../wire/frame.ts";
import { PING_SEQ, PendingCalls, WaitingCall, type PendingCall } from "./pending-calls.ts";
import { WaitingCalls } from "./waiting-calls.ts";
import type { CallCompletion, Encode } from "./call-completion.ts";
import type { Counters } from "../counters.ts";
import type { DeadlineWheel } from "../util/deadline-wheel.ts";
import type { CompletionRunner } from "./completion-runner.ts";
import type { Permits } from "../connection/permits.ts";
import type { SendBuffer } from "../socket/send-buffer.ts";
import type { ByteWriter } from "@dt/codec";

/** 71 minutes, the longest timeout that fits in a header. The receiver drops any later response. */
const MAX_TIMEOUT_MS = Math.floor(0xffff_ffff / 1000);

/**
 * Timeouts up to this value read the clock for each call. The cached time of the turn may be old
 * enough to use up most of a short timeout.
 */
const SHORT_TIMEOUT_MS = 1000;

export interface OutgoingCallsOptions {
  /** The largest group id that the peer accepts. 0 if it does not support groups. */
  readonly maxGroupId: number;
  readonly maxPeerFrameBytes: number;
  readonly maxSendBufferBytes: number;
  readonly maxWaitingCalls: number;
}

/** Tracks the outgoing calls of one connection until they complete. */
export class OutgoingCalls {
  readonly #out: SendBuffer;
  readonly #permits: Permits;
  readonly #wheel: DeadlineWheel;
  readonly #counters: Counters;
  readonly #options: OutgoingCallsOptions;
  readonly #outcome: CompletionRunner;
  readonly #onIdle: () => void;
  readonly #pending: PendingCalls;
  readonly #waiting = new WaitingCalls();

  constructor(
    out: SendBuffer,
    permits: Permits,
    wheel: DeadlineWheel,
    counters: Counters,
    outcome: CompletionRunner,
    options: OutgoingCallsOptions,
    onIdle: () => void,
  ) {
    this.#out = out;
    this.#permits = permits;
    this.#wheel = wheel;
    this.#counters = counters;
    this.#outcome = outcome;
    this.#options = options;
    this.#onIdle = onIdle;
    this.#pending = new PendingCalls(this.#onDeadline);
  }

  /** The number of incomplete calls, including waiting ones. */
  get count(): number {
    return this.#pending.count;
  }

  /** Returns the call's seq, or 0 if it has already completed. The timeout is capped at MAX_TIMEOUT_MS. */
  start<A>(
    command: number,
    groupId: number,
    timeoutMs: number,
    encode: Encode<A>,
    argument: A,
    completion: CallCompletion,
    extension: RequestExtension | null = null,
  ): number {
    if (typeof timeoutMs !== "number" || !(timeoutMs >= 0 && timeoutMs <= MAX_TIMEOUT_MS)) {
      const wrong = wrongArgument(command, groupId, timeoutMs, encode);
      if (wrong === null && timeoutMs > 0) {
        return this.start(
          command,
          groupId,
          MAX_TIMEOUT_MS,
          encode,
          argument,
          completion,
          extension,
        );
      }
      this.#outcome.fail(completion, wrong ?? this.#overAtStart(timeoutMs));
      return 0;
    }
    if (!isRoute(command, groupId) || groupId > this.#options.maxGroupId) {
      const wrong = wrongArgument(command, groupId, timeoutMs, encode);
      this.#outcome.fail(completion, wrong ?? routeError(command, groupId));
      return 0;
    }
    const isShort = timeoutMs > 0 && timeoutMs <= SHORT_TIMEOUT_MS;
    const nowMs = isShort ? performance.now() : this.#out.nowMs();
    const waitingCalls = this.#waiting.count;
    const mustWait = waitingCalls > 0 || !this.#hasRoom();
    if (mustWait && waitingCalls >= this.#options.maxWaitingCalls) {
      const limit = this.#options.maxWaitingCalls;
      this.#outcome.fail(
        completion,
        withoutStack({ code: "DT_RPC_FLOW_CONTROL", waitingCalls, limit }),
      );
      return 0;
    }
    const call = this.#pending.add(completion, timeoutMs, extension);
    const deadlineMs = timeoutMs > 0 ? nowMs + timeoutMs : 0;
    if (mustWait) {
      const erased = encode as Encode<unknown>;
      call.waiting = new WaitingCall(call, command, groupId, deadlineMs, erased, argument);
      this.#waiting.append(call.waiting);
    } else if (!this.#send(call, command, groupId, timeoutMs, encode, argument)) {
      return 0;
    }
    if (timeoutMs > 0) {
      this.#wheel.add(call, deadlineMs);
    }
    return call.seq;
  }

  /** The error for a call whose deadline passed before it started. */
  #overAtStart(timeoutMs: number): RpcError {
    if (Number.isNaN(timeoutMs)) {
      throw new RangeError("timeoutMs must not be NaN");
    }
    this.#counters.callsTimedOut++;
    return withoutStack({ code: "DT_RPC_TIMEOUT", timeoutMs, wasSent: false });
  }

  /** The seqs of the calls whose completion matches `isMeant`. */
  find(isMeant: (completion: CallCompletion) => boolean): number[] {
    return this.#pending
      .all()
      .filter(({ completion }) => completion !== null && isMeant(completion))
      .map(({ seq }) => seq);
  }

  /** Whether the call is in flight and its request was sent. */
  wasSent(seq: number): boolean {
    const call = this.#pending.find(seq);
    return call !== null && call.wasSent;
  }

  /** Fails a call. Does nothing if it has already completed. */
  fail(seq: number, error: RpcError): void {
    const call = this.#pending.find(seq);
    if (call !== null) {
      this.#outcome.fail(this.#end(call), error);
      this.resume();
    }
  }

  /**
   * Removes the call that a response belongs to, and returns its completion. Returns null if it has already completed.
   */
  settle(seq: number): CallCompletion | null {
    const call = this.#pending.find(seq);
    if (call === null || !call.wasSent) {
      if (seq !== PING_SEQ) {
        this.#counters.lateResponses++;
      }
      return null;
    }
    return this.#end(call);
  }

  /** Sends waiting calls while the in-flight limits and the send buffer allow. */
  resume(): void {
    while (this.#hasRoom()) {
      const waiting = this.#waiting.first;
      if (waiting === null) {
        return;
      }
      const { call, command, groupId, deadlineMs, encode, argument } = waiting;
      const remainingMs = deadlineMs > 0 ? deadlineMs - this.#out.nowMs() : 0;
      // A remaining time of 0 must not be sent, because it means no deadline.
      if (deadlineMs > 0 && remainingMs <= 0) {
        this.#expire(call);
        continue;
      }
      this.#waiting.remove(waiting);
      call.waiting = null;
      this.#send(call, command, groupId, remainingMs, encode, argument);
    }
  }

  /** Fails all calls. `code` distinguishes a lost connection from a local close. */
  failAll(code: "DT_RPC_CONNECTION_LOST" | "DT_RPC_CLOSED", cause: RpcError | null): void {
    const options = cause === null ? {} : { cause };
    const sent = withoutStack({ code, wasSent: true }, options);
    const unsent = withoutStack({ code, wasSent: false }, options);
    for (const call of this.#pending.all()) {
      // An earlier completion may have cancelled this call.
      if (call.completion !== null) {
        const error = call.wasSent ? sent : unsent;
        this.#outcome.fail(this.#end(call), error);
      }
    }
  }

  #hasRoom(): boolean {
    return this.#permits.hasRoom && this.#out.bufferedBytes < this.#options.maxSendBufferBytes;
  }

  /** Returns false if the call failed because its argument cannot be sent. */
  #send<A>(
    call: PendingCall,
    command: number,
    groupId: number,
    remainingMs: number,
    encode: Encode<A>,
    argument: A,
  ): boolean {
    const out = this.#out;
    const writer = this.#begin(call, groupId);
    try {
      if (call.extension !== null) {
        out.addFlag(FLAG_EXTENSION);
        writeRequestExtension(writer, call.extension);
      }
      out.checkEncoded(encode(writer, argument));
    } catch (error) {
      out.abandon();
      const wrong = wrongArgument(command, groupId, remainingMs, encode);
      this.#outcome.fail(
        this.#end(call),
        wrong ?? withoutStack({ code: "DT_RPC_ENCODE" }, { cause: error }),
      );
      return false;
    }
    const { maxPeerFrameBytes } = this.#options;
    if (out.frameBytes > maxPeerFrameBytes) {
      const fault: RpcFault = {
        code: "DT_RPC_TOO_LARGE",
        frameBytes: out.frameBytes,
        maxFrameBytes: maxPeerFrameBytes,
      };
      out.abandon();
      this.#outcome.fail(this.#end(call), withoutStack(fault));
      return false;
    }
    const frameBytes = out.finish(REQUEST_BYTE, command, call.seq, remainingMicros(remainingMs));
    call.frameBytes = frameBytes;
    this.#permits.take(frameBytes);
    return true;
  }

  /** Throws if the call is made from an encode function, while another frame is being written. */
  #begin(call: PendingCall, groupId: number): ByteWriter {
    try {
      return this.#out.begin(groupId);
    } catch (error) {
      this.#end(call);
      throw error;
    }
  }

  readonly #onDeadline = (call: PendingCall): void => {
    this.#expire(call);
    this.resume();
  };

  #expire(call: PendingCall): void {
    this.#counters.callsTimedOut++;
    const { timeoutMs, wasSent } = call;
    const error = withoutStack({ code: "DT_RPC_TIMEOUT", timeoutMs, wasSent });
    this.#outcome.fail(this.#end(call), error);
  }

  #end(call: PendingCall): CallCompletion {
    const { completion } = call;
    if (completion === null) {
      throw new Error("a call completed twice");
    }
    this.#wheel.remove(call);
    if (call.frameBytes > 0) {
      this.#permits.giveBack(call.frameBytes);
    }
    if (call.waiting !== null) {
      this.#waiting.remove(call.waiting);
      call.waiting = null;
    }
    this.#pending.remove(call);
    if (this.#pending.count === 0) {
      this.#onIdle();
    }
    return completion;
  }
}

function routeError(command: number, groupId: number): RpcError {
  return isRoute(command, groupId)
    ? withoutStack({ code: "DT_RPC_NO_GROUPS", groupId })
    : withoutStack({ code: "DT_RPC_ENCODE" }, { cause: noRoute(command, groupId) });
}
