import { Status, statusName } from "./wire/status.ts";
import type { ResponseCode } from "./wire/response-code.ts";
import { rejectAtCaller } from "@dt/codec/internal";

/** The code and details of an RpcError. The error reference lists each code and how to handle it. */
export type RpcFault =
  /**
   * The peer responded with an error. Check `mayHaveExecuted`.
   * Remedy: Look up `remoteCode`.
   */
  | {
      readonly code: "DT_RPC_REMOTE";
      readonly status: Status;
      readonly remoteCode: string | null;
      readonly remoteMessage: string;
      readonly detail: Buffer | null;
    }
  /**
   * The deadline expired. A sent request may have been executed.
   * Remedy: Retry if it is safe.
   */
  | { readonly code: "DT_RPC_TIMEOUT"; readonly timeoutMs: number; readonly wasSent: boolean }
  /**
   * The connection failed during the call; see `cause`. A sent request may have been executed.
   * Remedy: Retry if it is safe.
   */
  | { readonly code: "DT_RPC_CONNECTION_LOST"; readonly wasSent: boolean }
  /** This side closed the connection. A sent request may have been executed. */
  | { readonly code: "DT_RPC_CLOSED"; readonly wasSent: boolean }
  /**
   * The peer accepts no new calls on this connection.
   * Remedy: Retry later, or on another server.
   */
  | { readonly code: "DT_RPC_STOPPING" }
  /** The caller cancelled, or its request iterable threw. A sent request may have been executed. */
  | {
      readonly code: "DT_RPC_CANCELLED";
      readonly wasSent: boolean;
      /** The error of the outgoing message source, if that caused the cancellation. */
      readonly source?: string | null;
    }
  /**
   * The peer does not support streams.
   * Remedy: Upgrade the peer, or use a unary method.
   */
  | { readonly code: "DT_RPC_NO_STREAMS" }
  /**
   * The call has metadata, which the peer does not support. It was not sent.
   * Remedy: Upgrade the peer.
   */
  | { readonly code: "DT_RPC_NO_METADATA" }
  /**
   * The peer violated the stream protocol; see `violation`. The request may have been executed.
   * Remedy: Fix the peer.
   */
  | { readonly code: "DT_RPC_STREAM"; readonly violation: ResponseCode; readonly fact: string }
  /**
   * A service definition or implementation is invalid.
   * Remedy: Fix the listed `problems`.
   */
  | { readonly code: "DT_RPC_SERVICE"; readonly problems: readonly string[] }
  /**
   * The peer does not support groups.
   * Remedy: Use group 0.
   */
  | { readonly code: "DT_RPC_NO_GROUPS"; readonly groupId: number }
  /**
   * There is no connection.
   * Remedy: Retry, or set `waitForConnection`.
   */
  | { readonly code: "DT_RPC_NOT_CONNECTED"; readonly address: string }
  /**
   * `maxWaitingCalls` calls are already waiting.
   * Remedy: Back off and retry.
   */
  | { readonly code: "DT_RPC_FLOW_CONTROL"; readonly waitingCalls: number; readonly limit: number }
  /**
   * The message exceeds the peer's limit.
   * Remedy: Send less, or raise `maxFrameBytes` or `streamWindowBytes` on the peer.
   */
  | {
      readonly code: "DT_RPC_TOO_LARGE";
      readonly frameBytes: number;
      readonly maxFrameBytes: number;
    }
  /**
   * `encode` threw, or the command or group id is out of range; see `cause`.
   * Remedy: Fix the arguments.
   */
  | { readonly code: "DT_RPC_ENCODE" }
  /**
   * `decode` threw; see `cause`. The request may have been executed.
   * Remedy: Use the same encoding on both sides.
   */
  | { readonly code: "DT_RPC_BAD_REPLY" }
  /**
   * The connection attempt failed; see `errno`.
   * Remedy: Check the address. The client keeps trying.
   */
  | {
      readonly code: "DT_RPC_CONNECT";
      readonly address: string;
      readonly errno: string;
      /** The server closed a plaintext connection during the handshake, as a TLS server does. */
      readonly mayNeedTls?: boolean;
    }
  /**
   * No connection was established in time. The `cause` is the error of the last attempt.
   * Remedy: Check the address. The client keeps trying.
   */
  | {
      readonly code: "DT_RPC_CONNECT_TIMEOUT";
      readonly address: string;
      readonly timeoutMs: number;
      /** The message of the last attempt's error. */
      readonly lastError?: string;
    }
  /**
   * The server cannot listen; see `errno`. `ECANCELED` means that it was closed.
   * Remedy: Free the address, or use another.
   */
  | { readonly code: "DT_RPC_LISTEN"; readonly address: string; readonly errno: string }
  /**
   * The socket failed or closed; see `errno`.
   * Remedy: Nothing. The client reconnects.
   */
  | { readonly code: "DT_RPC_SOCKET"; readonly errno: string }
  /**
   * The peer did not finish the handshake.
   * Remedy: Check that the peer is a dt server.
   */
  | { readonly code: "DT_RPC_HANDSHAKE_TIMEOUT"; readonly timeoutMs: number }
  /**
   * The peer rejected the connection.
   * Remedy: Look up `remoteCode`.
   */
  | {
      readonly code: "DT_RPC_REFUSED";
      readonly status: Status;
      readonly remoteCode: string | null;
      readonly remoteMessage: string;
    }
  /**
   * A recording cannot be written or read. Calls are not affected.
   * Remedy: Fix the `problem`.
   */
  | { readonly code: "DT_RPC_RECORDING"; readonly problem: string }
  /**
   * The local `onHandshake` rejected the peer.
   * Remedy: Check the address.
   */
  | { readonly code: "DT_RPC_REJECTED"; readonly reason: string; readonly fact: string }
  /**
   * The peer violated the protocol; see `violation`.
   * Remedy: Check what listens at the address.
   */
  | {
      readonly code: "DT_RPC_PROTOCOL";
      readonly violation: string;
      readonly fact: string;
      /** The peer sent an HTTP response instead of a handshake. */
      readonly isHttp?: boolean;
    }
  /**
   * One of your listeners threw, and the connection was closed.
   * Remedy: Fix the `cause`.
   */
  | { readonly code: "DT_RPC_LISTENER" }
  /**
   * For `peerTimeoutMs`, the peer read nothing and sent neither a frame nor 4 KiB.
   * Remedy: Check the peer and the network.
   */
  | { readonly code: "DT_RPC_PEER_SILENT"; readonly silentMs: number }
  /**
   * The peer sends but does not read.
   * Remedy: Find out why the peer is blocked.
   */
  | {
      readonly code: "DT_RPC_SLOW_PEER";
      readonly bufferedBytes: number;
      readonly limitBytes: number;
      /** How long the peer has read nothing. 0 if the byte limit was exceeded instead. */
      readonly stuckMs: number;
    }
  /**
   * The server closed a throttled connection at the memory budget.
   * Remedy: Find the slow peer, or raise the budget.
   */
  | {
      readonly code: "DT_RPC_MEMORY_BUDGET";
      readonly heldBytes: number;
      /** Whether the peer was too slow to send or read. Otherwise it waited too long for memory. */
      readonly isStalled: boolean;
    }
  /**
   * The login failed. On a client, the server skipped the login or did not prove its identity.
   * Remedy: Check the address, and `auth` on both sides.
   */
  | { readonly code: "DT_RPC_UNAUTHENTICATED"; readonly address: string; readonly reason: string }
  /**
   * The TLS handshake failed; see `reason`, such as `CERT_HAS_EXPIRED`.
   * Remedy: Fix the certificates, `ca` or `serverName`.
   */
  | {
      readonly code: "DT_RPC_TLS";
      readonly address: string;
      /** The TLS or certificate error code, such as CERT_HAS_EXPIRED. */
      readonly reason: string;
    }
  /**
   * Options or arguments are invalid.
   * Remedy: Fix the listed `problems`.
   */
  | { readonly code: "DT_RPC_OPTIONS"; readonly problems: readonly string[] };

type RpcErrorOptions = ErrorOptions & { readonly method?: string };

/**
 * The error type of this package, thrown or passed to a call's completion. Match on `code`, and for
 * DT_RPC_REMOTE on `status` and `remoteCode`. For an application's own codes, `mayHaveExecuted` is true if
 * the status is `internal` or `timeout`.
 */
export class RpcError extends Error {
  override readonly name = "RpcError" as const;
  readonly code: RpcFault["code"];
  readonly fault: RpcFault;
  /** The status of the peer's response. Null for a local failure. */
  readonly status: Status | null;
  /** Whether the peer may have executed the request. False guarantees that it did not. */
  readonly mayHaveExecuted: boolean;
  /** The error code of the peer's response. */
  readonly remoteCode: string | null;
  /** The typed detail of the peer's response. It is a copy and may be kept. */
  readonly detail: Buffer | null;
  /** The typed method that was called. */
  readonly method: string | null;

  constructor(fault: RpcFault, options?: RpcErrorOptions) {
    const method = options?.method ?? null;
    super(`${fault.code}: ${describe(fault)}${method === null ? "" : ` (${method})`}`, options);
    this.method = method;
    this.code = fault.code;
    this.fault = fault;
    this.status =
      fault.code === "DT_RPC_REMOTE" || fault.code === "DT_RPC_REFUSED" ? fault.status : null;
    this.mayHaveExecuted = mayHaveExecuted(fault);
    this.remoteCode =
      fault.code === "DT_RPC_REMOTE" || fault.code === "DT_RPC_REFUSED" ? fault.remoteCode : null;
    this.detail = fault.code === "DT_RPC_REMOTE" ? fault.detail : null;
  }
}

/**
 * Creates an error without a stack trace, for errors raised by a frame or a timer. No caller is on
 * the stack then, and capturing it is most of an error's cost.
 */
export function withoutStack(fault: RpcFault, options?: RpcErrorOptions): RpcError {
  const limit = Error.stackTraceLimit;
  Error.stackTraceLimit = 0;
  try {
    return new RpcError(fault, options);
  } finally {
    Error.stackTraceLimit = limit;
  }
}

/**
 * Names the called method in an error that has no stack trace to identify the call. Returns a copy, because calls can
 * share an error. An application's own rejection is returned unchanged.
 */
export function withMethod(error: RpcError, method: string | null): RpcError {
  const { code, fault, cause, remoteCode } = error;
  const isAnonymous =
    code === "DT_RPC_TIMEOUT" ||
    code === "DT_RPC_CONNECTION_LOST" ||
    (code === "DT_RPC_REMOTE" && remoteCode?.startsWith("DT_RPC_") === true);
  return method !== null && isAnonymous
    ? withoutStack(fault, cause === undefined ? { method } : { method, cause })
    : error;
}

/** Returns a copy of an RpcError with its `method`. The message stays, because programs may compare it. */
export function ofMethod(error: unknown, method: string | null): unknown {
  if (!(error instanceof RpcError) || method === null) {
    return error;
  }
  const { fault, cause, message, stack } = error;
  const copy = withoutStack(fault, cause === undefined ? {} : { cause });
  return Object.assign(copy, { method, message, stack });
}

/** Rejects a typed call with its method and the caller's stack. */
export function failAtCaller(error: unknown, method: string | null): Promise<never> {
  const own = ofMethod(error, method);
  return own === error ? Promise.reject(error) : rejectAtCaller(own as RpcError);
}

/** The fault for a call that has no connection. */
export function noConnection(isClosed: boolean, address: string): RpcFault {
  return isClosed
    ? { code: "DT_RPC_CLOSED", wasSent: false }
    : { code: "DT_RPC_NOT_CONNECTED", address };
}

function mayHaveExecuted(fault: RpcFault): boolean {
  const { code } = fault;
  if (
    code === "DT_RPC_TIMEOUT" ||
    code === "DT_RPC_CANCELLED" ||
    code === "DT_RPC_CONNECTION_LOST" ||
    code === "DT_RPC_CLOSED"
  ) {
    return fault.wasSent;
  }
  if (code === "DT_RPC_REMOTE") {
    return remoteMayHaveExecuted(fault.status, fault.remoteCode);
  }
  return code === "DT_RPC_BAD_REPLY" || code === "DT_RPC_STREAM";
}

/** Error codes that abort a stream that was already running. */
const ENDS_OF_STREAMS: ReadonlySet<string> = new Set<ResponseCode>([
  "DT_RPC_STREAM_CREDIT",
  "DT_RPC_STREAM_DUPLICATE",
  "DT_RPC_STREAM_MESSAGE",
  "DT_RPC_STREAM_STATE",
  "DT_RPC_UNKNOWN_STREAM",
]);

function remoteMayHaveExecuted(status: Status, remoteCode: string | null): boolean {
  if (status === Status.tooLarge || status === Status.flowControl) {
    // With these codes the handler has run, and only its response did not fit.
    return remoteCode === "DT_RPC_REPLY_TOO_LARGE" || remoteCode === "DT_RPC_REPLY_DROPPED";
  }
  return (
    status === Status.timeout ||
    status === Status.internal ||
    (remoteCode !== null && ENDS_OF_STREAMS.has(remoteCode))
  );
}

const MAY_NEED_TLS = "; the server closed the connection during the handshake, and may require TLS";
const NO_TLS = "; the peer probably does not use TLS";
const UNTRUSTED = "; the peer's certificate is not signed by a trusted CA";

/** The likely cause of common TLS error codes. */
const TLS_CAUSES: ReadonlyMap<string, string> = new Map([
  ["ERR_SSL_WRONG_VERSION_NUMBER", NO_TLS],
  ["ERR_SSL_PACKET_LENGTH_TOO_LONG", NO_TLS],
  ["UNABLE_TO_VERIFY_LEAF_SIGNATURE", UNTRUSTED],
  ["UNABLE_TO_GET_ISSUER_CERT_LOCALLY", UNTRUSTED],
  ["CERT_SIGNATURE_FAILURE", UNTRUSTED],
  ["SELF_SIGNED_CERT_IN_CHAIN", UNTRUSTED],
  ["DEPTH_ZERO_SELF_SIGNED_CERT", UNTRUSTED],
]);

function describe(fault: RpcFault): string {
  switch (fault.code) {
    case "DT_RPC_REMOTE":
      return `${statusName(fault.status)} ${fault.remoteCode ?? ""}: ${fault.remoteMessage}`;
    case "DT_RPC_TIMEOUT":
      return `no response within ${fault.timeoutMs} ms; the request was ${fault.wasSent ? "" : "not "}sent`;
    case "DT_RPC_CONNECTION_LOST":
      return `the connection was lost; the request was ${fault.wasSent ? "" : "not "}sent`;
    case "DT_RPC_CLOSED":
      return `the connection was closed locally; the request was ${fault.wasSent ? "" : "not "}sent`;
    case "DT_RPC_STOPPING":
      return "the peer is stopping and accepts no new requests";
    case "DT_RPC_NOT_CONNECTED":
      return `no connection to ${fault.address}`;
    case "DT_RPC_CANCELLED":
      return (fault.source ?? null) === null
        ? `cancelled by the caller; the request was ${fault.wasSent ? "" : "not "}sent`
        : `the source of the outgoing messages failed: ${fault.source}`;
    case "DT_RPC_NO_METADATA":
      return "the peer does not support metadata; upgrade it";
    case "DT_RPC_NO_STREAMS":
      return "the peer does not support streams";
    case "DT_RPC_STREAM":
      return `${fault.violation}: ${fault.fact}`;
    case "DT_RPC_NO_GROUPS":
      return `cannot send to group ${fault.groupId}: the peer does not support groups`;
    case "DT_RPC_FLOW_CONTROL":
      return `${fault.waitingCalls} calls are already waiting, and the limit is ${fault.limit}`;
    case "DT_RPC_TOO_LARGE":
      return `the frame has ${fault.frameBytes} bytes, but the peer accepts at most ${fault.maxFrameBytes}`;
    case "DT_RPC_ENCODE":
      return "the argument could not be encoded";
    case "DT_RPC_BAD_REPLY":
      return "the response could not be decoded";
    case "DT_RPC_CONNECT":
      return `cannot connect to ${fault.address}: ${fault.errno}${fault.mayNeedTls === true ? MAY_NEED_TLS : ""}`;
    case "DT_RPC_CONNECT_TIMEOUT":
      return `no connection to ${fault.address} within ${fault.timeoutMs} ms${fault.lastError === undefined ? "" : `; last error: ${fault.lastError}`}`;
    case "DT_RPC_LISTEN":
      return `cannot listen on ${fault.address}: ${fault.errno}`;
    case "DT_RPC_SOCKET":
      return `the socket failed: ${fault.errno}`;
    case "DT_RPC_HANDSHAKE_TIMEOUT":
      return `no handshake within ${fault.timeoutMs} ms`;
    case "DT_RPC_REFUSED":
      return `rejected by the peer, ${statusName(fault.status)} ${fault.remoteCode ?? ""}: ${fault.remoteMessage}`;
    case "DT_RPC_RECORDING":
      return `the recording cannot be used: ${fault.problem}`;
    case "DT_RPC_REJECTED":
      return `the peer was rejected locally, ${fault.reason}: ${fault.fact}`;
    case "DT_RPC_PROTOCOL":
      return `${fault.violation}: ${fault.fact}`;
    case "DT_RPC_LISTENER":
      return "a local listener threw an error";
    case "DT_RPC_PEER_SILENT":
      return `nothing was received for ${fault.silentMs} ms`;
    case "DT_RPC_SLOW_PEER":
      return fault.stuckMs > 0
        ? `the peer has read nothing for ${fault.stuckMs} ms, and ${fault.bufferedBytes} bytes are buffered`
        : `the peer has not read ${fault.bufferedBytes} buffered bytes, and the limit is ${fault.limitBytes}`;
    case "DT_RPC_MEMORY_BUDGET":
      return fault.isStalled
        ? `the memory budget is exhausted, and the peer has stalled while holding ${fault.heldBytes} bytes`
        : "the memory budget was exhausted for longer than the peer timeout";
    case "DT_RPC_UNAUTHENTICATED":
      return `cannot authenticate ${fault.address}: ${fault.reason}`;
    case "DT_RPC_TLS":
      return `TLS connection to ${fault.address} failed: ${fault.reason}${TLS_CAUSES.get(fault.reason) ?? ""}`;
    case "DT_RPC_OPTIONS":
    case "DT_RPC_SERVICE":
      return fault.problems.join("; ");
  }
}
