import { messageOf } from "@dt/codec/internal";
import type { ConfigEntry } from "../../core/log/log-state.ts";
import { KNOWN_LEVEL } from "../../entry/level-payload.ts";
import { RaftError } from "../../errors.ts";
import type { SnapshotMeta } from "../../log/snapshot-store.ts";
import { configOf } from "../recovery/recover-state.ts";
import type { SessionTable } from "../sessions/session-table.ts";
import { lacksSpace } from "./lacks-space.ts";
import type { StateStore } from "./state-store.ts";
import {
  decodePosition,
  decodeSession,
  encodePosition,
  encodeRestoring,
  encodeSession,
  POSITION_KEY,
  RESTORING_KEY,
  SESSION_PREFIX,
  type StorePosition,
} from "./store-records.ts";

/** Reads the configuration in the store of a stopped replica, for `ForcedMembers.snapshotConfig`. Null is the initial one. */
export async function storedConfig(store: Pick<StateStore, "load">): Promise<ConfigEntry | null> {
  const value = new Map(await store.load()).get(POSITION_KEY);
  return value === undefined ? null : configOf(decodePosition(value));
}

/**
 * Keeps the group's own replicated state in a `StateStore`, in the same transactions as the application's state. Whichever commit
 * survives a crash is therefore as complete as a snapshot. The caller never overlaps calls.
 */
export class DurableState {
  readonly #store: StateStore;
  readonly #sessions: SessionTable;
  readonly #groupId: number;
  readonly #incarnation: number;
  /** The sessions that were used or removed since the last commit, least recently used first. */
  readonly #changed = new Set<number>();
  /** Orders the stored sessions by last use, on which eviction depends. */
  #rank = 0;
  /** The position at startup. Null if the store was empty or incomplete. */
  loaded: (SnapshotMeta & StorePosition) | null = null;
  /** At startup, the store held an unfinished restore. */
  wasRestoring = false;

  constructor(store: StateStore, sessions: SessionTable, groupId: number, incarnation: number) {
    this.#store = store;
    this.#sessions = sessions;
    this.#groupId = groupId;
    this.#incarnation = incarnation;
  }

  /** Reads the position and fills the session table. Rejects with DT_RAFT_STORE_FAILED or DT_RAFT_LEVEL. */
  async load(): Promise<void> {
    try {
      const records = new Map(await this.#store.load());
      this.wasRestoring = records.has(RESTORING_KEY);
      const position = this.#read(records);
      const isComplete = position !== null && !this.wasRestoring;
      this.loaded = isComplete ? { ...position, id: "store", byteLength: 0 } : null;
    } catch (cause) {
      throw this.failure(cause);
    }
    this.#sessions.changed = this.#changed;
    const level = this.loaded?.level ?? 0;
    if (level > KNOWN_LEVEL) {
      const groupId = this.#groupId;
      throw new RaftError({ code: "DT_RAFT_LEVEL", groupId, level, version: "", nodeIds: [] });
    }
  }

  async begin(): Promise<void> {
    await this.#store.begin?.();
  }

  /** Commits the open transaction with `position` and the changed sessions. */
  async commit(position: StorePosition): Promise<void> {
    await this.#store.commit(this.#recordsAt(position));
  }

  /** Whether the work that failed with `error` can be retried after `rollBack`. */
  canRetry(error: unknown): boolean {
    return this.#store.rollback !== undefined && lacksSpace(error);
  }

  /** Returns the store and the sessions to the last commit. */
  async rollBack(): Promise<void> {
    await this.#store.rollback?.();
    const records = new Map(await this.#store.load());
    this.#sessions.clear();
    this.#read(records);
    this.#changed.clear();
  }

  /** Rejects with DT_RAFT_STORE_FAILED. */
  async sync(): Promise<void> {
    try {
      await this.#store.sync();
    } catch (cause) {
      throw this.failure(cause);
    }
  }

  /**
   * Marks the store as incomplete while `restore` runs, because few databases can replace a large state atomically. After a crash,
   * the group restores the snapshot again. Resolves with the feature level, as `restore` does.
   */
  async replace(meta: SnapshotMeta, restore: () => Promise<number>): Promise<number> {
    await this.begin();
    await this.#store.commit(new Map([[RESTORING_KEY, encodeRestoring()]]));
    await this.sync();
    const level = await restore();
    await this.sync();
    await this.begin();
    await this.#store.commit(this.#recordsAt({ ...meta, level }).set(RESTORING_KEY, null));
    await this.sync();
    return level;
  }

  failure(cause: unknown): RaftError {
    const problem = messageOf(cause);
    return new RaftError(
      { code: "DT_RAFT_STORE_FAILED", groupId: this.#groupId, problem },
      { cause },
    );
  }

  #recordsAt(position: StorePosition): Map<string, Buffer | null> {
    const records = new Map<string, Buffer | null>();
    for (const id of this.#changed) {
      const session = this.#sessions.find(id);
      records.set(
        `${SESSION_PREFIX}${id}`,
        session === null ? null : encodeSession(session, ++this.#rank),
      );
    }
    this.#changed.clear();
    const { logMs, stampMs } = this.#sessions.clock;
    const value = encodePosition({
      ...position,
      groupId: this.#groupId,
      incarnation: this.#incarnation,
      sessionCount: this.#sessions.size,
      logMs,
      stampMs,
    });
    return records.set(POSITION_KEY, value);
  }

  /** Fills the session table, and returns the position. */
  #read(records: Map<string, Uint8Array>): StorePosition | null {
    records.delete(RESTORING_KEY);
    const value = records.get(POSITION_KEY);
    records.delete(POSITION_KEY);
    const position = value === undefined ? null : decodePosition(value);
    const expected = position?.sessionCount ?? 0;
    if (records.size !== expected) {
      throw new Error(`expected ${expected} session records, but found ${records.size}`);
    }
    if (position === null) {
      return null;
    }
    const { groupId, incarnation } = position;
    if (groupId !== this.#groupId || incarnation !== this.#incarnation) {
      throw new Error(`it belongs to incarnation ${incarnation} of group ${groupId}`);
    }
    // An incomplete store's sessions are loaded too, so that the next restore deletes their records.
    const sessions = Array.from(records, ([key, bytes]) => decodeSession(key, bytes)).toSorted(
      (a, b) => a.rank - b.rank,
    );
    this.#rank = sessions.at(-1)?.rank ?? 0;
    this.#sessions.fill(position, sessions);
    return position;
  }
}
