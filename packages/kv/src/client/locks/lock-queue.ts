import { randomBytes } from "node:crypto";
import { isError } from "@dt/codec/internal";
import type { ValueInput } from "../../command/key-field.ts";
import type { KvEntry } from "../../command/read/list.ts";
import type { TxnOperationResult } from "../../command/txn/txn-response.ts";
import type { TxnList, TxnPut } from "../../command/txn/txn-request.ts";
import { KvError } from "../../errors.ts";
import { Rejection, rejectionCode } from "../../rejection.ts";
import { malformed, rejection } from "../client-check.ts";
import type { KvClient } from "../kv-client.ts";
import type { HeldLease } from "../leases/held-leases.ts";
import { isCompacted } from "../watch/watch-failure.ts";

/**
 * Each waiter has a leased key that consists of the lock name, this marker and the lease ID. Names
 * cannot contain the marker, so the queues of different locks never overlap.
 */
const MARK = "@lock-";

/** The head of a lock queue. */
export interface LockGrant {
  readonly key: string;
  readonly lease: HeldLease;
  /** The create revision of the key, which is higher than that of every previous holder. */
  readonly token: number;
}

interface QueuePosition {
  readonly token: number;
  /** The key directly ahead in the queue, or null at the head. */
  readonly ahead: string | null;
  /** The key ahead is the holder, so this waiter is next. */
  readonly isNext: boolean;
  /** The revision at which the position was read. */
  readonly revision: number;
}

export interface QueueOptions {
  readonly value: ValueInput;
  readonly ttlMs: number;
  readonly signal: AbortSignal | undefined;
}

/** The contenders for a lock, ordered by the create revision of their keys. The first one holds the lock. */
export class LockQueue {
  /** The common prefix of all contenders' keys. */
  readonly prefix: string;
  readonly #kv: KvClient;

  constructor(kv: KvClient, name: string) {
    if (typeof name !== "string" || name.includes(MARK)) {
      throw malformed(`a lock name must be a string that does not contain ${MARK}`);
    }
    this.#kv = kv;
    this.prefix = `${name}${MARK}`;
  }

  /**
   * Resolves when this client is first in the queue, or with null if it is not and `mayWait` is false. Rejects
   * when the signal is aborted. A waiter that loses its lease or key rejoins at the end of the queue.
   */
  async enter(options: QueueOptions, mayWait: boolean): Promise<LockGrant | null> {
    for (;;) {
      const { ttlMs, signal, value } = options;
      const id = randomBytes(8).readBigUInt64BE() >> 1n || 1n;
      const key = `${this.prefix}${id.toString(16).padStart(16, "0")}`;
      const put: TxnPut = { op: "put", key, value, lease: id, ifAbsent: true };
      const holding = this.#kv.leases.hold(ttlMs, { id, signal });
      // Pipelined: this request is sent with the lease grant and arrives after it.
      const joining = this.#readPosition(key, put, signal).catch(() => null);
      const lease = await holding.catch((error: unknown) => {
        // The grant may have succeeded, and the lease would then block other waiters.
        void this.#kv.leases.revoke(id).catch(() => undefined);
        throw error;
      });
      const either = signal === undefined ? lease.signal : AbortSignal.any([lease.signal, signal]);
      try {
        const position = (await joining) ?? (await this.#join(key, put, either));
        if (position.ahead === null || (mayWait && (await this.#wait(key, position, either)))) {
          return { key, lease, token: position.token };
        }
        await lease.release();
        return null;
      } catch (error) {
        // If the release fails, the key is deleted when the lease expires.
        await lease.release().catch(() => undefined);
        if (signal?.aborted === true || !(lease.signal.aborted || isUnknownLease(error))) {
          throw error;
        }
      }
    }
  }

  /** Returns the holder's entry, or null if the lock is free. */
  async first(signal?: AbortSignal): Promise<KvEntry | null> {
    const { results } = await this.#kv.txn({ success: [this.#list(1, false)] }, { signal });
    return entriesOf(results[0])[0] ?? null;
  }

  /** Retries after a lost response. This is safe because the put uses `ifAbsent`. */
  async #join(key: string, put: TxnPut, signal: AbortSignal): Promise<QueuePosition> {
    for (;;) {
      try {
        return await this.#readPosition(key, put, signal);
      } catch (error) {
        const mayHaveExecuted = (error as { readonly mayHaveExecuted?: boolean }).mayHaveExecuted;
        if (signal.aborted || mayHaveExecuted !== true) {
          throw error;
        }
      }
    }
  }

  /** Resolves with true when it is this client's turn. */
  async #wait(key: string, first: QueuePosition, signal: AbortSignal): Promise<true> {
    let position = first;
    while (position.ahead !== null) {
      const isGone = await this.#waitForDelete(position.ahead, position.revision, signal);
      if (isGone && position.isNext) {
        // The key may have been deleted manually.
        const own = await this.#kv.get(key, { signal });
        if (own?.createRevision !== position.token) {
          throw rejection(Rejection.leaseUnknown, key);
        }
        return true;
      }
      position = await this.#readPosition(key, null, signal);
    }
    return true;
  }

  /** Waits until the key is deleted. Resolves with false if the history was compacted; the caller then reads again. */
  async #waitForDelete(key: string, revision: number, signal: AbortSignal): Promise<boolean> {
    try {
      const watch = await this.#kv.watch(key, { only: "deletes", from: revision + 1, signal });
      const { done } = await watch.next();
      watch.close();
      return done !== true;
    } catch (error) {
      if (!(isError(error) && isCompacted(error))) {
        throw error;
      }
      return false;
    }
  }

  async #readPosition(
    key: string,
    put: TxnPut | null,
    signal: AbortSignal | undefined,
  ): Promise<QueuePosition> {
    const lists = [this.#list(1, false), this.#list(2, true)];
    const success = put === null ? lists : [put, ...lists];
    const { results, revision } = await this.#kv.txn({ success }, { signal });
    const [first] = entriesOf(results.at(-2));
    const [last, before] = entriesOf(results.at(-1));
    if (first !== undefined && isSame(first, key)) {
      return { token: first.node.createRevision, ahead: null, isNext: false, revision };
    }
    if (last !== undefined && before !== undefined && isSame(last, key)) {
      const { createRevision } = last.node;
      const isNext = before.key === first?.key;
      return { token: createRevision, ahead: before.key, isNext, revision };
    }
    return this.#search(key, signal);
  }

  /** Scans the whole queue. Needed when this key is neither the first nor the last. */
  async #search(key: string, signal: AbortSignal | undefined): Promise<QueuePosition> {
    const { results, revision } = await this.#kv.txn(
      { success: [this.#list(0, false)] },
      { signal },
    );
    const entries = entriesOf(results[0]);
    const at = entries.findIndex((entry) => isSame(entry, key));
    const own = entries[at];
    if (own === undefined) {
      throw rejection(Rejection.leaseUnknown, key);
    }
    const ahead = entries[at - 1]?.key ?? null;
    return { token: own.node.createRevision, ahead, isNext: at === 1, revision };
  }

  #list(limit: number, descending: boolean): TxnList {
    const range = { prefix: this.prefix };
    return { op: "list", range, limit, sortBy: "createRevision", descending };
  }
}

/** A tree accepts keys with a leading slash but returns them without it. */
function isSame(entry: KvEntry, key: string): boolean {
  return entry.key === key || `/${entry.key}` === key;
}

/** The queue also reports a deleted key with this code. */
function isUnknownLease(error: unknown): boolean {
  return error instanceof KvError && error.code === rejectionCode(Rejection.leaseUnknown);
}

function entriesOf(result: TxnOperationResult | undefined): readonly KvEntry[] {
  return result?.op === "list" ? result.entries : [];
}
