// Hot path: per call. No closures but the promise's own.
import { rejectAtCaller } from "@dt/codec/internal";
import { RpcError, type CallCompletion, type Decode, type Encode } from "@dt/rpc";
import type { CallAbort } from "./call-abort.ts";
import type { Responder, CallOptions } from "./call-options.ts";
import type { Link } from "../discovery/link.ts";
import { asGroupRejection } from "./group-rejection.ts";
import type { RaftFault } from "../../errors.ts";
import { CallQueue } from "./call-queue.ts";

/** Decides what becomes of a failed attempt. */
export interface CallOwner {
  onAttemptFailed(call: ClientCall, link: Link | null, error: RpcError): void;
  /** A call has ended while others wait for room on the connection. */
  onRoom(route: GroupRoute): void;
}

/** A node gets this part of a repeatable call's time, within these limits, before another one is asked. */
const ATTEMPT_PART = 4;
const MIN_ATTEMPT_MS = 200;
const MAX_ATTEMPT_MS = 2500;

/** Why an attempt is given up whose node does not answer anything. */
export const HANGING: Error = new Error("the node does not answer");

/** One call from its start to the promise's end, over however many attempts. */
export class ClientCall implements CallCompletion {
  readonly route: GroupRoute;
  readonly command: number;
  readonly encode: Encode<unknown>;
  readonly argument: unknown;
  readonly decode: Decode<unknown>;
  readonly timeoutMs: number;
  /** Of performance.now(). */
  readonly deadlineMs: number;
  readonly options: CallOptions | undefined;
  /** Repeating the call is safe: it only reads, or is one of a session. */
  readonly isRepeatable: boolean;
  /** Attempts that have been made. */
  attempts = 0;
  /** The link of the attempt that is in flight. */
  link: Link | null = null;
  /** The link of an attempt that was not answered in its time. */
  lateLink: Link | null = null;
  /** What was left of the call's time when the attempt began. */
  attemptMs: number;
  /** Of performance.now(), when the attempt began. */
  startedMs = 0;
  /** Where the call stands in the queue that it waits in; see CallQueue. */
  queueSlot = -1;
  /** Another node may be asked when the one that has the attempt hangs. */
  mayMove = false;
  lastError: RpcError | null = null;
  /** An attempt may have been executed. */
  isAmbiguous = false;
  /** Null for a call without a signal. */
  abort: CallAbort | null = null;
  /** Who has the attempt; null unless the caller wants to know who answers. */
  answerer: Responder | null = null;
  readonly #owner: CallOwner;
  readonly #resolve: (value: unknown) => void;

  constructor(
    owner: CallOwner,
    route: GroupRoute,
    command: number,
    encode: Encode<unknown>,
    argument: unknown,
    decode: Decode<unknown>,
    timeoutMs: number,
    deadlineMs: number,
    options: CallOptions | undefined,
    resolve: (value: unknown) => void,
  ) {
    this.#owner = owner;
    this.route = route;
    this.command = command;
    this.encode = encode;
    this.argument = argument;
    this.decode = decode;
    this.timeoutMs = timeoutMs;
    this.deadlineMs = deadlineMs;
    this.attemptMs = timeoutMs;
    this.options = options;
    this.isRepeatable = options?.idempotent === true;
    this.#resolve = resolve;
  }

  /** Milliseconds that a node gets before another one is asked. */
  get patientMs(): number {
    const partMs = Math.min(this.timeoutMs / ATTEMPT_PART, MAX_ATTEMPT_MS);
    return Math.min(this.attemptMs, Math.max(MIN_ATTEMPT_MS, partMs));
  }

  /** Whether the attempt has had its time, at `nowMs` of performance.now(). */
  isImpatient(nowMs: number): boolean {
    return this.mayMove && this.startedMs + this.patientMs <= nowMs;
  }

  onNote(note: Buffer): void {
    if (this.answerer !== null) {
      this.answerer = { ...this.answerer, note: Buffer.from(note) };
    }
  }

  onReply(body: Buffer, start: number, end: number): void {
    let value: unknown;
    try {
      value = this.decode(body, start, end);
      if (this.answerer !== null) {
        this.options?.onAnswer?.(this.answerer);
      }
    } catch (error) {
      this.#end();
      this.#resolve(Promise.reject(error));
      return;
    }
    if (this.link !== null) {
      this.link.answers++;
    }
    this.#end();
    this.#resolve(value);
  }

  onFail(given: RpcError): void {
    const { link, timeoutMs } = this;
    const error =
      given.cause === HANGING
        ? new RpcError({ code: "DT_RPC_TIMEOUT", timeoutMs, wasSent: given.mayHaveExecuted })
        : given;
    this.link = null;
    this.lastError = error;
    this.isAmbiguous ||= error.mayHaveExecuted;
    this.abort?.attemptEnded();
    this.#owner.onAttemptFailed(this, link, error);
  }

  reject(error: Error): void {
    const name = this.options?.describe?.(this.argument);
    if (name !== undefined) {
      error.message += ` (${name})`;
    }
    this.#rejectWith(error);
  }

  /** Ends the call with a coded rejection of the group. */
  rejectWithCode(error: RpcError): void {
    const own = this.options?.toError?.(error, this.argument) ?? error;
    if (own === error) {
      this.reject(asGroupRejection(error));
    } else {
      this.#rejectWith(own);
    }
  }

  #rejectWith(error: Error): void {
    this.#end();
    this.#resolve(rejectAtCaller(error));
  }

  #end(): void {
    this.abort?.stop();
    if (this.route.backlog.count > 0) {
      this.#owner.onRoom(this.route);
    }
  }
}

/** A stream that waits for a node to be opened at. */
export interface NodeSeeker {
  readonly route: GroupRoute;
  /** Of performance.now(). */
  readonly deadlineMs: number;
  /** It need not be the leader. */
  readonly takesAnyMember: boolean;
  /** Where it was opened last: others go first. */
  readonly lastLink: Link | null;
  onNode(link: Link): void;
  /** The deadline has passed. */
  onExpired(): void;
  /** No node will be found. */
  onNoNode(fault: RaftFault): void;
}

/** What waits until the leader of its group is known. */
export type LeaderWaiter = ClientCall | NodeSeeker;

/** Where the calls of one group go. */
export class GroupRoute {
  readonly groupId: number;
  /** The link to the leader, as far as known; null while it is being looked for. */
  leader: Link | null = null;
  /** Calls and streams that wait until the leader is known, in the order of their start. */
  readonly waiting: Set<LeaderWaiter> = new Set();
  /** Calls that wait for room on the connection to the leader, in the order of their start. */
  readonly backlog: CallQueue<ClientCall> = new CallQueue();
  isSearching = false;
  /** Sends calls that their maker still gathers; null for none. */
  gathered: (() => void) | null = null;

  constructor(groupId: number) {
    this.groupId = groupId;
  }

  /** What was made before a call leaves before it. */
  sendGathered(): void {
    const send = this.gathered;
    if (send !== null) {
      this.gathered = null;
      send();
    }
  }

  /** None of them waits any more. */
  takeWaiting(): readonly LeaderWaiter[] {
    const waiters = [...this.waiting];
    this.waiting.clear();
    return waiters;
  }
}
