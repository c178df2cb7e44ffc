// Hot path: per frame of a group. Bench: bench/echo.bench.ts.
import { describeValue } from "@dt/codec/internal";
import { CommandTable } from "./command-table.ts";
import { drainTime } from "../connection/drain-time.ts";
import { RpcError } from "../errors.ts";
import { MAX_GROUP_ID } from "../wire/frame.ts";
import { ServiceError } from "../service/service-error.ts";
import { Status } from "../wire/status.ts";
import type { RequestRejectionCode } from "../wire/response-code.ts";
import type * as api from "../api.ts";

export const GroupState = { running: 0, draining: 1, removed: 2 } as const;
export type GroupState = (typeof GroupState)[keyof typeof GroupState];

/** A registered group. Connections cache groups, so they must check `state`. */
export class Group {
  readonly id: number;
  table: api.CommandTable;
  state: GroupState = GroupState.running;
  /** The performance.now() time of the last frame for the group. */
  lastActivityMs = 0;
  /** Requests that were passed to a handler and have no response yet. */
  inFlight = 0;
  /** Callbacks that wait for `inFlight` to reach 0, or null. */
  drained: (() => void)[] | null = null;
  /** Created lazily. */
  #stopping: AbortController | null = null;

  constructor(id: number, table: api.CommandTable, nowMs: number) {
    this.id = id;
    this.table = table;
    this.lastActivityMs = nowMs;
  }

  /**
   * Aborted when the group stops accepting requests. A method can throw the abort reason to report that to its caller.
   */
  get stopping(): AbortSignal {
    this.#stopping ??= new AbortController();
    if (this.state !== GroupState.running && !this.#stopping.signal.aborted) {
      const code: RequestRejectionCode = "DT_RPC_GROUP_STOPPED";
      this.#stopping.abort(new ServiceError(Status.groupStopped, code, "the group is stopping"));
    }
    return this.#stopping.signal;
  }

  /** Stops accepting requests. */
  stop(state: GroupState): void {
    this.state = state;
    if (this.#stopping !== null) {
      // The getter aborts the signal.
      void this.stopping;
    }
  }

  /** Called when a request of this group has completed or was dropped. */
  release(): void {
    this.inFlight--;
    if (this.inFlight === 0 && this.drained !== null) {
      const waiters = this.drained;
      this.drained = null;
      for (const done of waiters) {
        done();
      }
    }
  }
}

/**
 * Routes frames by group id to the command table of each group. Groups can be added and removed at
 * any time. A request for an unknown group gets GROUP_NOT_FOUND, and one for a draining group gets
 * GROUP_STOPPED. A one-way message gets a nack with the same status.
 */
export class GroupDispatcher {
  readonly #groups = new Map<number, Group>();
  /** Unregistered groups that still have requests in flight. Only the latest is kept for each id. */
  readonly #leaving = new Map<number, Group>();

  get count(): number {
    return this.#groups.size;
  }

  /**
   * Registers a group. `groupId` must be 1 to 2^32-1 and not yet registered. Group 0 is the command
   * table of the server or client itself.
   */
  register(groupId: number, table: api.CommandTable): void {
    if (!Number.isInteger(groupId) || groupId < 1 || groupId > MAX_GROUP_ID) {
      throw new RangeError(`group id ${groupId} is not within 1..2^32-1`);
    }
    if (!(table instanceof CommandTable)) {
      const problems = [`table: ${describeValue(table)} is not a CommandTable`];
      throw new RpcError({ code: "DT_RPC_OPTIONS", problems });
    }
    if (this.#groups.has(groupId)) {
      throw new Error(`group ${groupId} is already registered`);
    }
    this.#groups.set(groupId, new Group(groupId, table, performance.now()));
  }

  /** Removes a group. Its requests in flight can still complete. */
  unregister(groupId: number): void {
    const group = this.#groups.get(groupId);
    if (group === undefined) {
      return;
    }
    this.#groups.delete(groupId);
    this.#leaving.delete(groupId);
    if (group.inFlight > 0) {
      this.#leaving.set(groupId, group);
      (group.drained ??= []).push(() => {
        if (this.#leaving.get(groupId) === group) {
          this.#leaving.delete(groupId);
        }
      });
    }
    group.stop(GroupState.removed);
    // Connections cache the group, and its handlers would keep all of its state in memory.
    group.table = group.table.withoutHandlers();
  }

  /**
   * Makes a group reject new requests. Resolves when its requests in flight have completed, even if
   * it is unregistered in the meantime. Resolves immediately for an unknown group.
   */
  drain(groupId: number): Promise<void> {
    const group = this.#groups.get(groupId);
    if (group?.state === GroupState.running) {
      group.stop(GroupState.draining);
    }
    return whenDrained(group ?? this.#leaving.get(groupId));
  }

  /**
   * Drains a group for at most `drainMs` milliseconds, and unregisters it. Resolves with whether all of its
   * requests completed in time. The others can still complete, and a later call waits for them too.
   */
  async retire(groupId: number, drainMs: number): Promise<boolean> {
    const group = this.#groups.get(groupId) ?? this.#leaving.get(groupId);
    const maxMs = drainTime(drainMs);
    if (group === undefined) {
      return true;
    }
    let timer: NodeJS.Timeout | undefined;
    const timeIsUp = new Promise<void>((resolve) => {
      timer = setTimeout(resolve, maxMs);
    });
    await Promise.race([this.drain(groupId), timeIsUp]);
    clearTimeout(timer);
    // The group may have been unregistered in the meantime, and its id reused.
    if (this.#groups.get(groupId) === group) {
      this.unregister(groupId);
    }
    return group.inFlight === 0;
  }

  /** Whether the group is registered. True while it drains. */
  exists(groupId: number): boolean {
    return this.#groups.has(groupId);
  }

  /** The performance.now() time of the group's last frame, or of its registration. 0 for an unknown group. */
  lastActivityMs(groupId: number): number {
    return this.#groups.get(groupId)?.lastActivityMs ?? 0;
  }

  find(groupId: number): Group | null {
    return this.#groups.get(groupId) ?? null;
  }
}

function whenDrained(group: Group | undefined): Promise<void> {
  return group === undefined || group.inFlight === 0
    ? Promise.resolve()
    : new Promise((resolve) => {
        (group.drained ??= []).push(resolve);
      });
}
