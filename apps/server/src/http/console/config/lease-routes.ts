import type { NodeClient } from "@dt/cluster/internal";
import type { Leases } from "@dt/console/answers";
import type { AuthIdentity } from "@dt/rpc";
import { HttpError } from "../../http-error.ts";
import { jsonResponse, type HttpResponse } from "../../response.ts";
import type { Query, Route } from "../../route.ts";
import { guarded, type Login } from "../session-login.ts";

/** Number of leases to show with their keys, earliest expiry first. */
const SHOWN_LEASES = 200;

/** The console's routes for leases, which include locks and elections. */
export function leaseRoutes(
  client: NodeClient,
  login: Login,
  isAdmin: (identity: AuthIdentity) => boolean,
): [string, Route][] {
  const route = {
    ...guarded(login, isAdmin, "GET", () => showLeases(client)),
    ...guarded(login, isAdmin, "DELETE", (query) => endLease(query, client)),
  };
  return [["/console/leases/", route]];
}

async function showLeases({ tree }: NodeClient): Promise<HttpResponse> {
  const all = await tree.leases.list();
  const first = all.toSorted((a, b) => a.remainingMs - b.remainingMs).slice(0, SHOWN_LEASES);
  const leases = first.length === 0 ? [] : await tree.leases.list(first.map(({ id }) => id));
  return jsonResponse(200, {
    count: all.length,
    leases: leases.map(({ id, ...lease }) => ({ id: String(id), ...lease })),
  } satisfies Leases);
}

async function endLease({ rest }: Query, { tree }: NodeClient): Promise<HttpResponse> {
  if (!/^\d{1,20}$/u.test(rest)) {
    throw new HttpError("DT_HTTP_REQUEST", "the path must end with a lease id");
  }
  return jsonResponse(200, { revision: await tree.leases.revoke(BigInt(rest)) });
}
