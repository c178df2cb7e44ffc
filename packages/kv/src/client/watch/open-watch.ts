// Hot path: per event of a watch. Bench: bench/watch.bench.ts. No closures, no promises.
import type { KvEvent } from "../../command/watch/watch-message.ts";
import {
  WATCH_INITIAL,
  WATCH_PREVIOUS,
  type WatchRequest,
} from "../../command/watch/watch-request.ts";
import type { WatchPlan } from "./watch-options.ts";

/** What a watch brings. */
export interface KvChange {
  /**
   * `state`: what was there at `revision`, all of it. `events`: what the write with this revision has changed, all of it.
   * `bookmark`: everything up to `revision` has come before.
   */
  readonly kind: "state" | "events" | "bookmark";
  readonly revision: number;
  /** In the order of the write, or of the keys; empty for a bookmark. */
  readonly events: readonly KvEvent[];
}

/** Who reads a watch. */
export interface WatchReader {
  /** The server has taken the watch, and what follows this revision will come. */
  onBegun(revision: number): void;
  /** Returns false when no more can be taken now. */
  onChange(change: KvChange): boolean;
  onEnded(error: Error): void;
}

/** A watch as the client keeps it, so that it can go on over another connection. */
export class OpenWatch {
  /** For the stream that carries it; a new one when it goes on after a pause. */
  id = 0;
  /** Bookmarks of the stream speak for it, too. */
  hasJoined = false;
  isPaused = false;
  /** Why it has not begun; it is asked for again. */
  rejection: Error | null = null;
  readonly plan: WatchPlan;
  readonly reader: WatchReader;
  /** Everything up to here was given to the reader; -1 before the server has said where it begins. */
  #revision: number;
  #isStateWanted: boolean;
  readonly #wantsPrevious: boolean;
  #state: KvEvent[] = [];
  /** Changes whose message is not complete. */
  #pending: { readonly kind: "events"; readonly revision: number; readonly events: KvEvent[] }[] =
    [];

  constructor(plan: WatchPlan, reader: WatchReader) {
    this.plan = plan;
    this.reader = reader;
    this.#revision = plan.from - 1;
    this.#isStateWanted = (plan.flags & WATCH_INITIAL) !== 0;
    this.#wantsPrevious = (plan.flags & WATCH_PREVIOUS) !== 0;
  }

  get revision(): number {
    return this.#revision;
  }

  /** Asks for what has not come yet. What was not complete comes again. */
  request(): WatchRequest {
    const { key, scope, flags } = this.plan;
    this.hasJoined = false;
    this.#state = [];
    this.#pending = [];
    return {
      id: this.id,
      scope,
      flags: this.#isStateWanted ? flags : flags & ~WATCH_INITIAL,
      from: this.#isStateWanted ? 0 : this.#revision + 1,
      key,
    };
  }

  begin(revision: number): void {
    if (!this.#isStateWanted) {
      this.reach(revision);
    }
    this.reader.onBegun(revision);
  }

  /** Everything up to here has come. */
  reach(revision: number): void {
    this.#revision = Math.max(this.#revision, revision);
  }

  addState(event: KvEvent): void {
    this.#state.push(event);
  }

  /** The state is complete. Returns what the reader does. */
  endState(revision: number): boolean {
    const events = this.#state;
    this.#state = [];
    this.#isStateWanted = false;
    this.reach(revision);
    return this.reader.onChange({ kind: "state", revision, events });
  }

  /** Returns whether it is the first event since the last `flush`. */
  add(revision: number, given: KvEvent): boolean {
    // Another watch of the client may have asked for what was there before.
    const event = given.previous === null || this.#wantsPrevious ? given : withoutPrevious(given);
    const last = this.#pending.at(-1);
    if (last?.revision === revision) {
      last.events.push(event);
    } else if (revision > this.#revision) {
      this.#pending.push({ kind: "events", revision, events: [event] });
    }
    return last === undefined;
  }

  /** What was not complete will not be any more. */
  end(error: Error): void {
    this.#pending = [];
    this.reader.onEnded(error);
  }

  /** The changes are complete. Returns false when the reader can take no more. */
  flush(): boolean {
    const pending = this.#pending;
    this.#pending = [];
    for (const change of pending) {
      this.#revision = change.revision;
      if (!this.reader.onChange(change)) {
        // What is left comes again.
        return false;
      }
    }
    return true;
  }
}

function withoutPrevious({ key, node }: KvEvent): KvEvent {
  return { key, node, previous: null };
}
