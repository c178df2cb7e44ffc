import type { NodeClient } from "@dt/cluster/internal";
import type { Lease, Leases, Lock } from "@dt/console/answers";
import type { KvClient } from "@dt/kv";
import { Parameters } from "../../parameters.ts";
import { jsonResponse, type HttpResponse } from "../../response.ts";
import type { Query, Route } from "../../route.ts";
import { leaseIn, revokeLease } from "../../tree/lease-routes.ts";
import { withHeader } from "../../tree/response-header.ts";
import type { Admission, Admitted } from "../admission.ts";
import { excerptOf } from "./shown-values.ts";
import { readEach } from "./tree-reader.ts";

/** Rows of each table, and keys or waiters of each row. */
const SHOWN_ROWS = 200;
const SHOWN_KEYS = 20;
const LEASES_PER_CALL = 1000;
/** The key of a lock's holder or waiter consists of the lock's name and the lease id. */
const LOCK = /^(?<name>.+)@lock-[0-9a-f]{16}$/su;
const INSTANCE = /^config\/(?<name>.+)\/instances\/[^/]+$/su;

/** The console's routes for leases, which include locks and elections. */
export function leaseRoutes(client: NodeClient, admission: Admission): [string, Route][] {
  const route: Route = {
    GET: async (query) => showLeases(query, await admission.admit(query.request), client.tree),
    DELETE: async (query) => {
      const user = await admission.admit(query.request);
      const { acl, caller } = user;
      const [lease] = await client.tree.leases.list([leaseIn(query)]);
      const response = await withHeader(query, (own) =>
        revokeLease(client.tree, query, own, acl, caller),
      );
      user.record({
        action: "revoke",
        target: lease?.keys[0] ?? "no key",
        detail: `lease ${query.rest}`,
      });
      return response;
    },
  };
  return [["/console/leases/", route]];
}

async function showLeases(query: Query, user: Admitted, tree: KvClient): Promise<HttpResponse> {
  const given = new Parameters(query.parameters);
  const find = given.text("find")?.toLowerCase() ?? "";
  given.finish();
  const matches = (text: unknown): boolean =>
    typeof text === "string" && text.toLowerCase().includes(find);
  const locks = new Map<string, Map<string, Lease>>();
  const instances = new Map<string, number>();
  const leases: Lease[] = [];
  let count = 0;
  let hasMore = false;
  for await (const lease of visibleLeases(tree, user)) {
    count++;
    const keys: string[] = [];
    for (const key of lease.keys.filter((each) => LOCK.test(each) || matches(each))) {
      const [lock, namespace] = [LOCK, INSTANCE].map((form) => form.exec(key)?.groups?.["name"]);
      if (lock !== undefined) {
        locks.set(
          lock,
          (locks.get(lock) ?? new Map<string, Lease>()).set(key, withKeys(lease, [key])),
        );
      } else if (namespace !== undefined) {
        instances.set(namespace, (instances.get(namespace) ?? 0) + 1);
      } else {
        keys.push(key);
      }
    }
    if (keys.length > 0 || (lease.keys.length === 0 && find === "")) {
      hasMore = leases.length === SHOWN_ROWS;
      if (!hasMore) {
        leases.push(withKeys(lease, keys));
      }
    }
  }
  // The name of a holder or waiter is the value of its key, so a search must also read the locks whose own name does not match.
  const lockMap = (isNamed: boolean) =>
    new Map([...locks].filter(([name]) => matches(name) === isNamed));
  const [named, others] = [lockMap(true), lockMap(false)];
  const read = [...firstRows(named), ...firstRows(others)];
  const queues = await readEach(read, ([name, byKey]) => readLock(tree, name, byKey));
  return jsonResponse(200, {
    count,
    locks: queues.filter(({ name, queue }) =>
      queue.some(({ value, lease }) => [name, value, lease.id].some(matches)),
    ),
    instances: firstRows(instances).map(([namespace, records]) => ({ namespace, records })),
    leases: leases.toSorted((a, b) => ((a.keys[0] ?? "") < (b.keys[0] ?? "") ? -1 : 1)),
    hasMore: hasMore || Math.max(named.size, others.size, instances.size) > SHOWN_ROWS,
  } satisfies Leases);
}

/** Yields the leases with the keys that the user may read. A lease without such keys needs permission on the whole tree. */
async function* visibleLeases(tree: KvClient, user: Admitted): AsyncGenerator<Lease> {
  const ids = (await tree.leases.list()).map(({ id }) => id);
  const mayReadAll = user.may("read", "");
  for (let at = 0; at < ids.length; at += LEASES_PER_CALL) {
    for (const lease of await tree.leases.list(ids.slice(at, at + LEASES_PER_CALL))) {
      const keys = lease.keys.filter((key) => user.may("read", key));
      if (keys.length > 0 || mayReadAll) {
        const mayRevoke = keys.every((key) => user.may("write", key));
        yield { ...lease, id: String(lease.id), keys, keyCount: keys.length, mayRevoke };
      }
    }
  }
}

function withKeys(lease: Lease, keys: readonly string[]): Lease {
  return { ...lease, keys: keys.slice(0, SHOWN_KEYS) };
}

function firstRows<T>(byName: ReadonlyMap<string, T>): [string, T][] {
  return [...byName].toSorted(([a], [b]) => (a < b ? -1 : 1)).slice(0, SHOWN_ROWS);
}

/** The oldest key holds the lock, and the others wait in the order of their creation. */
async function readLock(
  tree: KvClient,
  name: string,
  leases: ReadonlyMap<string, Lease>,
): Promise<Lock> {
  const options = { sortBy: "createRevision", limit: SHOWN_KEYS } as const;
  const { entries } = await tree.list({ prefix: `${name}@lock-` }, options);
  const queue = entries.flatMap(({ key, node }, position) => {
    const lease = leases.get(key);
    return lease === undefined || node.kind !== "value"
      ? []
      : [{ position, lease, value: excerptOf(node.value), sinceMs: node.createdMs }];
  });
  return { name, queue, length: leases.size };
}
