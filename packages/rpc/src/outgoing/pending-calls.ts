// Hot path: per call. Bench: bench/echo.bench.ts. No closures, no promises, no Map.
import type { CallCompletion, Encode } from "./call-completion.ts";
import type { DeadlineEntry } from "../util/deadline-wheel.ts";
import type { RequestExtension } from "../wire/extension.ts";

/** The slot of a call. Slots are allocated when the ring grows, and then reused. */
export class PendingCall implements DeadlineEntry {
  expireTick = -1;
  previousEntry: DeadlineEntry | null = null;
  nextEntry: DeadlineEntry | null = null;
  /** Null when the slot is free. */
  completion: CallCompletion | null = null;
  seq = 0;
  /** The size of the request frame. 0 until it is encoded. */
  frameBytes = 0;
  /** The queue entry while the call waits to be sent. */
  waiting: WaitingCall | null = null;
  timeoutMs = 0;
  /** The extension fields of the request. Usually null. */
  extension: RequestExtension | null = null;
  readonly #onDeadline: (call: PendingCall) => void;

  constructor(onDeadline: (call: PendingCall) => void) {
    this.#onDeadline = onDeadline;
  }

  get wasSent(): boolean {
    return this.frameBytes > 0;
  }

  onDeadline(): void {
    this.#onDeadline(this);
  }
}

/** A call that waits to be sent, with everything needed to encode it later. */
export class WaitingCall {
  readonly call: PendingCall;
  readonly command: number;
  readonly groupId: number;
  /** A performance.now() time, or 0 for no deadline. */
  readonly deadlineMs: number;
  // These two are stored together, so the argument always has the type that the function expects.
  readonly encode: Encode<unknown>;
  readonly argument: unknown;
  previous: WaitingCall | null = null;
  next: WaitingCall | null = null;

  constructor(
    call: PendingCall,
    command: number,
    groupId: number,
    deadlineMs: number,
    encode: Encode<unknown>,
    argument: unknown,
  ) {
    this.call = call;
    this.command = command;
    this.groupId = groupId;
    this.deadlineMs = deadlineMs;
    this.encode = encode;
    this.argument = argument;
  }
}

const INITIAL_CAPACITY = 16;
/** Never used for a call. */
export const PING_SEQ = 0x7fff_ffff;
const MAX_SEQ = 0x7fff_fffe;

/**
 * The incomplete calls of one connection, indexed by `seq & mask`.
 *
 *   ring  [ 64 | 65 | free | 51 | ... ]     capacity 16, mask 15; 51 is a slow call of an earlier lap
 *                     ^ next seq 66
 *
 * A new call takes the next seq whose slot is free. The ring doubles when it is half full, so few seqs are
 * skipped. Seqs repeat only after 2^31 calls, so a late response does not match a new call.
 */
export class PendingCalls {
  readonly #onDeadline: (call: PendingCall) => void;
  #ring: PendingCall[];
  #mask: number;
  #count = 0;
  #lastSeq: number;

  /** The first call gets the seq after `lastSeq`. */
  constructor(onDeadline: (call: PendingCall) => void, lastSeq: number = 0) {
    this.#onDeadline = onDeadline;
    this.#lastSeq = lastSeq;
    this.#ring = this.#slots(INITIAL_CAPACITY);
    this.#mask = INITIAL_CAPACITY - 1;
  }

  get count(): number {
    return this.#count;
  }

  add(
    completion: CallCompletion,
    timeoutMs: number,
    extension: RequestExtension | null = null,
  ): PendingCall {
    if (this.#count * 2 >= this.#ring.length) {
      this.#grow();
    }
    let seq = this.#lastSeq;
    for (;;) {
      seq = seq === MAX_SEQ ? 1 : seq + 1;
      const call = this.#ring[seq & this.#mask];
      if (call !== undefined && call.completion === null) {
        this.#lastSeq = seq;
        this.#count++;
        call.completion = completion;
        call.seq = seq;
        call.frameBytes = 0;
        call.timeoutMs = timeoutMs;
        call.extension = extension;
        return call;
      }
    }
  }

  /** The call with this seq, or null if it has completed. */
  find(seq: number): PendingCall | null {
    const call = this.#ring[seq & this.#mask];
    return call !== undefined && call.seq === seq && call.completion !== null ? call : null;
  }

  /** Frees the call's slot. */
  remove(call: PendingCall): void {
    call.completion = null;
    this.#count--;
  }

  /** All incomplete calls, in no particular order. */
  all(): PendingCall[] {
    return this.#ring.filter(isUsed);
  }

  #grow(): void {
    const old = this.#ring;
    this.#ring = this.#slots(old.length * 2);
    this.#mask = this.#ring.length - 1;
    for (const call of old) {
      if (call.completion !== null) {
        this.#ring[call.seq & this.#mask] = call;
      }
    }
  }

  #slots(count: number): PendingCall[] {
    return Array.from({ length: count }, () => new PendingCall(this.#onDeadline));
  }
}

function isUsed(call: PendingCall): boolean {
  return call.completion !== null;
}
