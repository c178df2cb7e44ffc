import type { LookupAddress } from "node:dns";
import { addAbortListener } from "node:events";
import { isIP, type LookupFunction } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import type { HostPort } from "@dt/cluster";
import type { RpcClient } from "@dt/rpc";
import { createLookup } from "@dt/rpc/internal";
import type { ServerConfig } from "../config/server-config.ts";

/** A load balancer or a name server picks a random node each time. These tries miss one of four with a probability of 1 in a million. */
const TRIES = 48;
/** A slow name counts as complete once this many lookups have each listed all known addresses. */
const CONSTANT_LOOKUPS = 4;
/** A lookup that times out can use up `SEED_MS` alone. */
const FAILED_LOOKUPS = 2;
const RETRY_MS = 100;
const SEED_MS = 5000;
/** How long failed lookups are repeated once the name has resolved. Giving up early could miss a node. */
const RESOLVED_MS = 120_000;

interface SeedResult {
  readonly hasLaterNode: boolean;
  /** Empty unless the lookups have failed, or no connection has succeeded. */
  readonly errors: readonly unknown[];
}

/**
 * Asks whether `cluster.seed` reaches a node that is not an initial member. Such a node can outlive the data of all initial members.
 * It connects to every address of the name. With `isThorough`, it also repeats the lookup and the connections.
 */
export async function askSeed(
  { seed, members, clusterId }: ServerConfig,
  clientOf: (address: HostPort, lookup: LookupFunction) => RpcClient,
  isThorough: boolean,
  signal: AbortSignal,
): Promise<SeedResult> {
  if (seed === undefined) {
    return { hasLaterNode: false, errors: [] };
  }
  const found = { hasLaterNode: false, isReached: false, errors: [] as unknown[] };
  const ask = async (address: LookupAddress): Promise<void> => {
    // The client keeps the seed's name, because TLS verifies it.
    await using client = clientOf(seed, (_host, { all }, done) =>
      process.nextTick(done, null, all === true ? [address] : address.address, address.family),
    );
    await client.awaitConnection({ timeoutMs: SEED_MS });
    const peer = client.connection?.peer;
    found.isReached = true;
    found.hasLaterNode ||=
      peer?.clusterId === clusterId &&
      peer.nodeId !== 0 &&
      members.every(({ nodeId }) => nodeId !== peer.nodeId);
  };
  const onError = (error: unknown): void => void found.errors.push(error);
  const tries = isThorough ? TRIES : 1;
  const asked = new Map<string, Promise<unknown>>();
  const failures: unknown[] = [];
  for (
    let lookups = 1, varies = false, spentMs = 0;
    lookups <= tries && !found.hasLaterNode;
    lookups++
  ) {
    const limitMs = asked.size === 0 ? SEED_MS : RESOLVED_MS;
    const answer = await lookUp(seed.host, isThorough ? limitMs : 0, signal).catch(
      (error: unknown) => void failures.push(error),
    );
    if (answer === undefined) {
      break;
    }
    const { addresses, durationMs } = answer;
    for (const each of addresses.filter(({ address }) => !asked.has(address))) {
      const length = Math.ceil(tries / addresses.length);
      asked.set(each.address, Promise.all(Array.from({ length }, () => ask(each).catch(onError))));
    }
    // A name server that omits a known address may also omit unknown ones.
    varies ||= addresses.length < asked.size;
    spentMs += durationMs;
    if (!varies && lookups >= CONSTANT_LOOKUPS && spentMs >= SEED_MS) {
      break;
    }
  }
  await Promise.all(asked.values());
  signal.throwIfAborted();
  const errors = [...failures, ...(found.isReached ? [] : found.errors)];
  return { hasLaterNode: found.hasLaterNode, errors };
}

/** Repeats a lookup that fails, unless `limitMs` is 0. `durationMs` is that of the successful one. */
async function lookUp(
  host: string,
  limitMs: number,
  signal: AbortSignal,
): Promise<{ addresses: LookupAddress[]; durationMs: number }> {
  const endMs = performance.now() + limitMs;
  for (let lookups = 1; ; lookups++) {
    const startMs = performance.now();
    try {
      return {
        addresses: await addressesOf(host, signal),
        durationMs: performance.now() - startMs,
      };
    } catch (error) {
      if (limitMs === 0 || (lookups >= FAILED_LOOKUPS && performance.now() >= endMs)) {
        throw error;
      }
    }
    await sleep(RETRY_MS, null, { signal });
  }
}

/** Waits as long as the resolver does, and never returns an earlier result. */
async function addressesOf(host: string, signal: AbortSignal): Promise<LookupAddress[]> {
  if (isIP(host) !== 0) {
    return [{ address: host, family: isIP(host) }];
  }
  const { promise, resolve, reject } = Promise.withResolvers<LookupAddress[]>();
  using _listener = addAbortListener(signal, () => reject(signal.reason));
  createLookup()(host, { all: true }, (error, addresses) =>
    error ? reject(error) : resolve(addresses as LookupAddress[]),
  );
  return await promise;
}
