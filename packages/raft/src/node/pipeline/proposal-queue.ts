// Hot path: per write. Bench: apps/bench raft. No closures, no promises.
import type { EntryBatch } from "../../entry/entry-batch.ts";
import { BatchBuilder } from "../../entry/batch-builder.ts";
import { EntryType, recordBytes } from "../../entry/record.ts";
import type { RaftError } from "../../errors.ts";
import type { Proposal } from "../state-machine.ts";
import { WaiterGuard } from "./waiter-guard.ts";

/** A power of two. */
const INITIAL_RING = 8;

/**
 * A leader's outstanding writes. Each waits first for an index (pending), then for its entry to be
 * applied (sealed). Both stages preserve call order, so a ring buffer suffices: its slots map to
 * consecutive indexes, apart from rare jumps.
 */
export class ProposalQueue<R> {
  /** Invokes the proposals' callbacks. */
  readonly waiters: WaiterGuard;
  readonly #builder: BatchBuilder;
  #ring: (Proposal<R> | null)[] = emptyRing<R>(INITIAL_RING);
  /** The size of the entry in each ring slot. */
  #sizes: number[] = zeros(INITIAL_RING);
  #head = 0;
  #count = 0;
  /** The log index of the ring's head. Meaningless while nothing is sealed. */
  #headIndex = 0;
  #sealed = 0;
  /** The term of the sealed entries. They never span terms. */
  #term = 0;
  /** The `onlyInTerm` of the first pending write that has one, or 0. */
  #onlyTerm = 0;
  /** The number of proposals removed so far, which identifies the head. */
  #headNumber = 0;
  /** The index after the last sealed entry. */
  #nextIndex = 0;
  /** The gaps left by the core's own entries, such as configurations. Almost always empty. */
  readonly #jumps: { readonly number: number; readonly index: number }[] = [];
  /** Total size of the pending and sealed entries. */
  #bytes = 0;

  /** The first two parameters are passed to `BatchBuilder`. */
  constructor(maxBatchBytes: number, isReused = false, waiters: WaiterGuard = new WaiterGuard()) {
    this.waiters = waiters;
    this.#builder = new BatchBuilder(maxBatchBytes, isReused);
  }

  /** The number of outstanding writes. */
  get count(): number {
    return this.#count;
  }

  /** Total size of the outstanding writes. */
  get byteLength(): number {
    return this.#bytes;
  }

  /** Total size of the entries that have an index but are not yet applied. */
  get sealedBytes(): number {
    return this.#bytes - this.#builder.byteLength;
  }

  /** The number of writes that have no index yet. */
  get pendingCount(): number {
    return this.#count - this.#sealed;
  }

  /** Whether a pending write is restricted to a term other than `term`. */
  isPendingBarredFrom(term: number): boolean {
    return this.#onlyTerm !== 0 && this.#onlyTerm !== term;
  }

  /** Adds a write and copies its payload. */
  add(
    bizType: number,
    payload: Buffer,
    start: number,
    end: number,
    proposal: Proposal<R>,
    type: EntryType = EntryType.normal,
  ): void {
    this.#builder.add(type, bizType, payload, start, end);
    if (this.#onlyTerm === 0) {
      this.#onlyTerm = proposal.onlyInTerm ?? 0;
    }
    if (this.#count === this.#ring.length) {
      this.#grow();
    }
    const bytes = recordBytes(end - start);
    const tail = (this.#head + this.#count) & (this.#ring.length - 1);
    this.#ring[tail] = proposal;
    this.#sizes[tail] = bytes;
    this.#count++;
    this.#bytes += bytes;
  }

  /** Assigns indexes to the pending writes, starting at `firstIndex`. */
  seal(firstIndex: number, term: number, timestampMs: number, prevChain: number): EntryBatch[] {
    if (this.#sealed === 0) {
      this.#headIndex = firstIndex;
    } else if (firstIndex !== this.#nextIndex) {
      this.#jumps.push({ number: this.#headNumber + this.#sealed, index: firstIndex });
    }
    this.#sealed += this.#builder.count;
    this.#term = term;
    this.#onlyTerm = 0;
    this.#nextIndex = firstIndex + this.#builder.count;
    return this.#builder.seal(firstIndex, term, timestampMs, prevChain);
  }

  /**
   * Removes and returns the proposal for the entry at `index` and `term`, or null. Call it in index order. The term
   * matters because, in the turn that loses leadership, the applied entry may be a new leader's replacement.
   */
  take(index: number, term: number): Proposal<R> | null {
    if (this.#sealed === 0 || index !== this.#headIndex || term !== this.#term) {
      return null;
    }
    this.#sealed--;
    this.#headIndex++;
    const proposal = this.#shift();
    if (this.#jumps.length > 0 && this.#jumps[0]?.number === this.#headNumber) {
      this.#headIndex = this.#jumps.shift()?.index ?? 0;
    }
    return proposal;
  }

  /** Completes the proposal that `take` returns, if any. */
  complete(index: number, term: number, result: R): void {
    const proposal = this.take(index, term);
    if (proposal !== null) {
      this.waiters.succeed(proposal, result, index);
    }
  }

  /** Fails the sealed writes and keeps the pending ones. */
  failSealed(error: RaftError): void {
    const sealed = this.#sealed;
    this.#sealed = 0;
    this.#jumps.length = 0;
    for (let i = 0; i < sealed; i++) {
      this.#fail(this.#shift(), error);
    }
  }

  /** Fails the pending writes and keeps the sealed ones. */
  failPending(error: RaftError): void {
    const pending: (Proposal<R> | null)[] = [];
    for (let i = this.#sealed; i < this.#count; i++) {
      const at = (this.#head + i) & (this.#ring.length - 1);
      pending.push(this.#ring[at] ?? null);
      this.#ring[at] = null;
    }
    this.#count = this.#sealed;
    this.#bytes = this.sealedBytes;
    this.#builder.discard();
    this.#onlyTerm = 0;
    for (const proposal of pending) {
      this.#fail(proposal, error);
    }
  }

  /** Fails the pending writes with `pendingError` and the sealed ones with `sealedError`. */
  failAll(pendingError: RaftError, sealedError: RaftError): void {
    const sealed = this.#sealed;
    const count = this.#count;
    this.#builder.discard();
    this.#onlyTerm = 0;
    this.#sealed = 0;
    this.#jumps.length = 0;
    for (let i = 0; i < count; i++) {
      this.#fail(this.#shift(), i < sealed ? sealedError : pendingError);
    }
  }

  #fail(proposal: Proposal<R> | null, error: RaftError): void {
    if (proposal !== null) {
      this.waiters.fail(proposal, error);
    }
  }

  #shift(): Proposal<R> | null {
    const head = this.#head;
    const proposal = this.#ring[head] ?? null;
    this.#ring[head] = null;
    this.#bytes -= this.#sizes[head] ?? 0;
    this.#head = (head + 1) & (this.#ring.length - 1);
    this.#headNumber++;
    this.#count--;
    return proposal;
  }

  #grow(): void {
    const old = this.#ring;
    const oldSizes = this.#sizes;
    const ring = emptyRing<R>(old.length * 2);
    const sizes = zeros(old.length * 2);
    for (let i = 0; i < this.#count; i++) {
      const from = (this.#head + i) & (old.length - 1);
      ring[i] = old[from] ?? null;
      sizes[i] = oldSizes[from] ?? 0;
    }
    this.#ring = ring;
    this.#sizes = sizes;
    this.#head = 0;
  }
}

function emptyRing<R>(length: number): (Proposal<R> | null)[] {
  return Array.from({ length }, () => null);
}

function zeros(length: number): number[] {
  return Array.from({ length }, () => 0);
}
