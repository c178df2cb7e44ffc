import type { QueueEvent, SendEvent } from "./queue-event.ts";

/** Decides which messages of a history compaction may have removed. */
export class Compaction {
  readonly #sends = new Map<string, SendEvent>();
  /** The messages with a known position, by compacted partition and offset. */
  readonly #stored = new Map<string, Map<number, SendEvent>>();
  /** The highest known offset, by partition and key. */
  readonly #latest = new Map<string, number>();
  /** Keys with a tombstone that may have been stored, and may have expired before anybody read it. */
  readonly #maybeDeleted = new Set<string | null>();
  /** The keys for which a consumer has read a value, and no tombstone after it. */
  readonly #held = new Set<string>();

  constructor(events: readonly QueueEvent[]) {
    for (const each of events) {
      if (each.event === "compact") {
        this.#stored.set(each.partition, new Map());
      } else if (each.event === "send") {
        this.#sends.set(each.value, each);
      }
    }
    const unplaced = new Set(this.#sends.values());
    for (const each of events) {
      if (each.event === "read" || (each.event === "send" && each.outcome === "ok")) {
        const { partition = "", offset = 0, value } = each;
        const send = this.#sends.get(value);
        if (send !== undefined && this.#stored.has(partition)) {
          const of = JSON.stringify([partition, send.key]);
          this.#stored.get(partition)?.set(offset, send);
          this.#latest.set(of, Math.max(offset, this.#latest.get(of) ?? 0));
          unplaced.delete(send);
        }
      }
    }
    for (const { key, outcome, tombstone } of unplaced) {
      if (outcome === "unknown" && tombstone === true) {
        this.#maybeDeleted.add(key);
      }
    }
  }

  /** Call it for each read, in order. */
  onRead(consumer: string, partition: string, value: string): void {
    const send = this.#sends.get(value);
    if (send !== undefined && this.#stored.has(partition)) {
      const of = JSON.stringify([consumer, partition, send.key]);
      this.#held[send.tombstone === true ? "delete" : "add"](of);
    }
  }

  /** The first offset in `[from, to)` that the consumer must not skip, or null. */
  firstRequired(
    partition: string,
    from: number,
    to: number,
    consumer: string | null,
  ): number | null {
    for (let offset = from; offset < to; offset++) {
      if (this.isRequired(partition, offset, consumer)) {
        return offset;
      }
    }
    return null;
  }

  /** A key's latest message is required. If it is a tombstone, only a consumer that holds a value needs it. */
  isRequired(partition: string, offset: number, consumer: string | null): boolean {
    const send = this.#stored.get(partition)?.get(offset);
    if (send === undefined) {
      return !this.#stored.has(partition);
    }
    const { key, tombstone } = send;
    if (key === null) {
      return true;
    }
    return (
      this.#latest.get(JSON.stringify([partition, key])) === offset &&
      !this.#maybeDeleted.has(key) &&
      (tombstone !== true || this.#held.has(JSON.stringify([consumer, partition, key])))
    );
  }
}
