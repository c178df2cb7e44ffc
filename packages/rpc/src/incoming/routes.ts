// Hot path: per request. Bench: bench/echo.bench.ts. No closures, no promises.
import { GroupState, type Group, type GroupDispatcher } from "./group-dispatcher.ts";
import { Status } from "../wire/status.ts";
import type { CommandTable, Handler } from "../api.ts";

/** So many groups of one peer are found without a Map: at first, and when it has called many. Powers of two. */
const RECENT_GROUPS = 16;
const MAX_RECENT_GROUPS = 4096;
/** They become twice as many when each place has changed hands so often. */
const GROWTH_MISSES = 16;

/** Finds the handlers for the frames of one connection, and says why there is none. */
export class Routes {
  readonly #commands: CommandTable;
  readonly #groups: GroupDispatcher;
  /** The groups of the last frames, each at the place that its id has. */
  #recentGroups = noGroups(RECENT_GROUPS);
  #misses = 0;
  /** That of the last frame; null for one without a group. */
  group: Group | null = null;
  /** Why `find` has found nothing. */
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
