import type { Caller, FreshAcl } from "@dt/cluster/internal";
import { KvError, type KvClient } from "@dt/kv";
import { describeLeaseDenial } from "@dt/kv/internal";
import { HttpError } from "../http-error.ts";
import { Parameters } from "../parameters.ts";
import { jsonResponse, type HttpResponse } from "../response.ts";
import type { Query } from "../route.ts";
import type { OwnOptions } from "./response-header.ts";

/** Grants a lease. The cluster validates `ttlMs`, and rejects an invalid one with its own code. */
export async function grantLease(
  tree: KvClient,
  query: Query,
  own: OwnOptions,
): Promise<HttpResponse> {
  const parameters = new Parameters(query.parameters);
  const ttlMs = Number(parameters.text("ttlMs") ?? Number.NaN);
  parameters.finish();
  const lease = await tree.leases.grant(ttlMs, own);
  return jsonResponse(200, { lease: String(lease), ttlMs });
}

/** Knowing the id suffices, as for other clients. */
export async function renewLease(
  tree: KvClient,
  query: Query,
  own: OwnOptions,
): Promise<HttpResponse> {
  const id = leaseIn(query);
  const [remainingMs = 0] = await tree.leases.renew([id], own);
  if (remainingMs === 0) {
    const reason = "the lease does not exist or has expired";
    throw new KvError({ code: "DT_KV_LEASE_UNKNOWN", reason });
  }
  return jsonResponse(200, { lease: String(id), remainingMs });
}

/** Revoking a lease deletes its keys, so it needs write permission for them. */
export async function revokeLease(
  tree: KvClient,
  query: Query,
  own: OwnOptions,
  acl: FreshAcl,
  caller: Caller,
): Promise<HttpResponse> {
  const id = leaseIn(query);
  for (const { keys } of await tree.leases.list([id], own)) {
    if (!keys.every((key) => acl.allows(caller, "write", key, false))) {
      const reason = describeLeaseDenial(caller.identity, "write");
      throw new KvError({ code: "DT_KV_DENIED", reason });
    }
  }
  const revision = await tree.leases.revoke(id, own);
  return jsonResponse(200, { lease: String(id), revision });
}

export function leaseIn({ rest, parameters }: Query): bigint {
  new Parameters(parameters).finish();
  if (!/^\d{1,20}$/u.test(rest)) {
    throw new HttpError("DT_HTTP_REQUEST", "the path must end with a lease id");
  }
  return BigInt(rest);
}
