import type { KvEvent } from "../../command/watch/watch-message.ts";
import type { ChangeQueue } from "./change-queue.ts";
import type { KvChange } from "./open-watch.ts";

/**
 * Holds the newest unread state of each key. It is never full, because each key appears once. A repeated
 * full state is compared with the known state, so the reader receives only the differences.
 */
export class LatestState implements ChangeQueue {
  /** The mod revision of each existing key. */
  readonly #revisions = new Map<string, number>();
  #unread = new Map<string, KvEvent>();
  #revision = 0;
  /** The initial state is unread. It is delivered even if it is empty. */
  #isFirst = false;
  #hasState = false;

  get isEmpty(): boolean {
    return this.#unread.size === 0 && !this.#isFirst;
  }

  push(change: KvChange): boolean {
    if (change.kind === "state") {
      this.#compare(change.events);
      this.#isFirst ||= !this.#hasState;
      this.#hasState = true;
    } else {
      for (const event of change.events) {
        this.#note(event);
      }
    }
    this.#revision = Math.max(this.#revision, change.revision);
    return true;
  }

  shift(): KvChange | null {
    if (this.isEmpty) {
      return null;
    }
    const events = [...this.#unread.values()];
    const kind = this.#isFirst ? "state" : "events";
    this.#unread = new Map();
    this.#isFirst = false;
    return { kind, revision: this.#revision, events };
  }

  clear(): void {
    this.#unread.clear();
    this.#revisions.clear();
    this.#isFirst = false;
  }

  forgetRevisions(): void {
    this.#revision = 0;
    for (const key of this.#revisions.keys()) {
      this.#revisions.set(key, NaN);
    }
  }

  #compare(state: readonly KvEvent[]): void {
    const gone = new Set(this.#revisions.keys());
    for (const event of state) {
      gone.delete(event.key);
      if (event.node?.modRevision !== this.#revisions.get(event.key)) {
        this.#note(event);
      }
    }
    for (const key of gone) {
      this.#note({ key, node: null, previous: null });
    }
  }

  #note(event: KvEvent): void {
    const { key, node } = event;
    if (node === null) {
      this.#revisions.delete(key);
    } else {
      this.#revisions.set(key, node.modRevision);
    }
    // Move the key to the end of the insertion order.
    this.#unread.delete(key);
    if (node !== null || !this.#isFirst) {
      this.#unread.set(key, event);
    }
  }
}
