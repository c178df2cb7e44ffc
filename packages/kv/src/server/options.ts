import { is } from "@dt/codec/internal";
import { checker } from "../errors.ts";
import type { KvGuard } from "./guard.ts";

/** Limits of one group's replies, and who may read and write what. All optional; unknown names are refused. */
export interface KvServerOptions {
  /** Entries on one page of a list, whatever the client asks for. Default 1000, 1 to 100 000. */
  readonly maxListEntries?: number;
  /**
   * A reply to list or batchGet ends with the value that reaches this many bytes. Default 1 MiB. It must fit into a
   * frame of @dt/rpc together with one more value and the keys of a page.
   */
  readonly maxReplyBytes?: number;
  /** Watches that this node serves, of all clients together. Default 250 000, 1 to 10 000 000; an idle one takes about 1.5 KB. */
  readonly maxWatches?: number;
  /** Default null: everybody who reaches the group may read and write everything. */
  readonly guard?: KvGuard | null;
  /**
   * While it says no, puts and other writes that need space are refused with DT_RAFT_NO_SPACE, and deletes are not. Asked for
   * each write. Default null: the disk decides.
   */
  readonly hasSpace?: (() => boolean) | null;
  /**
   * Tells busy clients to send many puts with one request, `KvCommand.joinedPuts`, which becomes one entry of `EntryKind.batchPut`.
   * Default false: an `authorize` or interceptor that looks for `KvCommand.put` has to know of it first.
   */
  readonly joinPuts?: boolean;
}

export type ResolvedKvServerOptions = Readonly<Required<KvServerOptions>>;

export const DEFAULT_KV_SERVER_OPTIONS: ResolvedKvServerOptions = Object.freeze({
  maxListEntries: 1000,
  maxReplyBytes: 1 << 20,
  maxWatches: 250_000,
  guard: null,
  hasSpace: null,
  joinPuts: false,
});

const RULES = {
  maxListEntries: is.integer(1, 100_000),
  maxReplyBytes: is.integer(1, 1 << 30),
  maxWatches: is.integer(1, 10_000_000),
  joinPuts: is.boolean,
};

/** Fills in the defaults; throws DT_KV_OPTIONS with every problem. */
export function resolveKvServerOptions(input: KvServerOptions = {}): ResolvedKvServerOptions {
  return checker.resolve(input, DEFAULT_KV_SERVER_OPTIONS, RULES);
}
