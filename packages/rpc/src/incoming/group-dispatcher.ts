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

/**
 * A group as the frames see it. Connections keep the last one they used, so `state` must be looked
 * at.
 */
export class Group {
  readonly id: number;
  table: api.CommandTable;
  state: GroupState = GroupState.running;
  /** Of performance.now(), when the last frame for the group arrived. */
  lastActivityMs = 0;
  /** Requests that were handed to a handler and have no answer yet. */
  inFlight = 0;
  /** Who waits until there are none; null for nobody. */
  drained: (() => void)[] | null = null;
  /** Made when it is first asked for. */
  #stopping: AbortController | null = null;

  constructor(id: number, table: api.CommandTable, nowMs: number) {
    this.id = id;
    this.table = table;
    this.lastActivityMs = nowMs;
  }

  /** Aborted when the group takes nothing new any more. A method that throws the reason tells its caller so. */
  get stopping(): AbortSignal {
    this.#stopping ??= new AbortController();
    if (this.state !== GroupState.running && !this.#stopping.signal.aborted) {
      const code: RequestRejectionCode = "DT_RPC_GROUP_STOPPED";
      this.#stopping.abort(new ServiceError(Status.groupStopped, code, "the group is stopping"));
    }
    return this.#stopping.signal;
  }

  /** Takes nothing new from now on. */
  stop(state: GroupState): void {
    this.state = state;
    if (this.#stopping !== null) {
      // Aborts it.
      void this.stopping;
    }
  }

  /** A request of this group has been answered, or dropped. */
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
 * Routes frames by their group id, each group to a command table of its own. Groups come and go
 * while traffic flows. A request for an unknown group is answered GROUP_NOT_FOUND, one for a
 * draining group GROUP_STOPPED; the sender of a one-way gets a nack with the same status.
 */
export class GroupDispatcher {
  readonly #groups = new Map<number, Group>();
  /** Removed ones whose last requests have no answer yet; of one id the latest. */
  readonly #leaving = new Map<number, Group>();

  get count(): number {
    return this.#groups.size;
  }

  /**
   * `groupId` is 1 to 2^32-1 and not registered. Group 0 is the server's or client's own command
   * table.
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
      throw new Error(`group ${groupId} is registered already`);
    }
    this.#groups.set(groupId, new Group(groupId, table, performance.now()));
  }

  /** From now on the group is unknown. Requests it has taken may still be answered. */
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
    // Connections keep the group for a while, and its handlers hold all that it had in memory.
    group.table = group.table.withoutHandlers();
  }

  /**
   * From now on the group takes nothing new. Resolves when every request it has taken is
   * answered, also when it was unregistered meanwhile; at once for an unknown group.
   */
  drain(groupId: number): Promise<void> {
    const group = this.#groups.get(groupId);
    if (group?.state === GroupState.running) {
      group.stop(GroupState.draining);
    }
    return whenAnswered(group ?? this.#leaving.get(groupId));
  }

  /**
   * Drains the group, for `drainMs` milliseconds at most, and unregisters it. Resolves with whether
   * every request it had taken was answered by then. Those that were not may still be; a call
   * that comes later waits for them, too.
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
    // Meanwhile it may have been unregistered, and its id be in use for another group.
    if (this.#groups.get(groupId) === group) {
      this.unregister(groupId);
    }
    return group.inFlight === 0;
  }

  /** Whether the group is registered; a draining one is. */
  exists(groupId: number): boolean {
    return this.#groups.has(groupId);
  }

  /**
   * When the last frame for the group arrived, or when it was registered; 0 for an unknown group.
   */
  lastActivityMs(groupId: number): number {
    return this.#groups.get(groupId)?.lastActivityMs ?? 0;
  }

  find(groupId: number): Group | null {
    return this.#groups.get(groupId) ?? null;
  }
}

function whenAnswered(group: Group | undefined): Promise<void> {
  return group === undefined || group.inFlight === 0
    ? Promise.resolve()
    : new Promise((resolve) => {
        (group.drained ??= []).push(resolve);
      });
}
