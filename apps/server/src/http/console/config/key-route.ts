import type { NodeClient } from "@dt/cluster/internal";
import type { KeyFacts } from "@dt/console/answers";
import { jsonResponse, type HttpResponse } from "../../response.ts";
import type { Query, Route } from "../../route.ts";
import { takeKey } from "../../tree/key-path.ts";
import type { Admission } from "../admission.ts";
import { askEach } from "../ask-nodes.ts";

/** Serves a key's lease and watchers to callers who may read the key. */
export function keyRoute(client: NodeClient, admission: Admission): Route {
  return { GET: (query) => showKey(query, client, admission) };
}

async function showKey(
  query: Query,
  { known, raft, tree }: NodeClient,
  admission: Admission,
): Promise<HttpResponse> {
  const key = takeKey(query);
  const { caller, acl } = await admission.admit(query.request);
  acl.check(caller, "read", key);
  const id = (await tree.get(key))?.lease;
  const [views, leases] = await Promise.all([
    askEach({ raft }, known.members, (monitor) =>
      monitor.look({ watchedKey: key, topic: "", partitionGroups: [] }),
    ),
    id === undefined ? [] : tree.leases.list([id]),
  ]);
  const [lease] = leases;
  return jsonResponse(200, {
    watchers: views.flatMap((view) => view?.watchers ?? []),
    lease: lease === undefined ? null : { remainingMs: lease.remainingMs, ttlMs: lease.ttlMs },
  } satisfies KeyFacts);
}
