import { is } from "@dt/codec/internal";
import { checker } from "../errors.ts";
import type { KvGuard } from "./access/guard.ts";

/** Response limits and access control for one group. All options are optional. Unknown names are rejected. */
export interface KvServerOptions {
  /** Maximum entries per list page, regardless of the client's limit. Default 1000, range 1 to 100 000. */
  readonly maxListEntries?: number;
  /**
   * A response to list or batchGet ends with the value that reaches this many bytes. Default 1 MiB.
   * The limit, plus one value and the keys of a page, must fit in a frame of `dt/rpc`.
   */
  readonly maxReplyBytes?: number;
  /**
   * Maximum watches on this node across all clients. Default 250 000, range 1 to 10 000 000. An
   * idle watch uses about 1.5 KB.
   */
  readonly maxWatches?: number;
  /**
   * The size limit of this tree's keys, values and leases in bytes. At the limit, writes that store data fail with
   * DT_KV_STORE_FULL. Default null: only `treeMemory.limitBytes`, the limit for all trees of the process, applies.
   */
  readonly maxTreeBytes?: number | null;
  /**
   * Access control and quotas. It allows or denies a batch as a whole. Default null: any client that
   * reaches the group may read and write every key.
   */
  readonly guard?: KvGuard | null;
  /**
   * Called for each write. While it returns false, writes that need space are rejected with
   * DT_RAFT_NO_SPACE, and deletes still succeed. Default null: no check.
   */
  readonly hasSpace?: (() => boolean) | null;
  /**
   * Lets busy clients send many puts in one `KvCommand.joinedPuts` request, which becomes one
   * log entry. Default false, because an `authorize` hook or interceptor that
   * matches `KvCommand.put` must handle the new command first.
   */
  readonly joinPuts?: boolean;
}

/** `KvServerOptions` with all defaults applied. */
export type ResolvedKvServerOptions = Readonly<Required<KvServerOptions>>;

/** The defaults of `KvServerOptions`. A test compares them with the doc comments. @public */
export const DEFAULT_KV_SERVER_OPTIONS: ResolvedKvServerOptions = Object.freeze({
  maxListEntries: 1000,
  maxReplyBytes: 1 << 20,
  maxWatches: 250_000,
  maxTreeBytes: null,
  guard: null,
  hasSpace: null,
  joinPuts: false,
});

const RULES = {
  maxListEntries: is.integer(1, 100_000),
  maxReplyBytes: is.integer(1, 1 << 30),
  maxWatches: is.integer(1, 10_000_000),
  maxTreeBytes: is.integer(1, Number.MAX_SAFE_INTEGER),
  joinPuts: is.boolean,
};

/** Applies the defaults. Throws DT_KV_OPTIONS with all problems found. */
export function resolveKvServerOptions(input: KvServerOptions = {}): ResolvedKvServerOptions {
  return checker.resolve(input, DEFAULT_KV_SERVER_OPTIONS, RULES);
}
