// Hot path: per subscriber and change. Bench: apps/bench live-reads.
import { hash } from "node:crypto";
import { ReadMode } from "../definition/description.ts";
import { LIMIT, Rejection } from "../errors.ts";
import type { ShardContext } from "./shard-context.ts";
import type { Route, Shard } from "./shard.ts";
import type { ReadContext } from "../definition/service.ts";

const MAX_SUBSCRIBERS = 50_000;
const MAX_QUERIES = 10_000;
const MAX_INPUT_BYTES = 16 << 10;
/** Half of a stream's window, which is the largest message that a client accepts. */
const MAX_RESULT_BYTES = 512 << 10;
/** After an evaluation, the next ones wait as long as it took, within these bounds. That leaves time for writes. */
const MIN_REST_MS = 10;
const MAX_REST_MS = 1000;
/** A long round runs in slices of this time, and pauses after each for as long as it took. */
const SLICE_MS = 10;

/** Receives the results of a live read. Neither method may throw or wait. */
export interface Subscriber extends ReadContext {
  /** Identifies the last result. Only `LiveReads` uses it. */
  digest: string;
  send(result: Buffer): void;
  /** Must end the subscription. */
  fail(error: unknown): void;
}

/** A read with one input. */
interface Query {
  readonly route: Route;
  readonly input: Buffer;
  readonly subscribers: Set<Subscriber>;
  /** The read has looked at its caller or its metadata, so different callers cannot share a result. */
  usesCaller: boolean;
  isRunning: boolean;
}

/**
 * Evaluates the subscribed reads on the leader after each change. Each evaluation is a linearizable read that starts after its
 * subscribers have joined and after the previous one has ended. So results never go backwards, also on another leader.
 */
export class LiveReads {
  readonly #context: ShardContext;
  readonly #shard: Shard;
  readonly #queries = new Map<string, Query>();
  readonly #outdated = new Set<Query>();
  /** The confirmed reads that wait for a slice, oldest first. */
  readonly #ready = new Map<() => void, Query>();
  #isSlicing = false;
  /** The sum of all pauses after slices. */
  #pausedMs = 0;
  #count = 0;
  #isLeading = false;
  #hasChanged = false;
  #isScheduled = false;
  #restUntilMs = -Infinity;

  constructor(context: ShardContext, shard: Shard) {
    this.#context = context;
    this.#shard = shard;
    context.replica.changeListeners.push(() => {
      if (this.#count > 0) {
        this.#hasChanged = true;
        this.#schedule();
      }
    });
  }

  /** A leader that loses its quorum steps down, so subscribers never stay on a node that misses changes. */
  onLeading(term: number | null): void {
    this.#isLeading = term !== null;
    if (term === null && this.#count > 0) {
      const error = this.#context.retry();
      this.#queries.forEach(({ subscribers }) => subscribers.forEach((each) => each.fail(error)));
    }
  }

  /** Returns the function that ends the subscription. Throws DT_RAFT_NOT_LEADER or DT_SERVICE_LIMIT. */
  subscribe(route: Route, input: Buffer, subscriber: Subscriber): () => void {
    if (!this.#isLeading) {
      throw this.#context.retry();
    }
    if (input.length > MAX_INPUT_BYTES) {
      throw new Rejection(LIMIT, "the input of a live read exceeds 16 KiB");
    }
    const key = `${JSON.stringify(route.name)} ${input.toString("latin1")}`;
    const known = this.#queries.get(key);
    if (
      this.#count >= MAX_SUBSCRIBERS ||
      (known === undefined && this.#queries.size >= MAX_QUERIES)
    ) {
      const message = `a shard serves at most ${MAX_SUBSCRIBERS} live reads with ${MAX_QUERIES} different inputs`;
      throw new Rejection(LIMIT, message);
    }
    const query = known ?? {
      route,
      input: Buffer.from(input),
      subscribers: new Set(),
      usesCaller: false,
      isRunning: false,
    };
    this.#queries.set(key, query);
    query.subscribers.add(subscriber);
    this.#count++;
    this.#outdated.add(query);
    this.#schedule();
    return () => {
      if (query.subscribers.delete(subscriber)) {
        this.#count--;
        if (query.subscribers.size === 0) {
          this.#queries.delete(key);
          this.#outdated.delete(query);
        }
      }
    };
  }

  #schedule(): void {
    if (!this.#isScheduled) {
      this.#isScheduled = true;
      this.#context.after(Math.max(0, this.#restUntilMs - this.#context.nowMs()), this.#startAll);
    }
  }

  readonly #startAll = (): void => {
    this.#isScheduled = false;
    if (this.#context.nowMs() < this.#restUntilMs) {
      this.#schedule();
      return;
    }
    if (this.#hasChanged) {
      this.#hasChanged = false;
      this.#queries.forEach((query) => this.#outdated.add(query));
    }
    for (const query of this.#outdated) {
      if (!query.isRunning) {
        this.#outdated.delete(query);
        void this.#update(query);
      }
    }
  };

  #pace(query: Query, read: () => void): void {
    this.#ready.set(read, query);
    if (!this.#isSlicing) {
      this.#isSlicing = true;
      this.#context.group.clock.defer(this.#runSlice);
    }
  }

  readonly #runSlice = (): void => {
    const startMs = this.#context.nowMs();
    for (const [read, { subscribers }] of this.#ready) {
      this.#ready.delete(read);
      if (subscribers.size > 0) {
        read();
      }
      const ms = this.#context.nowMs() - startMs;
      if (ms >= SLICE_MS) {
        this.#pausedMs += ms;
        this.#context.after(ms, this.#runSlice);
        return;
      }
    }
    this.#isSlicing = false;
  };

  /** Never rejects. */
  async #update(query: Query): Promise<void> {
    const startMs = this.#context.nowMs();
    const pausedMs = this.#pausedMs;
    const subscribers = [...query.subscribers];
    query.isRunning = true;
    if (query.usesCaller || !(await this.#evaluate(query, subscribers, true))) {
      const byCaller = Map.groupBy(subscribers, ({ caller, metadata }) =>
        JSON.stringify([caller, metadata]),
      );
      await Promise.all(Array.from(byCaller.values(), (own) => this.#evaluate(query, own, false)));
    }
    query.isRunning = false;
    const nowMs = this.#context.nowMs();
    // A slice and its pause need no further rest.
    const tookMs = nowMs - startMs - 2 * (this.#pausedMs - pausedMs);
    const restMs = Math.min(Math.max(tookMs, MIN_REST_MS), MAX_REST_MS);
    this.#restUntilMs = Math.max(this.#restUntilMs, nowMs + restMs);
    if (this.#outdated.has(query)) {
      this.#schedule();
    }
  }

  /** Runs the read as the first subscriber. Returns false and sends nothing if `mayMixCallers` and the read has used the caller. */
  async #evaluate(
    query: Query,
    subscribers: readonly Subscriber[],
    mayMixCallers: boolean,
  ): Promise<boolean> {
    const { caller, metadata } = subscribers[0] as Subscriber;
    const context = {
      get caller(): string {
        query.usesCaller = true;
        return caller;
      },
      get metadata(): ReadContext["metadata"] {
        query.usesCaller = true;
        return metadata;
      },
    };
    const outcome = await this.#shard
      .invoke(query.route, ReadMode.leader, query.input, caller, {
        context,
        pace: (read) => this.#pace(query, read),
      })
      .then(toResult)
      .catch((error: unknown) => ({ error }));
    if (mayMixCallers && query.usesCaller) {
      return false;
    }
    for (const subscriber of subscribers) {
      if ("error" in outcome) {
        subscriber.fail(outcome.error);
      } else if (subscriber.digest !== outcome.digest) {
        subscriber.digest = outcome.digest;
        subscriber.send(outcome.bytes);
      }
    }
    return true;
  }
}

/** Only the digest is kept, so that idle subscriptions hold no results. */
function toResult(json: string | Buffer): { readonly bytes: Buffer; readonly digest: string } {
  const bytes = Buffer.from(json);
  if (bytes.length > MAX_RESULT_BYTES) {
    throw new Rejection(LIMIT, "the result of a live read exceeds 512 KiB");
  }
  return { bytes, digest: hash("sha256", bytes, "base64") };
}
