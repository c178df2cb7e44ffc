import { KvError } from "@dt/kv";

/** The gRPC status codes that this package uses. */
export const GrpcStatus = {
  unknown: 2,
  invalid: 3,
  notFound: 5,
  denied: 7,
  exhausted: 8,
  precondition: 9,
  outOfRange: 11,
  unimplemented: 12,
  internal: 13,
  unavailable: 14,
  unauthenticated: 16,
} as const;
export type GrpcStatus = (typeof GrpcStatus)[keyof typeof GrpcStatus];

const HTTP_STATUS: Readonly<Record<GrpcStatus, number>> = {
  [GrpcStatus.unknown]: 500,
  [GrpcStatus.invalid]: 400,
  [GrpcStatus.notFound]: 404,
  [GrpcStatus.denied]: 403,
  [GrpcStatus.exhausted]: 429,
  [GrpcStatus.precondition]: 412,
  [GrpcStatus.outOfRange]: 400,
  [GrpcStatus.unimplemented]: 501,
  [GrpcStatus.internal]: 500,
  [GrpcStatus.unavailable]: 503,
  [GrpcStatus.unauthenticated]: 401,
};

/** A message may quote the request, and has to fit in an HTTP/2 header. */
const MAX_MESSAGE_LENGTH = 500;

/** An error that is sent to an etcd client. Clients match on etcd's exact message texts. */
export class EtcdError extends Error {
  override readonly name = "EtcdError";
  readonly status: GrpcStatus;
  /** Details for which etcd's text has no room. They are sent in the gRPC trailer `dt-reason`, or the JSON field `reason`. */
  readonly reason: string | undefined;

  constructor(
    status: GrpcStatus,
    message: string,
    options?: ErrorOptions & { readonly reason?: string },
  ) {
    super(shorten(message), options);
    this.reason = options?.reason === undefined ? undefined : shorten(options.reason);
    this.status = status;
  }

  /** The HTTP status that the JSON gateway uses for this error. */
  get httpStatus(): number {
    return HTTP_STATUS[this.status];
  }
}

function shorten(text: string): string {
  return text.length > MAX_MESSAGE_LENGTH ? `${text.slice(0, MAX_MESSAGE_LENGTH)}...` : text;
}

/** The error of a member that has no leader or cannot reach it. */
export const NO_LEADER = "etcdserver: no leader";

export function rejected(text: string): EtcdError {
  return new EtcdError(GrpcStatus.invalid, `etcdserver: ${text}`);
}

/** Client libraries retry `Unavailable`, but not etcd's own "too many requests". */
export function budgetExhausted(outcome: string): EtcdError {
  return new EtcdError(
    GrpcStatus.unavailable,
    `etcdserver: the node's memory budget is exhausted; ${outcome}`,
  );
}

const REJECTIONS: Readonly<Record<string, readonly [GrpcStatus, string]>> = {
  DT_KV_KEY_TOO_LONG: [GrpcStatus.invalid, "request is too large"],
  DT_KV_VALUE_TOO_LARGE: [GrpcStatus.invalid, "request is too large"],
  DT_KV_BATCH_TOO_LARGE: [GrpcStatus.invalid, "request is too large"],
  DT_KV_KEY_UNKNOWN: [GrpcStatus.invalid, "key not found"],
  DT_KV_KEY_WRITTEN_TWICE: [GrpcStatus.invalid, "duplicate key given in txn request"],
  DT_KV_TOO_MANY_OPERATIONS: [GrpcStatus.invalid, "too many operations in txn request"],
  DT_KV_ANSWER_TOO_LARGE: [GrpcStatus.invalid, "response is too large"],
  DT_KV_LEASE_UNKNOWN: [GrpcStatus.notFound, "requested lease not found"],
  DT_KV_LEASE_EXISTS: [GrpcStatus.precondition, "lease already exists"],
  DT_KV_LEASE_TTL: [GrpcStatus.outOfRange, "too large lease TTL"],
  DT_KV_COMPACTED: [GrpcStatus.outOfRange, "mvcc: required revision has been compacted"],
  DT_KV_FUTURE_REVISION: [GrpcStatus.outOfRange, "mvcc: required revision is a future revision"],
  DT_KV_STORE_FULL: [GrpcStatus.exhausted, "mvcc: database space exceeded"],
  DT_KV_QUOTA: [GrpcStatus.exhausted, "mvcc: database space exceeded"],
  DT_KV_TOO_MANY_WATCHES: [GrpcStatus.exhausted, "too many requests"],
  DT_KV_DENIED: [GrpcStatus.denied, "permission denied"],
  DT_RAFT_NO_LEADER: [GrpcStatus.unavailable, "no leader"],
  DT_RAFT_NO_SPACE: [GrpcStatus.exhausted, "mvcc: database space exceeded"],
  DT_RAFT_ENTRY_TOO_LARGE: [GrpcStatus.invalid, "request is too large"],
  DT_RPC_TOO_LARGE: [GrpcStatus.invalid, "request is too large"],
  DT_RAFT_TRANSFER_TARGET: [GrpcStatus.precondition, "bad leader transferee"],
};

/** Transient errors on the path to the leader. Excludes errors that need a configuration change. */
const ON_THE_WAY = /^DT_(?:RAFT|RPC)_(?!CERTIFICATE|DENIED|TLS|UNAUTHENTICATED)/u;

interface Failure {
  readonly code?: string;
  readonly message?: string;
  readonly fault?: { readonly remoteCode?: string | null };
}

/** Converts any error to its etcd equivalent. */
export function toEtcdError(cause: unknown): EtcdError {
  if (cause instanceof EtcdError) {
    return cause;
  }
  const { code = "", message = String(cause), fault } = cause as Failure;
  const known = REJECTIONS[fault?.remoteCode ?? code];
  const [status, text] = known ?? [
    cause instanceof KvError && !cause.mayHaveExecuted
      ? GrpcStatus.invalid
      : GrpcStatus.unavailable,
    // Clients compare the whole text.
    ON_THE_WAY.test(code) ? "request timed out" : message,
  ];
  return new EtcdError(status, `etcdserver: ${text}`, { cause });
}
