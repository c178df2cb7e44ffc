import { InputKind } from "../../core/input.ts";
import { MessageKind, SnapshotStatus } from "../../core/message.ts";
import type { SnapshotBase } from "../../core/output.ts";
import { RaftError } from "../../errors.ts";
import {
  isSnapshotDamaged,
  isSnapshotNotFound,
  type SnapshotMeta,
} from "../../log/snapshot-store.ts";
import { EnvelopeFault } from "./envelope.ts";
import { restoreSnapshot } from "./restore-snapshot.ts";
import type { SnapshotParts } from "./snapshot-parts.ts";

/** Restores the state machine from a received snapshot, once the log has been durably reset to continue from it. */
export class SnapshotInstaller {
  readonly #parts: SnapshotParts;
  /** The snapshot to restore, and the write that must be durable first. */
  #install: { readonly base: SnapshotBase; readonly sequence: number } | null = null;
  #isRestoring = false;
  /** The last durable write. The core may not have been notified yet. */
  #durableSequence = 0;
  #askAtMs = 0;
  #isClosed = false;

  constructor(parts: SnapshotParts) {
    this.#parts = parts;
  }

  get isBusy(): boolean {
    return this.#install !== null || this.#isRestoring;
  }

  /** `sequence` identifies the write that resets the log to the snapshot, or is 0 if no reset is needed. */
  install(base: SnapshotBase, sequence: number): void {
    this.#install = { base, sequence };
    if (sequence === 0) {
      this.#restore();
    }
  }

  onPersisted(sequence: number): void {
    this.#durableSequence = sequence;
    if (this.#install !== null && sequence >= this.#install.sequence) {
      this.#restore();
    }
  }

  /**
   * While the state is missing, periodically requests a snapshot from the leader, unless one is already in progress.
   */
  askForOne(nowMs: number, isReceiving: boolean): void {
    const { core, options, send } = this.#parts;
    const isOnItsWay = this.isBusy || isReceiving;
    if (isOnItsWay || !this.#isStateMissing() || core.leaderId === 0 || nowMs < this.#askAtMs) {
      return;
    }
    this.#askAtMs = nowMs + options.heartbeatMs;
    send({
      kind: MessageKind.snapshotReply,
      from: core.id,
      to: core.leaderId,
      term: core.term,
      status: SnapshotStatus.wanted,
      id: "",
      offset: 0,
      index: core.leastSnapshotIndex,
    });
  }

  close(): void {
    this.#isClosed = true;
  }

  /** The core learns of a restore only in the next turn. */
  #isStateMissing(): boolean {
    const { applies, core } = this.#parts;
    return applies.appliedIndex < core.leastSnapshotIndex;
  }

  #restore(): void {
    const install = this.#install;
    if (install === null || this.#isRestoring || this.#isClosed) {
      return;
    }
    this.#install = null;
    const meta = this.#parts.catalog.find(install.base.index);
    // An earlier restore may have recovered the state, and applying may have resumed.
    if (meta !== null && this.#isStateMissing()) {
      this.#isRestoring = true;
      void this.#restoreFrom(meta);
    }
  }

  async #restoreFrom(meta: SnapshotMeta): Promise<void> {
    const { catalog, groupId, logger, target, applies, core, options } = this.#parts;
    const { firstRetainedIndex } = this.#parts;
    let level = 0;
    try {
      const reader = await catalog.read(meta);
      try {
        level = await restoreSnapshot(reader, target);
      } finally {
        await reader.close();
      }
    } catch (error) {
      this.#isRestoring = false;
      this.#onFailed(meta, error);
      this.#restoreNewer();
      return;
    }
    this.#isRestoring = false;
    if (this.#isClosed) {
      return;
    }
    logger.info({ groupId, id: meta.id, index: meta.index }, "snapshot installed");
    applies.restored({ ...meta, level });
    catalog.retain(options.snapshotKeep, firstRetainedIndex(), core.firstIndex - 1);
    this.#parts.onInput({ kind: InputKind.applied, index: meta.index });
    this.#parts.onRestored();
    this.#restoreNewer();
  }

  /**
   * Another snapshot may have arrived during the restore. If its write is already durable, no
   * further event triggers it.
   */
  #restoreNewer(): void {
    if (this.#install !== null && this.#install.sequence <= this.#durableSequence) {
      this.#restore();
    }
  }

  #onFailed(meta: SnapshotMeta, error: unknown): void {
    const isBad =
      isSnapshotDamaged(error) || isSnapshotNotFound(error) || error instanceof EnvelopeFault;
    if (isBad) {
      // `askForOne` requests another from the leader.
      this.#parts.catalog.discard(meta, error);
    } else if (!this.#isClosed) {
      const { groupId, onFailed } = this.#parts;
      const { index } = meta;
      onFailed(new RaftError({ code: "DT_RAFT_RESTORE_FAILED", groupId, index }, { cause: error }));
    }
  }
}
