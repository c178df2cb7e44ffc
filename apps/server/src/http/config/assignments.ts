import { setImmediate as nextTurn } from "node:timers/promises";
import type { NodeClient } from "@dt/cluster/internal";
import { readAssignment, type ReleaseKeys, type StoredAssignment } from "@dt/kv/internal";

/** A release wakes this many requests per turn of the event loop. */
const WAKES_PER_TURN = 500;

interface Waiter {
  /** The mod revision of the assignment that the request has seen. */
  readonly revision: number;
  readonly wake: () => void;
  readonly fail: (error: unknown) => void;
}

/** The one watch of a namespace, and the requests that wait on it. */
interface Feed {
  readonly waiters: Set<Waiter>;
  readonly closing: AbortController;
  /** The assignment's mod revision, or the revision at which it was absent. */
  revision: number;
}

/** Reads and watches each namespace once for all its requests. */
export class Assignments {
  readonly #client: NodeClient;
  /** The reads that start in the next turn. A read that has started may miss a write that a new request must see. */
  readonly #reads = new Map<string, Promise<StoredAssignment>>();
  readonly #feeds = new Map<string, Feed>();
  #waiting = 0;
  /** The requests that resume in the next turns, in order. */
  readonly #resuming: (() => void)[] = [];
  #isResuming = false;

  constructor(client: NodeClient) {
    this.#client = client;
  }

  /** The number of waiting requests. */
  get waiting(): number {
    return this.#waiting;
  }

  /** Resolves after the requests that a release has woken. A fleet asks again at once, which would delay its last instances. */
  afterWoken(): Promise<void> {
    return this.#isResuming
      ? new Promise((resolve) => void this.#resuming.push(resolve))
      : Promise.resolve();
  }

  /** Reads linearizably. */
  read(keys: ReleaseKeys): Promise<StoredAssignment> {
    let read = this.#reads.get(keys.namespace);
    if (read === undefined) {
      read = nextTurn().then(() => {
        this.#reads.delete(keys.namespace);
        return readAssignment(this.#client.tree, keys);
      });
      this.#reads.set(keys.namespace, read);
    }
    return read;
  }

  /** Resolves when an assignment is newer than its revision, after `ms`, or when the signal is aborted. Rejects if a watch fails. */
  async changed(
    namespaces: readonly ReleaseKeys[],
    revisions: readonly number[],
    ms: number,
    gone: AbortSignal,
  ): Promise<void> {
    const { promise, resolve, reject } = Promise.withResolvers<void>();
    const wake = (): void => resolve();
    const waits = namespaces.map((keys, i) => {
      const feed = this.#feeds.get(keys.namespace) ?? this.#open(keys);
      const waiter = { revision: revisions[i] ?? 0, wake, fail: reject };
      feed.waiters.add(waiter);
      return { keys, feed, waiter };
    });
    const isDue = gone.aborted || waits.some(({ feed, waiter }) => hasPassed(feed, waiter));
    const timer = setTimeout(wake, isDue ? 0 : ms);
    gone.addEventListener("abort", wake);
    this.#waiting++;
    try {
      await promise;
    } finally {
      this.#waiting--;
      clearTimeout(timer);
      gone.removeEventListener("abort", wake);
      for (const { keys, feed, waiter } of waits) {
        feed.waiters.delete(waiter);
        if (feed.waiters.size === 0) {
          this.#close(keys, feed);
        }
      }
    }
  }

  #open(keys: ReleaseKeys): Feed {
    const closing = new AbortController();
    const feed: Feed = { waiters: new Set(), closing, revision: 0 };
    this.#feeds.set(keys.namespace, feed);
    this.#follow(keys, feed).catch((error: unknown) => {
      this.#close(keys, feed);
      feed.waiters.forEach(({ fail }) => fail(error));
    });
    return feed;
  }

  #close({ namespace }: ReleaseKeys, feed: Feed): void {
    feed.closing.abort();
    if (this.#feeds.get(namespace) === feed) {
      this.#feeds.delete(namespace);
    }
  }

  async #follow({ current }: ReleaseKeys, feed: Feed): Promise<void> {
    const options = { latest: true, signal: feed.closing.signal };
    for await (const { events, revision } of await this.#client.tree.watch(current, options)) {
      const node = events.at(-1)?.node ?? null;
      feed.revision = node?.modRevision ?? revision;
      for (const waiter of feed.waiters) {
        if (hasPassed(feed, waiter)) {
          this.#resuming.push(waiter.wake);
        }
      }
      if (!this.#isResuming) {
        void this.#resume();
      }
    }
  }

  async #resume(): Promise<void> {
    this.#isResuming = true;
    while (this.#resuming.length > 0) {
      this.#resuming.splice(0, WAKES_PER_TURN).forEach((resume) => resume());
      await nextTurn();
    }
    this.#isResuming = false;
  }
}

/** The watch may lag behind the request's own read. */
function hasPassed(feed: Feed, waiter: Waiter): boolean {
  return feed.revision > waiter.revision;
}
