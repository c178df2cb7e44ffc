import type { KvClient, KvEntry, ListOptions, SortField } from "@dt/kv";
import type { Plain } from "../protocol/messages.ts";
import { toSpan, type KeySpan, type SpanFields } from "./key-range.ts";
import { toKeyValue, type EtcdStore } from "./store.ts";

const SORT_BY = {
  KEY: "key",
  VERSION: "version",
  CREATE: "createRevision",
  MOD: "modRevision",
  VALUE: "value",
} as const satisfies Readonly<Record<string, SortField>>;

export interface RangeRequest extends SpanFields {
  readonly limit?: string;
  readonly revision?: string;
  readonly sort_order?: "NONE" | "ASCEND" | "DESCEND";
  readonly sort_target?: keyof typeof SORT_BY;
  readonly serializable?: boolean;
  readonly keys_only?: boolean;
  readonly count_only?: boolean;
  readonly min_mod_revision?: string;
  readonly max_mod_revision?: string;
  readonly min_create_revision?: string;
  readonly max_create_revision?: string;
}

export interface Found {
  readonly revision: number;
  readonly entries: readonly KvEntry[];
  readonly hasMore: boolean;
}

export async function range(store: EtcdStore, request: RangeRequest): Promise<Plain> {
  const client = await store.client();
  const span = toSpan(request);
  const { serializable = false, revision: wanted = "0" } = request;
  const options: ListOptions = {
    stale: serializable,
    ...(Number(wanted) > 0 ? { revision: Number(wanted) } : { minRevision: 0 }),
  };
  // The header always has the current revision, even for a read of a past one.
  const newest = Number(wanted) > 0 ? await store.revision() : 0;
  if (request.count_only === true) {
    const { revision, count } = await client.count(span, options);
    return { header: store.header(Math.max(newest, revision)), count };
  }
  const found = await readSpan(client, span, request, options);
  const { entries, hasMore, revision } = found;
  const count = hasMore || hasBounds(request) ? await countAt(client, span, found) : entries.length;
  return {
    header: store.header(Math.max(newest, revision)),
    kvs: entries.map(({ key, node }) => toKeyValue(key, node, request.keys_only)),
    more: hasMore,
    count,
  };
}

/** Counts all keys in the span, ignoring the limit and revision bounds. */
async function countAt(client: KvClient, span: KeySpan, { revision }: Found): Promise<number> {
  const { count } = await client.count(span, { revision });
  return count;
}

/** Reads everything that a request selects, across as many pages as needed. */
export async function readSpan(
  client: KvClient,
  span: KeySpan,
  request: RangeRequest,
  options: ListOptions,
): Promise<Found> {
  const limit = limitOf(request);
  const sorting = sortingOf(request);
  if (!hasBounds(request) && (sorting.sortBy === "key" || limit > 0)) {
    const page = await client.list(span, { ...options, ...sorting, limit });
    if (!page.hasMore || page.entries.length === limit) {
      return page;
    }
  }
  // The result exceeds one page, or must be filtered or sorted here.
  const isInOrder = !hasBounds(request) && sorting.sortBy === "key" && !sorting.descending;
  const all = await readAll(client, span, options, isInOrder && limit > 0 ? limit : Infinity);
  const { entries, hasMore } = choose(all.entries, request);
  return { revision: all.revision, entries, hasMore };
}

/** Reads until there are more than `count` entries or the span ends. */
async function readAll(
  client: KvClient,
  span: KeySpan,
  options: ListOptions,
  count: number,
): Promise<Found> {
  let page = await client.list(span, options);
  const { revision } = page;
  const entries = [...page.entries];
  while (page.hasMore && entries.length <= count) {
    const startAfter = entries.at(-1)?.key ?? "";
    page = await client.list(span, { ...options, revision, startAfter });
    entries.push(...page.entries);
  }
  return { revision, entries, hasMore: false };
}

/** A negative limit means no limit. Limits are capped at 2^32 - 1. */
export function limitOf({ limit = "0" }: RangeRequest): number {
  return Math.min(Math.max(0, Number(limit)), 0xffff_ffff);
}

export function sortingOf({ sort_target: target = "KEY", sort_order: order }: RangeRequest): {
  readonly sortBy: SortField;
  readonly descending: boolean;
} {
  return { sortBy: SORT_BY[target], descending: order === "DESCEND" };
}

export function hasBounds(request: RangeRequest): boolean {
  return [
    request.min_mod_revision,
    request.max_mod_revision,
    request.min_create_revision,
    request.max_create_revision,
  ].some((bound) => Number(bound ?? 0) > 0);
}

/** Applies a request's revision bounds, sort order and limit to entries in key order. */
export function choose(
  entries: readonly KvEntry[],
  request: RangeRequest,
): { readonly entries: readonly KvEntry[]; readonly hasMore: boolean } {
  const limit = limitOf(request);
  const { sortBy, descending } = sortingOf(request);
  const kept = entries.filter(
    ({ node }) =>
      isBetween(node.modRevision, request.min_mod_revision, request.max_mod_revision) &&
      isBetween(node.createRevision, request.min_create_revision, request.max_create_revision),
  );
  const sorted = sortBy === "key" ? kept : kept.toSorted((a, b) => compare(a, b, sortBy));
  const ordered = descending ? sorted.toReversed() : sorted;
  const hasMore = limit > 0 && ordered.length > limit;
  return { entries: hasMore ? ordered.slice(0, limit) : ordered, hasMore };
}

function isBetween(revision: number, least: string = "0", most: string = "0"): boolean {
  return revision >= Number(least) && (Number(most) === 0 || revision <= Number(most));
}

function compare(a: KvEntry, b: KvEntry, sortBy: Exclude<SortField, "key">): number {
  if (sortBy !== "value") {
    return a.node[sortBy] - b.node[sortBy];
  }
  return a.node.kind === "value" && b.node.kind === "value"
    ? Buffer.compare(a.node.value, b.node.value)
    : 0;
}
