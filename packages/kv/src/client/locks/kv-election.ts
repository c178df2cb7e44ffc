import type { ValueInput } from "../../command/key-field.ts";
import type { KvEntry } from "../../command/read/list.ts";
import { KvError } from "../../errors.ts";
import type { KvClient } from "../kv-client.ts";
import { acquireLock, type KvLock, type LockOptions } from "./kv-lock.ts";
import { LockQueue } from "./lock-queue.ts";

/** The current leader of an election. */
export interface KvLeader {
  /** The leader's key in the election queue. */
  readonly key: string;
  /** The value that the leader has proclaimed. */
  readonly value: Buffer;
  /** A fencing token, higher than that of every previous leader. */
  readonly token: number;
}

/** A named leader election. Candidates form a queue, and the first one is the leader. */
export class KvElection {
  readonly #kv: KvClient;
  readonly #name: string;
  readonly #queue: LockQueue;

  constructor(kv: KvClient, name: string) {
    this.#kv = kv;
    this.#name = name;
    this.#queue = new LockQueue(kv, name);
  }

  /** Resolves when this client becomes the leader. Other clients see `value` as the leader's value. */
  async campaign(value: ValueInput, options?: Omit<LockOptions, "value">): Promise<KvLeadership> {
    return new KvLeadership(
      this.#kv,
      await acquireLock(this.#kv, this.#name, { ...options, value }),
    );
  }

  /** Resolves with the current leader, or null if there is none. */
  async leader(): Promise<KvLeader | null> {
    const entry = await this.#queue.first();
    return entry === null ? null : leaderOf(entry);
  }

  /**
   * Yields the current leader, then every change of leader or value. Yields null while there is no
   * leader. Runs until the signal is aborted.
   */
  async *observe(signal?: AbortSignal): AsyncGenerator<KvLeader | null, void> {
    const candidates = new Map<string, KvLeader>();
    const options = { prefix: true, latest: true, signal } as const;
    let last: KvLeader | null | undefined;
    for await (const { events } of await this.#kv.watch(this.#queue.prefix, options)) {
      for (const { key, node } of events) {
        candidates.delete(key);
        if (node !== null) {
          candidates.set(key, leaderOf({ key, node }));
        }
      }
      const leader = firstOf(candidates.values());
      if (leader !== last) {
        last = leader;
        yield leader;
      }
    }
  }
}

/** The handle that a client holds while it leads an election. `await using` resigns. */
export class KvLeadership implements AsyncDisposable {
  readonly #kv: KvClient;
  readonly #lock: KvLock;

  constructor(kv: KvClient, lock: KvLock) {
    this.#kv = kv;
    this.#lock = lock;
  }

  /** A fencing token, higher than that of every previous leader. Send it with every request to an external system. */
  get token(): number {
    return this.#lock.token;
  }

  /** Aborted when leadership is lost. Another candidate may then lead. */
  get signal(): AbortSignal {
    return this.#lock.signal;
  }

  /** Updates the leader's value. Rejects with DT_KV_LOCK_LOST if this client is no longer the leader. */
  async proclaim(value: ValueInput): Promise<void> {
    const { guard, key } = this.#lock;
    const { isSuccess } = await this.#kv.txn({
      compare: [guard],
      success: [{ op: "put", key, value, keepLease: true }],
    });
    if (!isSuccess) {
      throw new KvError({ code: "DT_KV_LOCK_LOST", key });
    }
  }

  /** Gives up leadership to the next candidate. */
  resign(): Promise<void> {
    return this.#lock.release();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.resign();
  }
}

function leaderOf({ key, node }: KvEntry): KvLeader {
  const value = node.kind === "value" ? node.value : Buffer.alloc(0);
  return { key, value, token: node.createRevision };
}

function firstOf(candidates: Iterable<KvLeader>): KvLeader | null {
  let first: KvLeader | null = null;
  for (const candidate of candidates) {
    first = first === null || candidate.token < first.token ? candidate : first;
  }
  return first;
}
