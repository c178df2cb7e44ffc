import { InputKind } from "../../core/input.ts";
import { MessageKind, SnapshotStatus, type SnapshotChunk } from "../../core/message.ts";
import { KNOWN_LEVEL } from "../../entry/level-payload.ts";
import { RaftError } from "../../errors.ts";
import type { SnapshotMeta, SnapshotWriter } from "../../log/snapshot-store.ts";
import { EnvelopeDigest } from "./envelope.ts";
import type { SnapshotParts } from "./snapshot-parts.ts";

/** Maximum number of chunks waiting for the disk. A sender's window is much smaller. */
const MAX_QUEUED = 64;
/** A stalled transfer releases its slot after one timeout, and discards its data after this many. */
const KEPT_TIMEOUTS = 20;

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
  readonly #parts: SnapshotParts;
  readonly #onReceived: (meta: SnapshotMeta) => void;
  #incoming: Incoming | null = null;
  #queue: SnapshotChunk[] = [];
  #isBusy = false;
  #isClosed = false;
  #nowMs = 0;

  /** `onReceived` is called when a complete snapshot is in the store. */
  constructor(parts: SnapshotParts, onReceived: (meta: SnapshotMeta) => void) {
    this.#parts = parts;
    this.#onReceived = onReceived;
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
    if (idleMs >= this.#parts.options.snapshotTimeoutMs) {
      this.#releaseSlot(incoming);
    }
    if (idleMs >= this.#parts.options.snapshotTimeoutMs * KEPT_TIMEOUTS) {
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
        this.#logFailure(error);
        this.#respond(chunk, SnapshotStatus.refused, 0);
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
      this.#respond(chunk, SnapshotStatus.busy, 0);
      return;
    }
    incoming.lastMs = this.#nowMs;
    if (chunk.offset !== incoming.position || chunk.bytes.length === 0) {
      const isAhead = chunk.offset > incoming.position || chunk.bytes.length === 0;
      const status = isAhead ? SnapshotStatus.rewind : SnapshotStatus.taken;
      this.#respond(chunk, status, incoming.position);
      return;
    }
    if (incoming.writer === null) {
      await this.#prepare(chunk.level ?? 0);
      incoming.writer = await this.#parts.catalog.store.create(metaOf(chunk));
    }
    await incoming.writer.write(chunk.bytes);
    incoming.digest.add(chunk.bytes);
    incoming.position += chunk.bytes.length;
    if (incoming.position < chunk.byteLength) {
      this.#respond(chunk, SnapshotStatus.taken, incoming.position);
      return;
    }
    await this.#finish(chunk, incoming, incoming.writer);
  }

  async #finish(chunk: SnapshotChunk, incoming: Incoming, writer: SnapshotWriter): Promise<void> {
    if (!incoming.digest.isValid) {
      this.#drop();
      this.#respond(chunk, SnapshotStatus.refused, 0);
      return;
    }
    const meta = await writer.finish();
    this.#releaseSlot(incoming);
    this.#incoming = null;
    if (!this.#isClosed) {
      const { byteLength: _, id: __, ...position } = meta;
      const base = { ...position, level: chunk.level ?? 0 };
      this.#onReceived(meta);
      this.#parts.onInput({ kind: InputKind.snapshotReceived, base });
      this.#respond(chunk, SnapshotStatus.installed, chunk.byteLength);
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
    if (incoming?.hasSlot !== true && !this.#parts.slots.takeReceive()) {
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
      incoming.writer?.abort().catch((error: unknown) => this.#logFailure(error));
    }
  }

  #releaseSlot(incoming: Incoming): void {
    if (incoming.hasSlot) {
      incoming.hasSlot = false;
      this.#parts.slots.releaseReceive();
    }
  }

  #respond(chunk: SnapshotChunk, status: SnapshotStatus, offset: number): void {
    const { core, send } = this.#parts;
    if (!this.#isClosed) {
      send({
        kind: MessageKind.snapshotReply,
        from: core.id,
        to: chunk.from,
        term: core.term,
        status,
        id: chunk.id,
        offset,
        index: status === SnapshotStatus.installed ? chunk.index : core.commitIndex,
      });
    }
  }

  /** Records the snapshot's feature level before storing it, so that older versions do not open the data. */
  async #prepare(level: number): Promise<void> {
    const { groupId, log } = this.#parts;
    if (level > KNOWN_LEVEL) {
      throw new RaftError({ code: "DT_RAFT_LEVEL", groupId, level, version: "", nodeIds: [] });
    }
    if (level > 0) {
      await log.raiseLevel?.(level);
    }
  }

  #logFailure(err: unknown): void {
    this.#parts.logger.error(
      { groupId: this.#parts.groupId, err },
      "failed to store a received snapshot",
    );
  }
}

function metaOf(chunk: SnapshotChunk): Omit<SnapshotMeta, "byteLength"> {
  const { id, index, indexTerm, chain, timestampMs, membership, membershipIndex } = chunk;
  return { id, index, term: indexTerm, chain, timestampMs, membership, membershipIndex };
}
