import { SnapshotStatus, type SnapshotChunk } from "../../core/message.ts";
import type { SnapshotMeta, SnapshotStore, SnapshotWriter } from "../../log/snapshot-store.ts";
import type { ResolvedGroupOptions } from "../group-options.ts";
import { EnvelopeDigest } from "./envelope.ts";
import type { SnapshotSlots } from "./snapshot-slots.ts";

/** Maximum number of chunks waiting for the disk. A sender's window is much smaller. */
const MAX_QUEUED = 64;
/** A stalled transfer releases its slot after one timeout, and discards its data after this many. */
const KEPT_TIMEOUTS = 20;

export interface ReceiverEvents {
  respond(chunk: SnapshotChunk, status: SnapshotStatus, offset: number): void;
  /** Called before the first chunk of a snapshot is stored. */
  prepare(chunk: SnapshotChunk): Promise<void>;
  /** A complete snapshot, of at most this feature level, is in the store. */
  received(meta: SnapshotMeta, level: number): void;
  failed(error: unknown): void;
}

interface Incoming {
  readonly id: string;
  readonly index: number;
  readonly digest: EnvelopeDigest;
  writer: SnapshotWriter | null;
  position: number;
  lastMs: number;
  hasSlot: boolean;
}

/**
 * Writes the chunks of one snapshot at a time to the store, in order. Received data is kept if the
 * sender is lost, so a new offer of the same snapshot resumes from there.
 */
export class SnapshotReceiver {
  readonly #store: SnapshotStore;
  readonly #slots: SnapshotSlots;
  readonly #options: Pick<ResolvedGroupOptions, "snapshotTimeoutMs">;
  readonly #events: ReceiverEvents;
  #incoming: Incoming | null = null;
  #queue: SnapshotChunk[] = [];
  #isBusy = false;
  #isClosed = false;
  #nowMs = 0;

  constructor(
    store: SnapshotStore,
    slots: SnapshotSlots,
    options: Pick<ResolvedGroupOptions, "snapshotTimeoutMs">,
    events: ReceiverEvents,
  ) {
    this.#store = store;
    this.#slots = slots;
    this.#options = options;
    this.#events = events;
  }

  /** A snapshot is being received. */
  get isActive(): boolean {
    return this.#incoming?.hasSlot === true;
  }

  onChunk(chunk: SnapshotChunk, nowMs: number): void {
    this.#nowMs = nowMs;
    if (this.#queue.length < MAX_QUEUED && !this.#isClosed) {
      this.#queue.push(chunk);
      this.#pump();
    }
  }

  onTick(nowMs: number): void {
    this.#nowMs = nowMs;
    const incoming = this.#incoming;
    if (incoming === null || this.#isBusy) {
      return;
    }
    const idleMs = nowMs - incoming.lastMs;
    if (idleMs >= this.#options.snapshotTimeoutMs) {
      this.#releaseSlot(incoming);
    }
    if (idleMs >= this.#options.snapshotTimeoutMs * KEPT_TIMEOUTS) {
      this.#drop();
    }
  }

  /** Discards any partial snapshot. */
  close(): void {
    this.#isClosed = true;
    this.#queue = [];
    if (!this.#isBusy) {
      this.#drop();
    }
  }

  #pump(): void {
    if (this.#isBusy) {
      return;
    }
    this.#isBusy = true;
    void this.#run();
  }

  async #run(): Promise<void> {
    for (let chunk = this.#queue.shift(); chunk !== undefined; chunk = this.#queue.shift()) {
      try {
        await this.#take(chunk);
      } catch (error) {
        this.#drop();
        this.#events.failed(error);
        this.#events.respond(chunk, SnapshotStatus.refused, 0);
      }
    }
    this.#isBusy = false;
    if (this.#isClosed) {
      this.#drop();
    }
  }

  async #take(chunk: SnapshotChunk): Promise<void> {
    const incoming = this.#incomingFor(chunk);
    if (incoming === null) {
      this.#events.respond(chunk, SnapshotStatus.busy, 0);
      return;
    }
    incoming.lastMs = this.#nowMs;
    if (chunk.offset !== incoming.position || chunk.bytes.length === 0) {
      const isAhead = chunk.offset > incoming.position || chunk.bytes.length === 0;
      const status = isAhead ? SnapshotStatus.rewind : SnapshotStatus.taken;
      this.#events.respond(chunk, status, incoming.position);
      return;
    }
    if (incoming.writer === null) {
      await this.#events.prepare(chunk);
      incoming.writer = await this.#store.create(metaOf(chunk));
    }
    await incoming.writer.write(chunk.bytes);
    incoming.digest.add(chunk.bytes);
    incoming.position += chunk.bytes.length;
    if (incoming.position < chunk.byteLength) {
      this.#events.respond(chunk, SnapshotStatus.taken, incoming.position);
      return;
    }
    await this.#finish(chunk, incoming, incoming.writer);
  }

  async #finish(chunk: SnapshotChunk, incoming: Incoming, writer: SnapshotWriter): Promise<void> {
    if (!incoming.digest.isValid) {
      this.#drop();
      this.#events.respond(chunk, SnapshotStatus.refused, 0);
      return;
    }
    const meta = await writer.finish();
    this.#releaseSlot(incoming);
    this.#incoming = null;
    if (!this.#isClosed) {
      this.#events.received(meta, chunk.level ?? 0);
      this.#events.respond(chunk, SnapshotStatus.installed, chunk.byteLength);
    }
  }

  /** Returns the chunk's transfer, holding a slot, or null if the chunk cannot be accepted now. */
  #incomingFor(chunk: SnapshotChunk): Incoming | null {
    let incoming = this.#incoming;
    if (incoming !== null && incoming.id !== chunk.id) {
      if (chunk.index < incoming.index && incoming.hasSlot) {
        return null;
      }
      this.#drop();
      incoming = null;
    }
    if (incoming?.hasSlot !== true && !this.#slots.takeReceive()) {
      return null;
    }
    if (incoming === null) {
      const { id, index } = chunk;
      const digest = new EnvelopeDigest();
      incoming = { id, index, digest, writer: null, position: 0, lastMs: 0, hasSlot: true };
      this.#incoming = incoming;
    }
    incoming.hasSlot = true;
    return incoming;
  }

  #drop(): void {
    const incoming = this.#incoming;
    this.#incoming = null;
    if (incoming !== null) {
      this.#releaseSlot(incoming);
      incoming.writer?.abort().catch((error: unknown) => this.#events.failed(error));
    }
  }

  #releaseSlot(incoming: Incoming): void {
    if (incoming.hasSlot) {
      incoming.hasSlot = false;
      this.#slots.releaseReceive();
    }
  }
}

function metaOf(chunk: SnapshotChunk): Omit<SnapshotMeta, "byteLength"> {
  const { id, index, indexTerm, chain, timestampMs, membership, membershipIndex } = chunk;
  return { id, index, term: indexTerm, chain, timestampMs, membership, membershipIndex };
}
