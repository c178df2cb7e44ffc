import { CONFIG_GROUP_ID } from "@dt/cluster";
import type { NodeClient } from "@dt/cluster/internal";
import type { Entry, KeyView, ListedKey, Listing } from "@dt/console/answers";
import type { KvKey, KvNode } from "@dt/kv";
import { listEntries } from "@dt/kv/internal";
import type { StoreInfo } from "../../../gen/stores.ts";
import { asStore } from "../../../stores/flat-store.ts";
import type { LocalStores } from "../../../stores/local-stores.ts";
import { pastEvents } from "../../../stores/past-events.ts";
import { CONFIG_STORE, describeUnknownStore, type Store } from "../../../stores/store.ts";
import { HttpError } from "../../http-error.ts";
import { Parameters } from "../../parameters.ts";
import { jsonResponse, type HttpResponse } from "../../response.ts";
import type { Query, Route } from "../../route.ts";
import { nodeJson } from "../../tree/node-json.ts";
import type { Admission, Admitted } from "../admission.ts";
import { Reveals } from "../audit-routes.ts";
import { excerptOf } from "./shown-values.ts";
import { readEach, TreeReader } from "./tree-reader.ts";

const SHOWN_KEYS = 200;
const MAX_SEARCHED = 50_000;
/** After this many bytes of values, a list shows only names. */
const MAX_VALUE_BYTES = 4 << 20;
/** Drafts and releases are always masked, because their history outlives the policy that names their secrets. */
const MASKED = /^config\/.+\/(?:draft|releases\/\d+)$/su;

interface Browsed {
  readonly store: StoreInfo;
  readonly tree: Store;
  readonly user: Admitted;
  /** In a flat store, this is also the prefix of the list. */
  readonly key: string;
}

/** Serves the key browser: a key of any store, and the keys below it that the user may read. */
export function browseRoute(
  client: NodeClient,
  admission: Admission,
  stores: () => LocalStores | null,
): Route {
  const reader = new TreeReader(client);
  const reveals = new Reveals(client);
  return {
    GET: async (query) =>
      browse(query, await admission.admitStale(query.request), reader, stores(), reveals),
  };
}

async function browse(
  query: Query,
  user: Admitted,
  reader: TreeReader,
  stores: LocalStores | null,
  reveals: Reveals,
): Promise<HttpResponse> {
  const given = new Parameters(query.parameters);
  const [name, path] = [given.text("store") ?? CONFIG_STORE.name, given.text("key") ?? ""];
  const [find, after] = [given.text("find") ?? "", given.text("after") ?? ""];
  const [reveal, isPast] = [given.flag("reveal"), given.flag("past")];
  given.finish();
  const store = await stores?.find(name);
  if (stores === null || store === undefined) {
    throw new HttpError("DT_HTTP_STORE_ABSENT", describeUnknownStore(name));
  }
  const { groupId, isFlat } = store;
  const key = isFlat ? path : path.replace(/^\//u, "");
  const opened = await reader.open(user, groupId, isFlat);
  const tree = asStore(opened.tree, store);
  const browsed = { store, tree, user, key };
  if (isPast) {
    user.acl.of(groupId).check(user.caller, "read", key);
    return jsonResponse(200, { entry: await lastVersion(browsed) });
  }
  const { revision } = await opened.tree.listKeys("", { limit: 1 });
  const mayList = user.may("read", key, groupId, isFlat);
  const roots = mayList ? [] : await rootsBelow(browsed);
  if (key !== "" && roots.length === 0) {
    user.acl.of(groupId).check(user.caller, "read", key);
  }
  const node = key !== "" && user.may("read", key, groupId) ? await tree.get(key) : null;
  const isSecret = node?.kind === "value" && isMasked(store, key);
  if (isSecret && reveal) {
    await reveals.record(query, user.caller, key.slice(key.indexOf("/") + 1));
  }
  const hasList = isFlat || key === "" || !mayList || node?.kind === "directory";
  const keys = mayList
    ? walk(tree, key, find !== "", after)
    : walkRoots(tree, roots, find !== "", after);
  return jsonResponse(200, {
    isStale: opened.isStale,
    isFlat,
    stores: stores.all
      .filter(
        ({ groupId: id }) =>
          id === groupId || user.roots(id).length + user.bytePrefixes(id).length > 0,
      )
      .map((each) => each.name),
    revision,
    mayWatch: mayList,
    mayWrite: user.may("write", key, groupId),
    isSecret,
    entry: node?.kind === "value" && (reveal || !isSecret) ? (nodeJson(key, node) as Entry) : null,
    listing: hasList ? await list(browsed, keys, find) : null,
  } satisfies KeyView);
}

/** Returns the last retained value of a deleted key, unless it can contain secrets. */
async function lastVersion({ store, tree, key }: Browsed): Promise<Entry | null> {
  if (isMasked(store, key)) {
    return null;
  }
  const { revision } = await tree.listKeys("", { limit: 1 });
  let last: KvNode | null = null;
  for await (const { node } of pastEvents(tree, key, false, revision)) {
    last = node?.kind === "value" ? node : last;
  }
  return last && (nodeJson(key, last) as Entry);
}

function isMasked({ groupId }: StoreInfo, key: string): boolean {
  return groupId === CONFIG_GROUP_ID && MASKED.test(key);
}

/** Returns the user's prefixes below a key. In a flat store, a grant applies with and without a leading slash. */
async function rootsBelow({ store, tree, user, key }: Browsed): Promise<KvKey[]> {
  const { groupId, isFlat } = store;
  const start = isFlat || key === "" ? key : `${key}/`;
  const roots = user
    .roots(groupId)
    .flatMap((root) => (isFlat ? [`/${root}`, `/${root}/`, root, `${root}/`] : [root]))
    .filter((root) => root.startsWith(start));
  const found = await readEach(roots, async (root): Promise<KvKey[]> => {
    const kind = root.endsWith("/") ? "directory" : (await tree.get(root))?.kind;
    return kind === undefined && isFlat ? [] : [{ key: root, kind: kind ?? "directory" }];
  });
  const prefixes = user.bytePrefixes(groupId).filter((prefix) => prefix.startsWith(start));
  return [...found.flat(), ...prefixes.map((each): KvKey => ({ key: each, kind: "directory" }))];
}

function walk(tree: Store, key: string, recursive: boolean, after: string): AsyncGenerator<KvKey> {
  return listEntries((startAfter) => tree.listKeys(key, { recursive, startAfter }), after);
}

async function* walkRoots(
  tree: Store,
  roots: readonly KvKey[],
  recursive: boolean,
  after: string,
): AsyncGenerator<KvKey> {
  for (const root of roots.slice(roots.findIndex(({ key }) => key === after) + 1)) {
    yield root;
    if (recursive && root.kind === "directory") {
      yield* walk(tree, root.key, true, "");
    }
  }
}

async function list(
  { store, tree, key: parent }: Browsed,
  keys: AsyncIterable<KvKey>,
  find: string,
): Promise<Listing> {
  const found: KvKey[] = [];
  const text = find.toLowerCase();
  let searched = 0;
  let hasMore = false;
  for await (const each of keys) {
    hasMore = found.length === SHOWN_KEYS || searched === MAX_SEARCHED;
    if (hasMore) {
      break;
    }
    searched++;
    if (each.key !== parent && each.key.slice(parent.length).toLowerCase().includes(text)) {
      found.push(each);
    }
  }
  let bytes = 0;
  const entries = await readEach(found, async ({ key, kind }): Promise<ListedKey> => {
    if (kind === "value" && isMasked(store, key)) {
      return { key, kind, value: { isMasked: true } };
    }
    const node = kind === "value" && bytes < MAX_VALUE_BYTES ? await tree.get(key) : null;
    if (node?.kind !== "value") {
      return { key, kind };
    }
    bytes += node.value.length;
    const { value, updatedMs, lease } = node;
    return { key, kind, value: excerptOf(value), updatedMs, isLeased: lease !== undefined };
  });
  return { entries, searched, hasMore };
}
