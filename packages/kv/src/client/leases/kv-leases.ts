import { randomBytes } from "node:crypto";
import { ANY } from "@dt/codec/internal";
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
import { type KvError, checker } from "../../errors.ts";
import { Rejection } from "../../rejection.ts";
import { MAX_TTL_MS, MIN_TTL_MS, NO_LEASE } from "../../store/leases.ts";
import { malformed, rejection } from "../client-check.ts";
import type { KvCallOptions } from "../client-options.ts";
import type { GroupCalls } from "../group-calls.ts";
import { HeldLeases, type HeldLease } from "./held-leases.ts";
import { KV_CALL_RULES } from "../option-rules.ts";

/** Options of `KvLeases.grant` and `KvLeases.hold`. */
export interface GrantOptions extends KvCallOptions {
  /** A non-zero 64-bit lease ID. Default: a random ID. */
  readonly id?: bigint | undefined;
}

/**
 * The leases of a group. A lease ends when it is revoked or is not renewed for `ttlMs`. All keys
 * attached to it are then deleted in one write.
 */
export class KvLeases {
  readonly #calls: GroupCalls;
  readonly #maxTtlMs: number;
  readonly #held: HeldLeases = new HeldLeases((ids, timeoutMs) => this.renew(ids, { timeoutMs }));

  constructor(calls: GroupCalls, maxTtlMs: number = MAX_TTL_MS) {
    this.#maxTtlMs = maxTtlMs;
    this.#calls = calls;
  }

  /**
   * Grants a lease and renews it until it is released. If the lease is lost, its `signal` is aborted.
   * `ttlMs` ranges from 1 second to 366 days. A client renews all its leases in one message.
   */
  async hold(ttlMs: number, options?: GrantOptions): Promise<HeldLease> {
    const sinceMs = performance.now();
    const id = await this.grant(ttlMs, options);
    return this.#held.add(id, ttlMs, sinceMs, () => this.revoke(id));
  }

  /** Grants a lease that the caller must renew. Resolves with its ID. */
  async grant(ttlMs: number, options?: GrantOptions): Promise<bigint> {
    checker.checkOptions(options, { ...KV_CALL_RULES, id: ANY });
    const { id = randomId() } = options ?? {};
    await this.#calls.call(
      badId(id) ?? badTtl(ttlMs, this.#maxTtlMs),
      KvCommand.lease,
      encodeGrant,
      { id, ttlMs },
      decodeRevision,
      this.#calls.kinds.write,
      options,
    );
    return id;
  }

  /**
   * Revokes a lease. Resolves with the revision that deleted its keys, or 0 if it had none. It requires
   * write permission on all those keys.
   */
  revoke(id: bigint, options?: KvCallOptions): Promise<number> {
    const invalid = checker.errorIn(options, KV_CALL_RULES);
    if (invalid !== null) {
      return Promise.reject(invalid);
    }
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

  /**
   * Resets the TTL of each lease. Resolves with the remaining milliseconds of each, or 0 for an unknown
   * lease. It requires only the IDs, and no permission.
   */
  renew(ids: readonly bigint[], options?: KvCallOptions): Promise<readonly number[]> {
    const invalid = checker.errorIn(options, KV_CALL_RULES);
    if (invalid !== null) {
      return Promise.reject(invalid);
    }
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

  /**
   * Returns those of the given leases that exist, with their keys. Without IDs, returns all leases without
   * keys. With permissions enabled, it returns only the keys that the user may read, and their leases. A
   * lease without keys is returned only by ID, or to a user who may read all keys.
   */
  list(ids: readonly bigint[] = [], options?: KvCallOptions): Promise<readonly LeaseInfo[]> {
    const invalid = checker.errorIn(options, KV_CALL_RULES);
    if (invalid !== null) {
      return Promise.reject(invalid);
    }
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
  // The ID stays positive when read as a signed 64-bit integer.
  return (randomBytes(8).readBigUInt64BE() >> 1n) | 1n;
}

function badIds(ids: readonly bigint[]): KvError | null {
  if (!Array.isArray(ids)) {
    return malformed("ids must be an array");
  }
  if (ids.length > MAX_LEASES) {
    return rejection(Rejection.batchTooLarge);
  }
  return ids.reduce<KvError | null>((error, id) => error ?? badId(id), null);
}

function badId(id: bigint): KvError | null {
  return typeof id === "bigint" && id > NO_LEASE && id === BigInt.asUintN(64, id)
    ? null
    : malformed(`a lease ID must be a 64-bit bigint above 0, but is ${String(id)}`);
}

function badTtl(ttlMs: number, maxTtlMs: number): KvError | null {
  return Number.isInteger(ttlMs) && ttlMs >= MIN_TTL_MS && ttlMs <= maxTtlMs
    ? null
    : rejection(Rejection.leaseTtl);
}
