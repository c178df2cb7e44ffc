import type { HostPort } from "@dt/cluster";
import { errorCode, formatAddress } from "@dt/cluster/internal";
import type { ClusterSearch } from "@dt/raft/internal";
import { RpcClient } from "@dt/rpc";
import type { LookupFunction } from "node:net";
import type { Logger } from "pino";
import type { ServerConfig } from "../config/server-config.ts";
import type { Security } from "../security/security.ts";
import { askSeed } from "./seed.ts";

const FIRST_RESPONSE_MS = 1000;
const WARNING_INTERVAL_MS = 30_000;

/** Looks for a later node at `cluster.seed`. While the seed cannot be asked, no cluster is founded. */
export function seedSearch(
  config: ServerConfig,
  security: Security,
  logger: Logger,
): ClusterSearch {
  const { clusterId, members, seed } = config;
  const clientOf = ({ host, port }: HostPort, lookup: LookupFunction): RpcClient =>
    new RpcClient({
      ...security.clientOptions,
      address: { host, port },
      identity: { clusterId },
      lookup,
      firstResponseTimeoutMs: FIRST_RESPONSE_MS,
    });
  let warnedMs = -Infinity;
  return async (isLast, signal) => {
    const { hasLaterNode, errors } = await askSeed(config, clientOf, isLast, signal);
    if (hasLaterNode || errors.length === 0) {
      return hasLaterNode ? "found" : "none";
    }
    const unverified = errors.find((each) => errorCode(each) === "DT_RPC_TLS");
    // An only pod may not reach itself through a Service.
    const isWaiting = members.length > 1 || unverified !== undefined;
    if (isLast && performance.now() - warnedMs >= WARNING_INTERVAL_MS) {
      warnedMs = performance.now();
      const advice =
        unverified === undefined ? "" : `; the certificates must include ${seed?.host}`;
      logger.warn(
        { error: unverified ?? errors[0], seed: seed && formatAddress(seed), isWaiting },
        `cannot ask cluster.seed for an existing cluster${advice}`,
      );
    }
    return isWaiting ? "unknown" : "none";
  };
}
