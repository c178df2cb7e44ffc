import type { KvCallOptions, KvHeader } from "@dt/kv";
import type { HttpResponse } from "../response.ts";
import type { Query } from "../route.ts";

/** The options for every tree call of one request. */
export type OwnOptions = Required<Pick<KvCallOptions, "signal" | "onHeader">>;

/** Runs a handler, and adds headers that identify the cluster member that served the call. */
export async function withHeader(
  { signal }: Query,
  run: (own: OwnOptions) => Promise<HttpResponse>,
): Promise<HttpResponse> {
  const headers: KvHeader[] = [];
  const response = await run({ signal, onHeader: (header) => headers.push(header) });
  const last = headers.at(-1);
  return last === undefined
    ? response
    : { ...response, headers: { ...headerFields(last), ...response.headers } };
}

function headerFields({ clusterId, memberId, revision, term }: KvHeader): Record<string, string> {
  return {
    "Dt-Cluster-Id": encodeURIComponent(clusterId),
    "Dt-Member-Id": String(memberId),
    ...(revision === null ? {} : { "Dt-Store-Revision": String(revision) }),
    ...(term === null ? {} : { "Dt-Raft-Term": String(term) }),
  };
}
