import { membersOf } from "../core/membership/membership.ts";
import { RaftError } from "../errors.ts";
import { isUnrepairable } from "../node/recovery/log-repair.ts";
import type { RaftGroup } from "../node/raft-group.ts";
import type { ServedGroup } from "./server-config.ts";

/** The server operations that a hosted group needs. */
export interface GroupHost {
  /** Completes the group's pending work within `drainMs`. Never rejects. */
  drain(group: RaftGroup<never>, drainMs: number): Promise<void>;
  /** Stops delivering messages and requests to the group. */
  unregister(groupId: number): void;
  /** The group has ended and needs no further cleanup. */
  onEnded(hosted: { readonly groupId: number }): void;
}

/** Opens a group. A slow open rejects soon after `ending` is aborted. `onClosed` runs when the group closes. */
type Open<R> = (ending: AbortSignal, onClosed: () => void) => Promise<RaftGroup<R>>;

/**
 * The lifecycle of a group on a server, from being added until it is closed and, if requested, its
 * data is deleted. Its id can then be added again.
 */
export class HostedGroup<R> {
  readonly groupId: number;
  readonly #served: ServedGroup<R>;
  readonly #host: GroupHost;
  /** Aborted to end the group. Also cancels an open in progress. */
  readonly #ending = new AbortController();
  #opening: Promise<RaftGroup<R>> | null = null;
  /** Null while the group is opening, or if it failed to start. */
  group: RaftGroup<R> | null = null;
  /** The log is too corrupt to start. Its intact entries stay available to other members until it is closed. */
  #isDamaged = false;
  #isOver = false;
  #removing: Promise<void> | null = null;
  #keepsData = true;
  /** The number of `remove` calls. A call made while a new `addGroup` waits also applies to that group. */
  removals = 0;

  constructor(served: ServedGroup<R>, host: GroupHost) {
    this.groupId = served.groupId;
    this.#served = served;
    this.#host = host;
  }

  /** See `ServedGroup.hasUniqueId`. */
  get hasUniqueId(): boolean {
    return this.#served.hasUniqueId === true;
  }

  /** The group is closed. Its id can be added again unless a removal is in progress. */
  get isOver(): boolean {
    return this.#isOver;
  }

  /** Settles when the removal completes. Null if none is in progress. */
  get removing(): Promise<void> | null {
    return this.#removing;
  }

  /** Call once. Rejects with DT_RAFT_GROUP_STOPPED if the group is aborted while opening. */
  open(open: Open<R>): Promise<RaftGroup<R>> {
    this.#opening = this.#open(open);
    return this.#opening;
  }

  /** Resolves with the group once it is open. Rejects like `open`. */
  whenOpen(): Promise<RaftGroup<R>> {
    return this.#opening ?? Promise.reject(this.#stopped());
  }

  /** Cancels slow steps of an open in progress. */
  abort(): void {
    this.#ending.abort();
  }

  /** Closes whatever is open. Idempotent. */
  async close(): Promise<void> {
    this.abort();
    // The caller of `addGroup` receives this error.
    await this.#opening?.catch(() => {});
    if (this.group !== null) {
      await this.group.close();
    } else if (this.#isDamaged) {
      this.#host.unregister(this.groupId);
      await this.#served.log.close().finally(() => this.#end());
    }
  }

  /**
   * Drains and closes the group, then deletes its data unless every call set `keepsData`.
   * Concurrent calls share one result.
   */
  remove(keepsData: boolean, drainMs: number): Promise<void> {
    this.removals++;
    this.#keepsData = this.#removing === null ? keepsData : this.#keepsData && keepsData;
    this.#removing ??= this.#remove(drainMs);
    return this.#removing;
  }

  async #open(open: Open<R>): Promise<RaftGroup<R>> {
    try {
      const group = await open(this.#ending.signal, () => this.#end());
      if (this.#ending.signal.aborted) {
        await group.close();
        throw this.#stopped();
      }
      this.group = group;
      return group;
    } catch (error) {
      // Record this even if the group is being closed, because `close` waits for this and then cleans up.
      this.#isDamaged = isUnrepairable(error);
      if (!this.#isDamaged) {
        this.#end();
      }
      throw error;
    }
  }

  async #remove(drainMs: number): Promise<void> {
    const { log, snapshots } = this.#served;
    let isDone = false;
    try {
      if (this.group !== null && this.group.stopped === null) {
        await this.#host.drain(this.group as RaftGroup<never>, drainMs);
      }
      // Try to delete the data even if closing fails.
      const failure = this.#isOver ? null : await this.close().then(() => null, asFailure);
      if (!this.#keepsData) {
        const { configuration = null } = this.group ?? {};
        await log.remove?.(configuration !== null && membersOf(configuration).length === 1);
        await snapshots?.removeAll?.();
      }
      isDone = true;
      if (failure !== null) {
        throw failure.error;
      }
    } finally {
      this.#removing = null;
      if (isDone) {
        this.#host.onEnded(this);
      }
    }
  }

  #end(): void {
    this.#isOver = true;
    if (this.#removing === null) {
      this.#host.onEnded(this);
    }
  }

  #stopped(): RaftError {
    const { groupId } = this;
    return new RaftError({ code: "DT_RAFT_GROUP_STOPPED", groupId, taken: false });
  }
}

function asFailure(error: unknown): { readonly error: unknown } {
  return { error };
}
