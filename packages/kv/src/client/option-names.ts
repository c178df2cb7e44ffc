import type { OptionNames } from "@dt/codec/internal";
import type {
  CountOptions,
  DeleteOptions,
  KvCallOptions,
  KvClientOptions,
  LeaseOption,
  ListOptions,
  PreviousOption,
  PutOptions,
  ReadOptions,
  RevisionOptions,
} from "./client-options.ts";
import type { WatchOptions } from "./watch/watch-options.ts";

export const KV_CALL_NAMES: OptionNames<KvCallOptions> = {
  timeoutMs: true,
  signal: true,
  onHeader: true,
};
export const LEASE_NAMES: OptionNames<LeaseOption> = { ...KV_CALL_NAMES, lease: true };
export const DELETE_NAMES: OptionNames<DeleteOptions & Partial<PreviousOption>> = {
  ...KV_CALL_NAMES,
  recursive: true,
  previous: true,
};
export const READ_NAMES: OptionNames<ReadOptions> = {
  ...KV_CALL_NAMES,
  stale: true,
  replica: true,
  minRevision: true,
};
export const PUT_NAMES: OptionNames<PutOptions & Partial<PreviousOption>> = {
  ...LEASE_NAMES,
  ifAbsent: true,
  previous: true,
};
export const KV_CLIENT_NAMES: OptionNames<KvClientOptions> = {
  groupId: true,
  timeoutMs: true,
  session: true,
  joinPuts: true,
  tree: true,
  flat: true,
};
export const REVISION_NAMES: OptionNames<RevisionOptions> = { ...READ_NAMES, revision: true };
export const COUNT_NAMES: OptionNames<CountOptions> = { ...REVISION_NAMES, recursive: true };
export const WATCH_NAMES: OptionNames<WatchOptions> = {
  recursive: true,
  prefix: true,
  replica: true,
  from: true,
  initial: true,
  latest: true,
  previous: true,
  only: true,
  bookmarks: true,
  timeoutMs: true,
  signal: true,
};
export const LIST_NAMES: OptionNames<ListOptions> = {
  ...COUNT_NAMES,
  startAfter: true,
  limit: true,
  sortBy: true,
  descending: true,
};

/** The options of other calls, and what a write uses instead. */
export const REMEDIES: Readonly<Record<string, string>> = {
  ifRevision: "use cas or txn",
  ttlMs: "pass a lease from leases.grant",
  session: "pass it to connect",
};
