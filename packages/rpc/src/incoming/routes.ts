// Hot path: per request. Bench: bench/echo.bench.ts. No closures, no promises.
import { GroupState, type Group, type GroupDispatcher } from "./group-dispatcher.ts";
import { Status } from "../wire/status.ts";
import type { CommandTable, Handler } from "../api.ts";

/** The initial and maximum size of a connection's group cache. Both are powers of two. */
const RECENT_GROUPS = 16;
const MAX_RECENT_GROUPS = 4096;
/** The cache doubles after this many misses per slot. */
const GROWTH_MISSES = 16;

/** Finds the handlers for the frames of one connection. */
export class Routes {
  readonly #commands: CommandTable;
  readonly #groups: GroupDispatcher;
  /** A direct-mapped cache of recent groups, indexed by id. */
  #recentGroups = noGroups(RECENT_GROUPS);
  #misses = 0;
  /** The group of the last frame, or null. */
  group: Group | null = null;
  /** Why the last `find` returned null. */
  status: Status = Status.ok;

  constructor(commands: CommandTable, groups: GroupDispatcher) {
    this.#commands = commands;
    this.#groups = groups;
  }

  find(command: number, groupId: number, nowMs: number): Handler | null {
    let table = this.#commands;
    this.group = null;
    if (groupId !== 0) {
      const group = this.#findGroup(groupId);
      if (group === null) {
        return this.#none(Status.groupNotFound);
      }
      group.lastActivityMs = nowMs;
      if (group.state !== GroupState.running) {
        return this.#none(Status.groupStopped);
      }
      this.group = group;
      table = group.table;
    }
    return table.find(command) ?? this.#none(Status.notSupported);
  }

  #findGroup(groupId: number): Group | null {
    const recent = this.#recentGroups;
    const at = groupId & (recent.length - 1);
    const known = recent[at] ?? null;
    if (known !== null && known.id === groupId && known.state !== GroupState.removed) {
      return known;
    }
    const group = this.#groups.find(groupId);
    recent[at] = group;
    const mayGrow = group !== null && recent.length < MAX_RECENT_GROUPS;
    if (mayGrow && ++this.#misses > GROWTH_MISSES * recent.length) {
      this.#misses = 0;
      this.#recentGroups = noGroups(2 * recent.length);
    }
    return group;
  }

  #none(status: Status): null {
    this.status = status;
    return null;
  }
}

function noGroups(length: number): (Group | null)[] {
  return Array.from({ length }, () => null);
}
