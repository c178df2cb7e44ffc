import type { KvClient, KvEntry, KvPage, ListOptions, SortField } from "@dt/kv";
import { memoryBudget, pace, type Reservation } from "@dt/rpc/internal";
import { budgetExhausted, EtcdError, GrpcStatus, rejected } from "../protocol/etcd-error.ts";
import type { Plain } from "../protocol/messages.ts";
import {
  SlicedResponse,
  toSlice,
  withList,
  type EtcdResponse,
  type Slice,
} from "../protocol/sliced-response.ts";
import type { EtcdOrigin } from "./auth.ts";
import { toSpan, type KeySpan, type SpanFields } from "./key-range.ts";
import { sortPaced } from "./sort-paced.ts";
import { keyValues, sizeOfEntries, toKeyValue, type EtcdStore } from "./store.ts";
import { toRevision } from "./numbers.ts";

/** A page is held as entries, as a message and as encoded bytes. */
const COPIES = 3;
/** The memory for sending any number of pages, one at a time. */
const STREAMING_BYTES = COPIES * (2 << 20);
/** The estimated time to read a page, in microseconds. */
const PAGE_COST = 2000;
const NO_WRITE = "nothing was changed";
const NO_VALUE = Buffer.alloc(0);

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

type Page = KvPage<KvEntry>;

export interface RangeResult {
  readonly entries: readonly KvEntry[];
  readonly hasMore: boolean;
  /** All keys in the span, ignoring the limit and revision bounds. */
  readonly count: number;
}

/** One range request in progress. */
interface Reading {
  readonly client: KvClient;
  readonly span: KeySpan;
  readonly request: RangeRequest;
  readonly options: ListOptions;
  readonly memory: Reservation;
}

export async function range(
  store: EtcdStore,
  request: RangeRequest,
  { memory }: EtcdOrigin,
): Promise<EtcdResponse> {
  const client = await store.client();
  const span = toSpan(request);
  const { serializable = false } = request;
  const wanted = toRevision(request.revision);
  const options: ListOptions = {
    stale: serializable,
    ...(wanted > 0 ? { revision: wanted } : { minRevision: 0 }),
  };
  if (serializable) {
    await store.catchUp();
  }
  // The header always has the current revision, even for a read of a past one.
  const newest = wanted > 0 ? await store.revision(serializable) : 0;
  const headAt = (revision: number): Plain => ({
    header: store.header(Math.max(newest, revision)),
  });
  if (request.count_only === true) {
    const { revision, count } = await client.count(span, options);
    return { ...headAt(revision), count };
  }
  const reading = { client, span, request, options, memory };
  const limit = limitOf(request);
  const sorting = sortingOf(request);
  const isInOrder = sorting.sortBy === "key" && !sorting.descending;
  if (!hasBounds(request) && (sorting.sortBy === "key" || limit > 0)) {
    const page = await readFirstPage(reading, { ...options, ...sorting, limit });
    const { entries, hasMore, revision } = page;
    if (!hasMore || entries.length === limit) {
      const count = hasMore ? await countAt(reading, revision) : entries.length;
      return withList(headAt(revision), keyValues("kvs", entries, request.keys_only), {
        more: hasMore,
        count,
      });
    }
    if (isInOrder) {
      return new SlicedResponse(slicesOf(reading, page, headAt(revision)));
    }
  }
  // The result must be filtered or sorted here.
  const page = await readFirstPage(reading, options);
  const head = headAt(page.revision);
  if (isInOrder) {
    return new SlicedResponse(slicesOf(reading, page, head));
  }
  const { entries, hasMore, count } = await collect(reading, page);
  return withList(head, keyValues("kvs", entries, request.keys_only), { more: hasMore, count });
}

/** Reads a range at `options.revision` into memory, and adds the result to `memory`. */
export async function readWhole(
  client: KvClient,
  request: RangeRequest,
  options: ListOptions,
  memory: Reservation,
): Promise<RangeResult> {
  const span = toSpan(request);
  const reading = { client, span, request, options, memory };
  const limit = limitOf(request);
  await pace(PAGE_COST / 10);
  if (request.count_only === true) {
    const { count } = await client.count(span, options);
    return { entries: [], hasMore: false, count };
  }
  if (limit > 0 && !hasBounds(request)) {
    const page = await client.list(span, { ...options, ...sortingOf(request), limit });
    const { hasMore, revision } = page;
    if (!hasMore || page.entries.length === limit) {
      const entries = hold(reading, page.entries);
      return {
        entries,
        hasMore,
        count: hasMore ? await countAt(reading, revision) : entries.length,
      };
    }
  }
  return collect(reading, await client.list(span, options));
}

/** Drops the values that the request does not need, and reserves memory for the rest. */
function hold({ request, memory }: Reading, entries: readonly KvEntry[]): readonly KvEntry[] {
  const needsValues = request.keys_only !== true || request.sort_target === "VALUE";
  const held = needsValues
    ? entries
    : entries.map(({ key, node }) => ({ key, node: { ...node, value: NO_VALUE } }));
  if (!memory.tryKeep(sizeOfEntries(held))) {
    const canFit = memory.bytes < memoryBudget.limitBytes / 2;
    throw canFit ? budgetExhausted(NO_WRITE) : rejected("response is too large");
  }
  return held;
}

/** Reads a page and reserves memory for the response. While it waits for the budget, it holds no page. */
async function readFirstPage(
  { client, span, request, memory }: Reading,
  options: ListOptions,
): Promise<Page> {
  memory.resize(0);
  if ((request.range_end?.length ?? 0) > 0) {
    await pace(PAGE_COST / 10);
  }
  const found = await client.list(span, options).then((page) => {
    const isLast = !page.hasMore || page.entries.length === options.limit;
    const bytes = isLast ? COPIES * sizeOfEntries(page.entries) : STREAMING_BYTES;
    return memory.tryKeep(bytes) ? page : bytes;
  });
  if (typeof found !== "number") {
    return found;
  }
  if (!(await memory.grow(found))) {
    throw budgetExhausted(NO_WRITE);
  }
  return client.list(span, options);
}

/** Counts all keys in the span, ignoring the limit and revision bounds. */
async function countAt({ client, span, options }: Reading, revision: number): Promise<number> {
  const { count } = await client.count(span, { stale: options.stale, revision });
  return count;
}

/** Yields `first` and the pages after it in key order, all at the same revision. */
export async function* pagesOf(
  client: KvClient,
  span: KeySpan,
  first: Page,
  options: ListOptions,
): AsyncGenerator<Page> {
  let page = first;
  yield page;
  while (page.hasMore) {
    await pace(PAGE_COST);
    page = await readPage(client, span, {
      ...options,
      revision: first.revision,
      startAfter: page.entries.at(-1)?.key,
    });
    yield page;
  }
}

/** Reads a later page. If the revision is compacted meanwhile, a retry of the request finds a newer one. */
async function readPage(client: KvClient, span: KeySpan, options: ListOptions): Promise<Page> {
  try {
    return await client.list(span, options);
  } catch (cause) {
    const isCurrent = options.minRevision !== undefined;
    if (isCurrent && (cause as { code?: unknown }).code === "DT_KV_COMPACTED") {
      const text = "etcdserver: the revision was compacted while the range was being read";
      throw new EtcdError(GrpcStatus.unavailable, text, { cause });
    }
    throw cause;
  }
}

/** Streams a range in key order, with one slice per page. */
async function* slicesOf(reading: Reading, first: Page, head: Plain): AsyncGenerator<Slice> {
  const { client, span, request, options } = reading;
  const { revision } = first;
  let left = limitOf(request) || Infinity;
  let count = 0;
  let startAfter = "";
  yield toSlice(() => head);
  for await (const { entries, hasMore } of pagesOf(client, span, first, options)) {
    const again = reread(
      reading,
      { ...options, revision, startAfter, limit: entries.length },
      left,
    );
    const matches = entries.filter((entry) => isWithinBounds(entry, request));
    yield { message: toMessage(matches.slice(0, left), request), again };
    count += entries.length;
    left -= matches.length;
    startAfter = entries.at(-1)?.key ?? "";
    if (left < 0) {
      count = hasMore ? await countAt(reading, revision) : count;
      break;
    }
  }
  yield toSlice(() => ({ more: left < 0, count }));
}

/** A function of its own, so that the closure does not keep the page alive. */
function reread(
  { client, span, request }: Reading,
  options: ListOptions,
  limit: number,
): Slice["again"] {
  return async () => {
    const { entries } = await readPage(client, span, options);
    return toMessage(
      entries.filter((entry) => isWithinBounds(entry, request)).slice(0, limit),
      request,
    );
  };
}

function toMessage(entries: readonly KvEntry[], request: RangeRequest): Plain {
  return { kvs: entries.map(({ key, node }) => toKeyValue(key, node, request.keys_only)) };
}

/** Scans the span, and keeps the matching entries in memory. */
async function collect(reading: Reading, first: Page): Promise<RangeResult> {
  const { client, span, request, options, memory } = reading;
  const limit = limitOf(request) || Infinity;
  const { sortBy, descending } = sortingOf(request);
  const baseBytes = memory.bytes;
  let kept: KvEntry[] = [];
  let count = 0;
  let matchCount = 0;
  const trim = async (): Promise<KvEntry[]> => {
    const ordered =
      sortBy === "key" ? kept : await sortPaced(kept, (a, b) => compare(a, b, sortBy));
    return descending ? ordered.slice(-limit) : ordered.slice(0, limit);
  };
  for await (const { entries } of pagesOf(client, span, first, options)) {
    const matches = entries.filter((entry) => isWithinBounds(entry, request));
    kept.push(...hold(reading, matches));
    count += entries.length;
    matchCount += matches.length;
    if (kept.length > 2 * limit) {
      kept = await trim();
      memory.resize(baseBytes + sizeOfEntries(kept));
    }
  }
  kept = await trim();
  return { entries: descending ? kept.toReversed() : kept, hasMore: matchCount > limit, count };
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
  ].some((bound) => Number(bound ?? 0) !== 0);
}

/** Applies a request's revision bounds, sort order and limit to entries in key order. */
export function choose(
  entries: readonly KvEntry[],
  request: RangeRequest,
): { readonly entries: readonly KvEntry[]; readonly hasMore: boolean } {
  const limit = limitOf(request);
  const { sortBy, descending } = sortingOf(request);
  const kept = entries.filter((entry) => isWithinBounds(entry, request));
  const rising = sortBy === "key" ? kept : kept.toSorted((a, b) => compare(a, b, sortBy));
  const ordered = descending ? rising.toReversed() : rising;
  const hasMore = limit > 0 && ordered.length > limit;
  return { entries: hasMore ? ordered.slice(0, limit) : ordered, hasMore };
}

function isWithinBounds({ node }: KvEntry, request: RangeRequest): boolean {
  return (
    isBetween(node.modRevision, request.min_mod_revision, request.max_mod_revision) &&
    isBetween(node.createRevision, request.min_create_revision, request.max_create_revision)
  );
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
