import { membersOf } from "../core/membership/membership.ts";
import { RaftError } from "../errors.ts";
import { isUnrepairable } from "../node/recovery/log-repair.ts";
import type { RaftGroup } from "../node/raft-group.ts";
import type { ServedGroup } from "./server-config.ts";

/** What a server does for each of its groups. */
export interface GroupHost<R> {
  /** Rejects soon after `ending` is aborted when something takes its time. `onClosed` runs when the group is closed. */
  open(served: ServedGroup<R>, ending: AbortSignal, onClosed: () => void): Promise<RaftGroup<R>>;
  /** Has the work of the group end well, within `drainMs`. Never rejects. */
  drain(group: RaftGroup<R>, drainMs: number): Promise<void>;
  /** Nothing hears messages and requests to the group any more. */
  unregister(groupId: number): void;
  /** It is over, and nothing is left to do for it. */
  onEnded(hosted: HostedGroup<R>): void;
}

/**
 * One life of a group at a server, from when it is added until it is closed, and its data removed where that is asked for:
 * then another one may begin.
 */
export class HostedGroup<R> {
  readonly groupId: number;
  readonly #served: ServedGroup<R>;
  readonly #host: GroupHost<R>;
  /** Aborted when it is to end: what opens it hears that. */
  readonly #ending = new AbortController();
  #opening: Promise<RaftGroup<R>> | null = null;
  /** Null while it is being opened, and when it could not start. */
  group: RaftGroup<R> | null = null;
  /** Its log is too damaged to start with; what is good in it is there for the other members until the end. */
  #isDamaged = false;
  #isOver = false;
  #removing: Promise<void> | null = null;
  #keepsData = true;
  /** Calls of `remove` so far: one that comes while the next life waits is meant for that, too. */
  removals = 0;

  constructor(served: ServedGroup<R>, host: GroupHost<R>) {
    this.groupId = served.groupId;
    this.#served = served;
    this.#host = host;
  }

  /** It is closed: another life of the group may begin when it is not being removed. */
  get isOver(): boolean {
    return this.#isOver;
  }

  /** Settles when the removal has ended; null while there is none. */
  get removing(): Promise<void> | null {
    return this.#removing;
  }

  /** Once. Rejects with DT_RAFT_GROUP_STOPPED when the group is to end before it has begun. */
  open(): Promise<RaftGroup<R>> {
    this.#opening = this.#open();
    return this.#opening;
  }

  /** The group when it is open. Rejects as `open` does. */
  whenOpen(): Promise<RaftGroup<R>> {
    return this.#opening ?? Promise.reject(this.#stopped());
  }

  /** Gives up what takes its time while it is being opened. */
  abort(): void {
    this.#ending.abort();
  }

  /** Closes whatever is open. Idempotent. */
  async close(): Promise<void> {
    this.abort();
    // Who adds the group hears why it does not open.
    await this.#opening?.catch(() => {});
    if (this.group !== null) {
      await this.group.close();
    } else if (this.#isDamaged) {
      this.#host.unregister(this.groupId);
      await this.#served.log.close().finally(() => this.#end());
    }
  }

  /**
   * Has the group end well and closes it; then deletes its data, unless every call says that it is kept. A call that comes
   * meanwhile gets the same answer.
   */
  remove(keepsData: boolean, drainMs: number): Promise<void> {
    this.removals++;
    this.#keepsData = this.#removing === null ? keepsData : this.#keepsData && keepsData;
    this.#removing ??= this.#remove(drainMs);
    return this.#removing;
  }

  async #open(): Promise<RaftGroup<R>> {
    try {
      const group = await this.#host.open(this.#served, this.#ending.signal, () => this.#end());
      if (this.#ending.signal.aborted) {
        await group.close();
        throw this.#stopped();
      }
      this.group = group;
      return group;
    } catch (error) {
      // Also when it is to end already: `close` waits for this, and does the rest.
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
        await this.#host.drain(this.group, drainMs);
      }
      // What cannot be closed may still be deleted.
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
