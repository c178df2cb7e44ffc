import { type Decode, type Encode, type RpcError } from "@dt/rpc";
import { forgetAbort, listenForAbort } from "@dt/rpc/internal";
import type { GroupRoute } from "../call/client-call.ts";
import type { SessionCall, SessionKey } from "../../transport/handlers/session-commands.ts";
import { RaftError } from "../../errors.ts";
import { GroupSessions, type SessionSlot } from "./group-sessions.ts";
import type { CallOptions } from "../call/call-options.ts";
import { isUnsafeRetry } from "../call/retry-rules.ts";

const SESSION_EXPIRED_CODE = "DT_RAFT_SESSION_EXPIRED";

/** The maximum delay of a Node timer. */
const MAX_TIMER_MS = 0x7fff_ffff;

const NO_RESPONSE_CODES: ReadonlySet<RaftError["code"]> = new Set([
  "DT_RAFT_NO_LEADER",
  "DT_RAFT_OUTCOME_UNKNOWN",
] as const);

/** The client operations that sessions need. */
export interface SessionPort {
  routeOf(groupId: number): GroupRoute;
  /** Opens a session. A retry may leave an unused session, which eventually expires. */
  open(groupId: number): Promise<SessionKey>;
  call<T>(
    groupId: number,
    call: SessionCall<unknown>,
    decode: Decode<T>,
    options: CallOptions,
  ): Promise<T>;
}

/** Runs a client's exactly-once calls, each in a session of its group. */
export class SessionCalls {
  readonly #timeoutMs: number;
  readonly #port: SessionPort;
  readonly #groups = new Map<number, GroupSessions>();

  constructor(timeoutMs: number, port: SessionPort) {
    this.#timeoutMs = timeoutMs;
    this.#port = port;
  }

  /**
   * Retries in a new session if the current one has expired, and under a new sequence number if the call has only a mark. If an earlier
   * attempt may have executed, fails with DT_RAFT_OUTCOME_UNKNOWN instead.
   */
  async call<T>(
    command: number,
    groupId: number,
    encode: Encode<unknown>,
    argument: unknown,
    decode: Decode<T>,
    options: CallOptions,
  ): Promise<T> {
    const wholeMs = options.timeoutMs ?? this.#timeoutMs;
    const deadlineMs = performance.now() + wholeMs;
    const sessions = this.#sessionsOf(groupId);
    for (;;) {
      const { session, id } =
        sessions.beginNow() ??
        (await beginWithin(
          sessions,
          this.#port.routeOf(groupId),
          wholeMs,
          deadlineMs,
          options.signal,
        ));
      const timeoutMs = Math.max(1, deadlineMs - performance.now());
      const toError = (error: RpcError): Error => asNotExecuted(error, argument, options);
      try {
        return await this.#port.call(groupId, { id, command, encode, argument }, decode, {
          ...options,
          timeoutMs,
          idempotent: true,
          toError,
          describe: options.describe === undefined ? undefined : () => name(argument, options),
        });
      } catch (error) {
        if (!(error instanceof NotExecuted) || performance.now() >= deadlineMs) {
          throw error instanceof NotExecuted ? error.rejection : error;
        }
        if (error.isExpired) {
          sessions.forget(id);
        }
      } finally {
        session.end(id);
      }
    }
  }

  #sessionsOf(groupId: number): GroupSessions {
    let sessions = this.#groups.get(groupId);
    if (sessions === undefined) {
      sessions = new GroupSessions(() => this.#port.open(groupId));
      this.#groups.set(groupId, sessions);
    }
    return sessions;
  }
}

/** Waits for a session. Calls share the request that opens it, but each has its own deadline. */
async function beginWithin(
  sessions: GroupSessions,
  route: GroupRoute,
  timeoutMs: number,
  deadlineMs: number,
  signal: AbortSignal | undefined,
): Promise<SessionSlot> {
  let timer: NodeJS.Timeout | undefined;
  let stop = (): void => {};
  const late = new Promise<null>((resolve) => {
    const leftMs = Math.min(Math.max(0, deadlineMs - performance.now()), MAX_TIMER_MS);
    stop = () => resolve(null);
    timer = setTimeout(stop, leftMs);
    if (signal !== undefined) {
      listenForAbort(signal, stop);
    }
  });
  try {
    for (;;) {
      const isAborted = signal?.aborted === true;
      const beginning = isAborted ? null : orTimeoutError(sessions.begin());
      const slot = await Promise.race([beginning, late]);
      if (slot === null || signal?.aborted === true) {
        void beginning?.then(releaseSlot, () => {}); // The caller is no longer waiting.
      }
      if (signal?.aborted === true) {
        throw new RaftError({ code: "DT_RAFT_CANCELLED", taken: false }, { cause: signal.reason });
      }
      if (slot === null) {
        throw new RaftError(route.noLeader(timeoutMs, 0), { cause: route.connectError });
      }
      if (!(slot instanceof RaftError)) {
        return slot;
      }
    }
  } finally {
    clearTimeout(timer);
    if (signal !== undefined) {
      forgetAbort(signal, stop);
    }
  }
}

/**
 * Resolves with the error if opening the session timed out. Retrying is safe, because an unused session is harmless.
 */
function orTimeoutError(beginning: Promise<SessionSlot>): Promise<SessionSlot | RaftError> {
  return beginning.catch((error: unknown) => {
    if (error instanceof RaftError && NO_RESPONSE_CODES.has(error.code)) {
      return error;
    }
    throw error;
  });
}

function releaseSlot(slot: SessionSlot | RaftError): void {
  if (!(slot instanceof RaftError)) {
    slot.session.end(slot.id);
  }
}

/** No attempt can have executed, but the call needs a new session or sequence number. */
class NotExecuted extends Error {
  override readonly name = "NotExecuted" as const;
  readonly rejection: Error;
  readonly isExpired: boolean;

  constructor(rejection: Error, isExpired: boolean) {
    super("the session call was not executed");
    this.isExpired = isExpired;
    this.rejection = rejection;
  }
}

function name(argument: unknown, { describe }: CallOptions): string {
  return describe?.(argument) ?? "";
}

function asNotExecuted(error: RpcError, argument: unknown, options: CallOptions): Error {
  const rejection = options.toError?.(error, argument) ?? error;
  const isExpired = error.remoteCode === SESSION_EXPIRED_CODE;
  return isExpired || isUnsafeRetry(error) ? new NotExecuted(rejection, isExpired) : rejection;
}
