// Hot path: per message and per write. No closures, no promises.
import type { NodeId } from "../message.ts";

/** An ack and the sequence number of the write that it waits for. */
export interface GatedAck {
  sequence: number;
  index: number;
  sentAtMs: number;
  readToken: number;
}

/**
 * Acks to the current leader that wait for writes. Acks are cumulative, so those that wait for the
 * same write are merged.
 */
export class GatedAcks {
  to: NodeId = 0;
  #count = 0;
  /** Usually the only ack, so the object is reused. */
  readonly #first: GatedAck = { sequence: 0, index: 0, sentAtMs: 0, readToken: 0 };
  #others: GatedAck[] = [];

  hold(to: NodeId, sequence: number, index: number, sentAtMs: number, readToken: number): void {
    this.to = to;
    const first = this.#first;
    if (this.#count === 0) {
      first.sequence = sequence;
      first.index = index;
      first.sentAtMs = sentAtMs;
      first.readToken = readToken;
      this.#count = 1;
      return;
    }
    const same = first.sequence === sequence ? first : waitingFor(this.#others, sequence);
    if (same === null) {
      this.#others.push({ sequence, index, sentAtMs, readToken });
      this.#count++;
    } else {
      merge(same, index, sentAtMs, readToken);
    }
  }

  /**
   * Removes the acks for writes up to `sequence` and returns them merged, or null. The result is
   * valid until the next `hold`.
   */
  release(sequence: number): Readonly<GatedAck> | null {
    if (this.#count > 1) {
      return this.#releaseAmongSeveral(sequence);
    }
    if (this.#count === 0 || this.#first.sequence > sequence) {
      return null;
    }
    this.#count = 0;
    return this.#first;
  }

  /** Returns the pending acks in arrival order. */
  held(): readonly GatedAck[] {
    return this.#count === 0 ? [] : [{ ...this.#first }, ...this.#others];
  }

  clear(): void {
    this.to = 0;
    this.#count = 0;
    this.#others = [];
  }

  clone(): GatedAcks {
    const copy = new GatedAcks();
    copy.to = this.to;
    for (const { sequence, index, sentAtMs, readToken } of this.held()) {
      copy.hold(this.to, sequence, index, sentAtMs, readToken);
    }
    return copy;
  }

  #releaseAmongSeveral(durable: number): GatedAck | null {
    const all = this.held();
    let released: GatedAck | null = null;
    this.#count = 0;
    this.#others = [];
    for (const ack of all) {
      if (ack.sequence <= durable) {
        released ??= ack;
        merge(released, ack.index, ack.sentAtMs, ack.readToken);
      } else if (this.#count === 0) {
        this.hold(this.to, ack.sequence, ack.index, ack.sentAtMs, ack.readToken);
      } else {
        this.#others.push(ack);
        this.#count++;
      }
    }
    return released;
  }
}

function waitingFor(acks: readonly GatedAck[], sequence: number): GatedAck | null {
  for (let i = acks.length - 1; i >= 0; i--) {
    if ((acks[i] as GatedAck).sequence === sequence) {
      return acks[i] as GatedAck;
    }
  }
  return null;
}

function merge(ack: GatedAck, index: number, sentAtMs: number, readToken: number): void {
  ack.index = Math.max(ack.index, index);
  ack.sentAtMs = Math.max(ack.sentAtMs, sentAtMs);
  ack.readToken = Math.max(ack.readToken, readToken);
}
