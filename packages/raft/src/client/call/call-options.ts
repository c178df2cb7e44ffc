import type { RpcError } from "@dt/rpc";

/** Who has answered a call. */
export interface Responder {
  /** Of the node's cluster and its own, as it has introduced itself. */
  readonly clusterId: string;
  readonly nodeId: number;
  /** What the commands of the group say with each answer (`CommandTable.note`); null where they say nothing. */
  readonly note: Buffer | null;
}

/** How one call is made. */
export interface CallOptions {
  /** Milliseconds that the call may take, retries included. Default: the client's. */
  readonly timeoutMs?: number | undefined;
  /**
   * Ends the call as soon as it is aborted: with DT_RAFT_CANCELLED, whose cause is the signal's reason and whose
   * `mayHaveExecuted` tells whether the request had left.
   */
  readonly signal?: AbortSignal | undefined;
  /**
   * The call may be executed more than once without harm, such as a read: it is repeated after a lost answer.
   * Default false: a lost answer is reported as DT_RAFT_OUTCOME_UNKNOWN and never repeated.
   */
  readonly idempotent?: boolean | undefined;
  /**
   * Make the call in a session of the group: it is executed once and answered with its first result, so it is
   * repeated like an idempotent one. Default false. Costs one call to open the session, and 36 bytes.
   */
  readonly session?: boolean | undefined;
  /** Any member may answer, not the leader alone: each such call goes to the next one that is connected. */
  readonly anyMember?: boolean | undefined;
  /**
   * Turns the coded rejection of a service into the error that the call rejects with. Default: the `RpcError`. The
   * second argument is that of the call.
   */
  readonly toError?: ((error: RpcError, argument: unknown) => Error) | undefined;
  /** Told who gives the answer, just before the call resolves. What it throws, the call rejects with. */
  readonly onAnswer?: ((answerer: Responder) => void) | undefined;
  /** Names the call in the messages of this package's errors, such as `put "app/port"`. */
  readonly describe?: ((argument: unknown) => string) | undefined;
}
