import type { ValueInput } from "../../command/key-field.ts";
import type { KvEntry } from "../../command/read/list.ts";
import { KvError } from "../../errors.ts";
import type { KvClient } from "../kv-client.ts";
import { acquireLock, type KvLock, type LockOptions } from "./kv-lock.ts";
import { LockQueue } from "./lock-queue.ts";

/** Who leads. */
export interface KvLeader {
  readonly key: string;
  /** What the leader has proclaimed. */
  readonly value: Buffer;
  /** Higher than that of every leader before. */
  readonly token: number;
}

/** An election by name: the candidates stand in a queue, and the first one leads. */
export class KvElection {
  readonly #kv: KvClient;
  readonly #name: string;
  readonly #queue: LockQueue;

  constructor(kv: KvClient, name: string) {
    this.#kv = kv;
    this.#name = name;
    this.#queue = new LockQueue(kv, name);
  }

  /** Resolves when this client leads, with `value` for all who look. */
  async campaign(value: ValueInput, options?: Omit<LockOptions, "value">): Promise<KvLeadership> {
    return new KvLeadership(
      this.#kv,
      await acquireLock(this.#kv, this.#name, { ...options, value }),
    );
  }

  /** Null when nobody leads. */
  async leader(): Promise<KvLeader | null> {
    const entry = await this.#queue.first();
    return entry === null ? null : leaderOf(entry);
  }

  /** The leader, and then every other one and what they proclaim; null while nobody leads. Ends with the signal. */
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

/** What a client has while it leads. */
export class KvLeadership implements AsyncDisposable {
  readonly #kv: KvClient;
  readonly #lock: KvLock;

  constructor(kv: KvClient, lock: KvLock) {
    this.#kv = kv;
    this.#lock = lock;
  }

  /** Higher than that of every leader before: what this one does elsewhere has to carry it. */
  get token(): number {
    return this.#lock.token;
  }

  /** Aborted when another one may lead. */
  get signal(): AbortSignal {
    return this.#lock.signal;
  }

  /** Tells all who look something else. Rejects with DT_KV_LOCK_LOST when this client leads no more. */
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

  /** Lets the next candidate lead. */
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
