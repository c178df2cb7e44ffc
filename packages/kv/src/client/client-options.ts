import type { Answerer } from "@dt/raft";
import { headerOf, type KvHeader } from "../command/header.ts";
import { FLAG_LEASES, FLAG_REPLICA, FLAG_STALE } from "../command/numbers.ts";
import type { SortField } from "../command/read/range.ts";
import type { ChannelCallOptions } from "./channel.ts";

export interface KvClientOptions {
  /** The raft group that holds the tree. */
  readonly groupId: number;
  /** Milliseconds that a call may take, retries included. Default: what the channel has. */
  readonly timeoutMs?: number | undefined;
  /**
   * Make every write in a session: it is carried out once and answered with its first result, so a lost answer is
   * repeated until the deadline instead of reported. Default false.
   */
  readonly session?: boolean | undefined;
  /**
   * Send the puts without options that are made in one turn of the event loop with one request, where the group takes that: a
   * busy program stores a good deal more. Each keeps its place in the order of the calls, its revision and its error. Default
   * true; never with `session`, or in the directory.
   */
  readonly joinPuts?: boolean | undefined;
  /**
   * `directory`: not the keys of users but what the cluster knows of itself, which administrators may read and write. It
   * takes no sessions: repeat a `cas` instead. Default `users`.
   */
  readonly tree?: "users" | "directory" | undefined;
  /**
   * The group's store is a flat one, see `KvStateMachine.flat`: any text is a key, and there are no directories. Default
   * false.
   */
  readonly flat?: boolean | undefined;
}

/** What every call takes. */
export interface KvCallOptions {
  /** Milliseconds that this call may take, retries included. Default: the client's. */
  readonly timeoutMs?: number | undefined;
  /** Ends the call as soon as it is aborted; `mayHaveExecuted` of the error tells whether a write may have been carried out. */
  readonly signal?: AbortSignal | undefined;
  /**
   * Told which member of which cluster gives the answer, at which revision and in which term, just before the call resolves. A
   * call that takes several requests tells it of each. Costs an answer 23 bytes.
   */
  readonly onHeader?: ((header: KvHeader) => void) | undefined;
}

export interface ReadOptions extends KvCallOptions {
  /**
   * Answer from what the asked replica has applied, without asking whether that is the latest. Default false: a
   * read reflects every write that was acknowledged before it began.
   */
  readonly stale?: boolean | undefined;
  /**
   * Let any replica answer, followers and observers too: one that does not lead asks the leader up to where it has to
   * apply first. The answer is as fresh as the leader's. Default false: the leader answers.
   */
  readonly replica?: boolean | undefined;
  /**
   * A revision that this program has seen, such as `seenRevision` of its client: the answer reflects it, also when `stale` lets
   * any replica answer. Default 0.
   */
  readonly minRevision?: number | undefined;
}

/** What a read of a key or a range may ask for besides. */
export interface RevisionOptions extends ReadOptions {
  /** Read what was there after this revision. Default: what is there now. */
  readonly revision?: number | undefined;
}

export interface ListOptions extends RevisionOptions {
  /** Everything below the directory, each directory before what is in it. Default false: its children. */
  readonly recursive?: boolean | undefined;
  /** Continue behind this key, usually the last one of the page before. It need not exist any more. */
  readonly startAfter?: string | undefined;
  /** Entries on the page, at most. Default, and largest: what the server gives at once, 1000. */
  readonly limit?: number | undefined;
  /** Default `key`. By anything else there is one page only, and the server goes through all that is there. */
  readonly sortBy?: SortField | undefined;
  /** The largest first. Default false. */
  readonly descending?: boolean | undefined;
}

export type CountOptions = Omit<ListOptions, "startAfter" | "limit" | "sortBy" | "descending">;

export interface DeleteOptions extends KvCallOptions {
  /** Delete a directory with everything in it. Default false: a directory that is not empty is refused. */
  readonly recursive?: boolean | undefined;
}

/** What goes with a lease goes when that ends. */
export interface LeaseOption extends KvCallOptions {
  /** The id of a lease. Default: the key belongs to none, also when it did before. */
  readonly lease?: bigint | undefined;
}

export interface PutOptions extends LeaseOption {
  /** Leave a key as it is that is there already; the call resolves with 0 then. Default false. */
  readonly ifAbsent?: boolean | undefined;
}

/** Asks a `put` or `delete` for what was there before. */
export interface PreviousOption {
  readonly previous: true;
}

/** `kind` with what the call itself asks for. */
export function withOwn(
  kind: ChannelCallOptions,
  own: KvCallOptions | null | undefined,
): ChannelCallOptions {
  if (own === undefined || own === null) {
    return kind;
  }
  const { timeoutMs = kind.timeoutMs, signal, onHeader } = own;
  if (signal === undefined && timeoutMs === kind.timeoutMs && onHeader === undefined) {
    return kind;
  }
  const onAnswer =
    onHeader === undefined ? undefined : (answerer: Answerer) => onHeader(headerOf(answerer));
  return { ...kind, timeoutMs, signal, onAnswer };
}

export function flagsOf(options: ReadOptions | undefined): number {
  return (
    FLAG_LEASES |
    (options?.stale === true ? FLAG_STALE : 0) |
    (options?.replica === true ? FLAG_REPLICA : 0)
  );
}
