import { KvError, type KvClient } from "@dt/kv";
import { HttpError } from "../http-error.ts";
import { Parameters } from "../parameters.ts";
import { jsonResponse, type HttpResponse } from "../response.ts";
import type { Query } from "../route.ts";
import type { OwnOptions } from "./response-header.ts";

/** Throws DT_KV_DENIED for a key that the caller may not write. */
type CheckWrite = (key: string) => void;

/** A lease for `ttlMs`, which the cluster judges: what is no time that a lease can live is refused by its own code. */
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

/** The id alone is enough, as it is for other clients. */
export async function renewLease(
  tree: KvClient,
  query: Query,
  own: OwnOptions,
): Promise<HttpResponse> {
  const id = leaseIn(query);
  const [remainingMs = 0] = await tree.leases.renew([id], own);
  if (remainingMs === 0) {
    const reason = "there is no such lease, or no longer";
    throw new KvError({ code: "DT_KV_LEASE_UNKNOWN", reason });
  }
  return jsonResponse(200, { lease: String(id), remainingMs });
}

/** Whoever ends a lease deletes its keys. */
export async function revokeLease(
  tree: KvClient,
  query: Query,
  own: OwnOptions,
  checkWrite: CheckWrite,
): Promise<HttpResponse> {
  const id = leaseIn(query);
  for (const { keys } of await tree.leases.list([id], own)) {
    keys.forEach(checkWrite);
  }
  const revision = await tree.leases.revoke(id, own);
  return jsonResponse(200, { lease: String(id), revision });
}

function leaseIn({ rest, parameters }: Query): bigint {
  new Parameters(parameters).finish();
  if (!/^\d{1,20}$/u.test(rest)) {
    throw new HttpError("DT_HTTP_REQUEST", "the path ends with the digits of a lease");
  }
  return BigInt(rest);
}
