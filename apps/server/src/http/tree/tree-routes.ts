import type { IncomingMessage } from "node:http";
import { type FreshAcl, type Caller, mayBeAudited, type NodeClient } from "@dt/cluster/internal";
import { KvError, type KvClient, type WatchOptions, type KvPermission } from "@dt/kv";
import { MAX_VALUE_BYTES } from "@dt/kv/internal";
import type { StoreInfo } from "../../gen/stores.ts";
import { asStore } from "../../stores/flat-store.ts";
import type { LocalStores } from "../../stores/local-stores.ts";
import { CONFIG_STORE, describeUnknownStore, type Store } from "../../stores/store.ts";
import type { Login } from "../console/session-login.ts";
import { HttpError } from "../http-error.ts";
import { jsonExcess } from "../json-limits.ts";
import { Parameters } from "../parameters.ts";
import { readBody } from "../read-body.ts";
import { jsonResponse, type HttpResponse } from "../response.ts";
import type { Handle, Query, Route } from "../route.ts";
import { eventStream } from "./event-stream.ts";
import { takeKey } from "./key-path.ts";
import { grantLease, renewLease, revokeLease } from "./lease-routes.ts";
import { nodeJson } from "./node-json.ts";
import { OpenWatches } from "./open-watches.ts";
import { withHeader, type OwnOptions } from "./response-header.ts";
import { StoreClients } from "./store-clients.ts";
import { parseBoundedTxn, txnJson } from "./txn-json.ts";
import { permissionsFor } from "./txn-keys.ts";

/** The parsed options of a watch request. */
interface WatchChoice {
  readonly options: WatchOptions;
  /** Used if a client with `initial` resumes after its revision was compacted. Null for other clients. */
  readonly fallback: WatchOptions | null;
}

/** `lastId` is the last event that the client received. The watch resumes after it. */
function watchOptions(parameters: Parameters, lastId: string | string[] = ""): WatchChoice {
  const from = parameters.integer("from");
  const only = parameters.text("only");
  if (only !== null && only !== "puts" && only !== "deletes") {
    throw new HttpError("DT_HTTP_REQUEST", "only: must be puts or deletes");
  }
  const latest = parameters.flag("latest");
  const options: WatchOptions = {
    recursive: parameters.flag("recursive"),
    prefix: parameters.flag("prefix"),
    previous: parameters.flag("previous"),
    latest,
    initial: parameters.flag("initial"),
    bookmarks: !latest,
    ...(only === null ? {} : { only }),
    ...(from === null ? {} : { from }),
  };
  parameters.finish();
  const last = /^\d+$/u.test(String(lastId)) ? Number(lastId) : null;
  if (last === null || latest) {
    return { options, fallback: null };
  }
  return {
    options: { ...options, initial: false, from: last + 1 },
    fallback: options.initial === true ? options : null,
  };
}

/** Maximum number of requests in flight, each of which may hold a value in memory. */
const MAX_REQUESTS = 256;
const WATCHES_SHARE = 0.9;
/** An entry of 2 MiB, with room for base64 and names. */
const MAX_TXN_BYTES = 4 << 20;

/** An authenticated caller, the store that it selected, and the ACL of that store. */
interface Admitted {
  readonly caller: Caller;
  readonly acl: FreshAcl;
  readonly store: StoreInfo;
}

/** An authorized request for one key. */
interface TreeCall extends Admitted {
  readonly tree: Store;
  readonly own: OwnOptions;
  readonly key: string;
  readonly parameters: Parameters;
  readonly query: Query;
}

/** The HTTP API of the key-value stores. The `store` parameter selects one; the default is the configuration tree. */
export class TreeRoutes {
  readonly #login: Login;
  readonly #clients: StoreClients;
  readonly #watches: OpenWatches;
  /** Null until the node has loaded the ACL. */
  #acl: FreshAcl | null = null;
  #stores: LocalStores | null = null;
  #requests = 0;

  /** Watches may use only a share of `connections`. */
  constructor(login: Login, client: NodeClient, connections: number) {
    this.#login = login;
    this.#clients = new StoreClients(client);
    this.#watches = new OpenWatches(Math.floor(connections * WATCHES_SHARE));
  }

  get watches(): OpenWatches {
    return this.#watches;
  }

  get routes(): [string, Route][] {
    return [
      [
        "/v1/kv/",
        {
          GET: this.#call("read", getKey),
          PUT: this.#call("write", putKey),
          DELETE: this.#call("write", deleteKey),
        },
      ],
      ["/v1/list/", { GET: this.#call("read", listKeys) }],
      ["/v1/leases", { POST: this.#lease(grantLease) }],
      [
        "/v1/leases/",
        {
          PUT: this.#lease(renewLease),
          DELETE: this.#admit((query, admitted) => this.#revoke(query, admitted)),
        },
      ],
      ["/v1/stores", { GET: this.#admit((query) => this.#listStores(query)) }],
      [
        "/v1/history",
        {
          GET: this.#history("read", []),
          PUT: this.#history("write", ["revisions", "ageMs", "bytes"]),
        },
      ],
      ["/v1/txn", { POST: this.#admit((query, admitted) => this.#txn(query, admitted)) }],
      ["/v1/watch/", { GET: this.#call("read", (call) => this.#watch(call)) }],
    ];
  }

  /** Starts serving requests. */
  open(acl: FreshAcl, stores: LocalStores): void {
    this.#stores = stores;
    this.#acl = acl;
    acl.guard.onChange.add(() => this.#watches.review());
  }

  async #listStores({ parameters }: Query): Promise<HttpResponse> {
    new Parameters(parameters).finish();
    return jsonResponse(200, { stores: this.#stores?.all });
  }

  /** Changes the limits in `names` that the request has. The history belongs to all keys of a store. */
  #history(right: KvPermission, names: readonly string[]): Handle {
    return this.#admit(async (query, { caller, acl, store }) => {
      const parameters = new Parameters(query.parameters);
      const limits = Object.fromEntries(
        names.map((name) => [name, parameters.integer(name) ?? undefined]),
      );
      parameters.finish();
      await acl.renew();
      acl.check(caller, right, "", true);
      return withHeader(query, async (own) =>
        jsonResponse(200, await this.#clients.of(store).keepHistory(limits, own)),
      );
    });
  }

  /** Returns the client for transactions and leases. */
  #tree(store: StoreInfo, writer?: Caller): KvClient {
    if (store.isFlat) {
      throw new HttpError("DT_HTTP_REQUEST", "store: this request needs a tree, not a flat store");
    }
    return this.#clients.of(store, writer);
  }

  async #watch({
    tree,
    key,
    parameters,
    query,
    caller,
    acl,
    store,
  }: TreeCall): Promise<HttpResponse> {
    const { request, signal } = query;
    const { options, fallback } = watchOptions(parameters, request.headers["last-event-id"]);
    const isPrefix = options.prefix === true || (store.isFlat && options.recursive === true);
    if (isPrefix) {
      acl.check(caller, "read", key, true);
    }
    this.#watches.take(signal);
    const watch = await tree.watch(key, { ...options, signal }).catch((error: unknown) => {
      if (fallback !== null && error instanceof KvError && error.code === "DT_KV_COMPACTED") {
        return tree.watch(key, { ...fallback, signal });
      }
      throw error;
    });
    const served = { acl, caller, key, isPrefix, watch, refusal: null };
    this.#watches.add(served, signal);
    return {
      status: 200,
      body: eventStream(
        served,
        options.previous === true,
        () => this.#readmit(request),
        query.report,
      ),
      contentType: "text/event-stream",
      headers: { "X-Accel-Buffering": "no" }, // Otherwise nginx buffers the events.
    };
  }

  /** The session may have ended, or its user may have been removed. */
  async #readmit(request: IncomingMessage): Promise<void> {
    try {
      await this.#login.identify(request);
    } catch (error) {
      // A caller that is only throttled keeps its watch.
      if (!(error instanceof HttpError) || error.code === "DT_HTTP_LOGIN") {
        throw error;
      }
    }
  }

  #lease(run: (tree: KvClient, query: Query, own: OwnOptions) => Promise<HttpResponse>): Handle {
    return this.#admit((query, { store }) =>
      withHeader(query, (own) => run(this.#tree(store), query, own)),
    );
  }

  async #revoke(query: Query, { caller, acl, store }: Admitted): Promise<HttpResponse> {
    await acl.renew();
    return withHeader(query, (own) => revokeLease(this.#tree(store), query, own, acl, caller));
  }

  async #txn(query: Query, { caller, acl, store }: Admitted): Promise<HttpResponse> {
    new Parameters(query.parameters).finish();
    const body = await readBody(query, MAX_TXN_BYTES, txnTooLarge);
    const excess = jsonExcess(body);
    if (excess !== null) {
      throw new KvError({ code: "DT_KV_TOO_MANY_OPERATIONS", reason: excess });
    }
    const txn = parseBoundedTxn(body);
    if (typeof txn === "string") {
      throw new HttpError("DT_HTTP_REQUEST", txn);
    }
    await acl.renew();
    let writer: Caller | undefined;
    for (const { right, key, isPrefix } of permissionsFor(txn)) {
      acl.check(caller, right, key, isPrefix);
      writer = right === "write" && mayBeAudited(key) ? caller : writer;
    }
    return withHeader(query, async (own) =>
      jsonResponse(200, txnJson(txn, await this.#tree(store, writer).txn(txn, own))),
    );
  }

  /** Wraps a handler for the key in the path with a permission check. */
  #call(right: KvPermission, run: (call: TreeCall) => Promise<HttpResponse>): Handle {
    return this.#admit(async (query, { caller, acl, store }) => {
      const key = takeKey(query);
      const parameters = new Parameters(query.parameters);
      // A stale read may use a stale ACL.
      const isStale = new Parameters(query.parameters).flag("stale");
      await (isStale ? acl.catchUp(caller) : acl.renew());
      acl.check(caller, right, key);
      const writer = right === "write" && mayBeAudited(key) ? caller : undefined;
      const tree = asStore(this.#clients.of(store, writer), store);
      return withHeader(query, (own) =>
        run({ tree, own, key, parameters, query, caller, acl, store }),
      );
    });
  }

  #admit(run: (query: Query, admitted: Admitted) => Promise<HttpResponse>): Handle {
    return async (query) => {
      const { socket } = query.request;
      const identity = await this.#login.identify(query.request);
      const caller = { identity, address: `${socket.remoteAddress}:${socket.remotePort}` };
      const acl = this.#acl;
      if (acl === null) {
        throw new HttpError("DT_HTTP_STARTING", "the node is starting", { "Retry-After": "1" });
      }
      if (this.#requests >= MAX_REQUESTS) {
        throw new HttpError("DT_HTTP_BUSY", "too many requests", { "Retry-After": "1" });
      }
      this.#requests++;
      try {
        const name = new Parameters(query.parameters).text("store");
        query.parameters.delete("store");
        const store = name === null ? CONFIG_STORE : await this.#stores?.find(name);
        if (store === undefined) {
          throw new HttpError("DT_HTTP_STORE_ABSENT", describeUnknownStore(name ?? ""));
        }
        return await run(query, { caller, acl: acl.of(store.groupId), store });
      } finally {
        this.#requests--;
      }
    };
  }
}

function txnTooLarge(): Error {
  const reason = `the transaction is larger than ${MAX_TXN_BYTES} bytes`;
  return new KvError({ code: "DT_KV_BATCH_TOO_LARGE", reason });
}

async function getKey({ tree, own, key, parameters }: TreeCall): Promise<HttpResponse> {
  const isRaw = parameters.flag("raw");
  const stale = parameters.flag("stale");
  const revision = parameters.integer("revision") ?? undefined;
  const minRevision = parameters.integer("minRevision") ?? undefined;
  parameters.finish();
  const node = await tree.get(key, { ...own, stale, revision, minRevision });
  if (node === null) {
    throw new HttpError("DT_HTTP_KEY_ABSENT", `nothing is stored at ${key}`);
  }
  const headers = { "Dt-Revision": String(node.modRevision) };
  if (!isRaw) {
    return jsonResponse(200, nodeJson(key, node), headers);
  }
  if (node.kind === "directory") {
    throw new KvError({ code: "DT_KV_IS_DIRECTORY", reason: "the key is a directory", key });
  }
  return { status: 200, body: node.value, contentType: "application/octet-stream", headers };
}

async function putKey({ tree, own, key, parameters, query }: TreeCall): Promise<HttpResponse> {
  const ifRevision = parameters.integer("ifRevision");
  parameters.finish();
  const value = await readBody(query, MAX_VALUE_BYTES, () => {
    const reason = `the value is larger than ${MAX_VALUE_BYTES} bytes`;
    return new KvError({ code: "DT_KV_VALUE_TOO_LARGE", reason, key });
  });
  if (ifRevision === null) {
    return jsonResponse(200, { key, revision: await tree.put(key, value, own) });
  }
  const result = await tree.cas(key, { revision: ifRevision }, value, own);
  if (!result.isSwapped) {
    const { modRevision } = result;
    const found = modRevision === 0 ? "nothing" : `something else, of revision ${modRevision}`;
    throw new HttpError("DT_HTTP_CHANGED", `${key} holds ${found}`, {}, { modRevision });
  }
  return jsonResponse(200, { key, revision: result.revision });
}

async function deleteKey({ tree, own, key, parameters }: TreeCall): Promise<HttpResponse> {
  const recursive = parameters.flag("recursive");
  parameters.finish();
  return jsonResponse(200, { key, revision: await tree.delete(key, { ...own, recursive }) });
}

async function listKeys(call: TreeCall): Promise<HttpResponse> {
  const { tree, own, key, parameters, caller, acl, store } = call;
  if (store.isFlat) {
    acl.check(caller, "read", key, true);
  }
  const isKeysOnly = parameters.flag("keysOnly");
  const options = {
    ...own,
    recursive: parameters.flag("recursive"),
    stale: parameters.flag("stale"),
    startAfter: parameters.text("startAfter") ?? "",
    limit: parameters.integer("limit") ?? undefined,
    revision: parameters.integer("revision") ?? undefined,
    minRevision: parameters.integer("minRevision") ?? undefined,
  };
  parameters.finish();
  const page = isKeysOnly ? await tree.listKeys(key, options) : await tree.list(key, options);
  const { revision, hasMore } = page;
  const entries = page.entries.map((entry) =>
    "node" in entry ? nodeJson(entry.key, entry.node) : entry,
  );
  return jsonResponse(200, { revision, hasMore, entries });
}
