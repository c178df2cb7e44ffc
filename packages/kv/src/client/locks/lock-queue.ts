import { randomBytes } from "node:crypto";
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
 * One who waits has a key of its own, which goes with its lease: the name, this, and the id of the lease. No name has it, so that
 * the queue of one is never a part of another's.
 */
const MARK = "@lock-";

/** The first place in a queue. */
export interface LockGrant {
  readonly key: string;
  readonly lease: HeldLease;
  /** Revision that has created the key: higher than that of every holder before. */
  readonly token: number;
}

interface QueuePosition {
  readonly token: number;
  /** Whose key has to go first; null for nobody. */
  readonly ahead: string | null;
  /** Behind the one ahead it is this one's turn. */
  readonly isNext: boolean;
  /** Of what this was read from. */
  readonly revision: number;
}

export interface QueueOptions {
  readonly value: ValueInput;
  readonly ttlMs: number;
  readonly signal: AbortSignal | undefined;
}

/** All who want a name, in the order in which their keys were created. The first one has it. */
export class LockQueue {
  /** What the keys of all begin with. */
  readonly prefix: string;
  readonly #kv: KvClient;

  constructor(kv: KvClient, name: string) {
    if (typeof name !== "string" || name.includes(MARK)) {
      throw malformed(`the name of a lock is a text without ${MARK}`);
    }
    this.#kv = kv;
    this.prefix = `${name}${MARK}`;
  }

  /**
   * Resolves when this client is the first; with null, when somebody else is and `mayWait` is false. Rejects when the signal
   * is aborted. Whoever loses the lease or the key while waiting begins anew, at the end.
   */
  async enter(options: QueueOptions, mayWait: boolean): Promise<LockGrant | null> {
    for (;;) {
      const { ttlMs, signal, value } = options;
      const id = randomBytes(8).readBigUInt64BE() >> 1n || 1n;
      const key = `${this.prefix}${id.toString(16).padStart(16, "0")}`;
      const put: TxnPut = { op: "put", key, value, lease: id, ifAbsent: true };
      const holding = this.#kv.leases.hold(ttlMs, { id, signal });
      // It leaves with the request for the lease, and arrives behind it.
      const joining = this.#look(key, put, signal).catch(() => null);
      const lease = await holding.catch((error: unknown) => {
        // It may be there all the same, and keep others waiting.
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
        // Its key goes at once, or when nobody renews the lease.
        await lease.release().catch(() => undefined);
        if (signal?.aborted === true || !(lease.signal.aborted || isUnknownLease(error))) {
          throw error;
        }
      }
    }
  }

  /** Who has the name; null when nobody has. */
  async first(signal?: AbortSignal): Promise<KvEntry | null> {
    const { results } = await this.#kv.txn({ success: [this.#list(1, false)] }, { signal });
    return entriesOf(results[0])[0] ?? null;
  }

  /** A request whose answer was lost is repeated: the key is there once. */
  async #join(key: string, put: TxnPut, signal: AbortSignal): Promise<QueuePosition> {
    for (;;) {
      try {
        return await this.#look(key, put, signal);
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
      const isGone = await this.#gone(position.ahead, position.revision, signal);
      if (isGone && position.isNext) {
        // Somebody may have deleted the key by hand.
        const own = await this.#kv.get(key, { signal });
        if (own?.createRevision !== position.token) {
          throw rejection(Rejection.leaseUnknown, key);
        }
        return true;
      }
      position = await this.#look(key, null, signal);
    }
    return true;
  }

  /** Resolves with false when the history has forgotten what became of the key: whoever asks again will see. */
  async #gone(key: string, revision: number, signal: AbortSignal): Promise<boolean> {
    try {
      const watch = await this.#kv.watch(key, { only: "deletes", from: revision + 1, signal });
      const { done } = await watch.next();
      watch.close();
      return done !== true;
    } catch (error) {
      if (!(error instanceof Error && isCompacted(error))) {
        throw error;
      }
      return false;
    }
  }

  async #look(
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

  /** Somebody stands on both sides: all have to be looked at. */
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

/** A tree takes keys with and without a slash before them, and answers without it. */
function isSame(entry: KvEntry, key: string): boolean {
  return entry.key === key || `/${entry.key}` === key;
}

/** Of a key that is gone, too. */
function isUnknownLease(error: unknown): boolean {
  return error instanceof KvError && error.code === rejectionCode(Rejection.leaseUnknown);
}

function entriesOf(result: TxnOperationResult | undefined): readonly KvEntry[] {
  return result?.op === "list" ? result.entries : [];
}
