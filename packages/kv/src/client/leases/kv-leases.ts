import { randomBytes } from "node:crypto";
import {
  decodeLeaseInfos,
  decodeRemaining,
  encodeGrant,
  encodeLeaseIds,
  encodeRevoke,
  LeaseAction,
  MAX_LEASES,
  type LeaseInfo,
} from "../../command/lease.ts";
import { KvCommand } from "../../command/numbers.ts";
import { decodeRevision } from "../../command/write/put.ts";
import type { KvError } from "../../errors.ts";
import { Rejection } from "../../rejection.ts";
import { MAX_TTL_MS, MIN_TTL_MS, NO_LEASE } from "../../store/leases.ts";
import { malformed, rejection } from "../client-check.ts";
import type { KvCallOptions } from "../client-options.ts";
import type { GroupCalls } from "../group-calls.ts";
import { HeldLeases, type HeldLease } from "./held-leases.ts";

export interface GrantOptions extends KvCallOptions {
  /** 64 bits of your own, not 0. Default: random ones. */
  readonly id?: bigint | undefined;
}

/**
 * Leases of a group. What was stored with one goes when it ends, all of it in one write: after `ttlMs` without a renewal, or
 * when it is revoked.
 */
export class KvLeases {
  readonly #calls: GroupCalls;
  readonly #held: HeldLeases = new HeldLeases((ids, timeoutMs) => this.renew(ids, { timeoutMs }));

  constructor(calls: GroupCalls) {
    this.#calls = calls;
  }

  /** A lease that is renewed until it is released, or lost: then its `signal` is aborted. `ttlMs` is 1 second to 366 days. */
  async hold(ttlMs: number, options?: GrantOptions): Promise<HeldLease> {
    const sinceMs = performance.now();
    const id = await this.grant(ttlMs, options);
    return this.#held.add(id, ttlMs, sinceMs, () => this.revoke(id));
  }

  /** A lease that others renew. Resolves with its id. */
  async grant(ttlMs: number, options?: GrantOptions): Promise<bigint> {
    const { id = randomId() } = options ?? {};
    await this.#calls.call(
      badId(id) ?? badTtl(ttlMs),
      KvCommand.lease,
      encodeGrant,
      { id, ttlMs },
      decodeRevision,
      this.#calls.kinds.write,
      options,
    );
    return id;
  }

  /** Ends a lease now. Resolves with the revision of what went with it, 0 when that was nothing. */
  revoke(id: bigint, options?: KvCallOptions): Promise<number> {
    return this.#calls.call(
      badId(id),
      KvCommand.lease,
      encodeRevoke,
      { id },
      this.#calls.responses.write,
      this.#calls.kinds.write,
      options,
    );
  }

  /** Gives leases their whole time again. Resolves with the milliseconds that each has left, 0 for one that is not there. */
  renew(ids: readonly bigint[], options?: KvCallOptions): Promise<readonly number[]> {
    return this.#calls.call(
      badIds(ids),
      KvCommand.lease,
      encodeLeaseIds,
      { action: LeaseAction.renew, ids },
      decodeRemaining,
      this.#calls.kinds.read,
      options,
    );
  }

  /** What there is of these leases, with their keys; without ids all leases, without keys. */
  list(ids: readonly bigint[] = [], options?: KvCallOptions): Promise<readonly LeaseInfo[]> {
    return this.#calls.call(
      badIds(ids),
      KvCommand.lease,
      encodeLeaseIds,
      { action: LeaseAction.list, ids },
      decodeLeaseInfos,
      this.#calls.kinds.read,
      options,
    );
  }
}

function randomId(): bigint {
  // Positive also where 64 bits have a sign.
  return (randomBytes(8).readBigUInt64BE() >> 1n) | 1n;
}

function badIds(ids: readonly bigint[]): KvError | null {
  if (!Array.isArray(ids)) {
    return malformed("the ids are no array");
  }
  if (ids.length > MAX_LEASES) {
    return rejection(Rejection.batchTooLarge);
  }
  return ids.reduce<KvError | null>((error, id) => error ?? badId(id), null);
}

function badId(id: bigint): KvError | null {
  return typeof id === "bigint" && id > NO_LEASE && id === BigInt.asUintN(64, id)
    ? null
    : malformed(`${String(id)} is not the id of a lease, a bigint of 64 bits above 0`);
}

function badTtl(ttlMs: number): KvError | null {
  return Number.isInteger(ttlMs) && ttlMs >= MIN_TTL_MS && ttlMs <= MAX_TTL_MS
    ? null
    : rejection(Rejection.leaseTtl);
}
