import { ANY, FLAG, is, type OptionRules, type Rule, type Rules } from "@dt/codec/internal";
import type {
  CountOptions,
  DeleteOptions,
  KvCallOptions,
  LeaseOption,
  ListOptions,
  PreviousOption,
  PutOptions,
  ReadOptions,
  RevisionOptions,
} from "./client-options.ts";
import type { WatchOptions } from "./watch/watch-options.ts";

export const SIGNAL: Rule = is.optional(is.signal);
export const LEASE: Rule = is.nullable(
  is.matching("a lease ID (a bigint)", (id) => typeof id === "bigint"),
);

export const KV_CALL_RULES: OptionRules<KvCallOptions> = {
  timeoutMs: ANY,
  signal: SIGNAL,
  onHeader: ANY,
};
export const LEASE_RULES: OptionRules<LeaseOption> = { ...KV_CALL_RULES, lease: LEASE };
export const DELETE_RULES: OptionRules<DeleteOptions & Partial<PreviousOption>> = {
  ...KV_CALL_RULES,
  recursive: FLAG,
  previous: FLAG,
};
export const READ_RULES: OptionRules<ReadOptions> = {
  ...KV_CALL_RULES,
  stale: FLAG,
  replica: FLAG,
  minRevision: ANY,
};
export const PUT_RULES: OptionRules<PutOptions & Partial<PreviousOption>> = {
  ...LEASE_RULES,
  ifAbsent: FLAG,
  previous: FLAG,
};
export const EXPECTATION_RULES: Rules = { revision: ANY, value: ANY };
export const REVISION_RULES: OptionRules<RevisionOptions> = { ...READ_RULES, revision: ANY };
export const COUNT_RULES: OptionRules<CountOptions> = { ...REVISION_RULES, recursive: FLAG };
export const WATCH_RULES: OptionRules<WatchOptions> = {
  recursive: FLAG,
  prefix: FLAG,
  replica: FLAG,
  from: ANY,
  initial: FLAG,
  latest: FLAG,
  previous: FLAG,
  only: ANY,
  bookmarks: ANY,
  timeoutMs: ANY,
  signal: SIGNAL,
};
export const LIST_RULES: OptionRules<ListOptions> = {
  ...COUNT_RULES,
  startAfter: ANY,
  limit: ANY,
  sortBy: ANY,
  descending: FLAG,
};

/** The options of other calls, and what a write uses instead. */
export const REMEDIES: Readonly<Record<string, string>> = {
  ifRevision: "use cas or txn",
  ttlMs: "pass a lease from leases.grant",
  session: "pass it to connect",
};
