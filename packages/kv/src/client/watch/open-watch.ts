// Hot path: per event of a watch. Bench: bench/watch.bench.ts. No closures, no promises.
import type { KvEvent } from "../../command/watch/watch-message.ts";
import {
  WATCH_INITIAL,
  WATCH_PREVIOUS,
  WATCH_REASON,
  WATCH_SOURCE,
  type WatchRequest,
} from "../../command/watch/watch-request.ts";
import type { WatchPlan } from "./watch-options.ts";

/** A notification from a watch. */
export interface KvChange {
  /**
   * The type of notification:
   *
   * - `state`: the complete state at `revision`
   * - `events`: all changes made by the write at `revision`
   * - `bookmark`: all changes up to `revision` have been delivered
   */
  readonly kind: "state" | "events" | "bookmark";
  readonly revision: number;
  /** In write order for `events` and in key order for `state`. Empty for a bookmark. */
  readonly events: readonly KvEvent[];
}

/** The consumer of a watch. */
export interface WatchReader {
  /** The server has accepted the watch and will send all changes after this revision. */
  onBegun(revision: number): void;
  /** Returns false if the reader cannot accept more changes now. */
  onChange(change: KvChange): boolean;
  /** The next state is that of another group with the same id. */
  onReplaced(): void;
  onEnded(error: Error): void;
}

/** The client-side state of a watch, which lets it resume on another connection. */
export class OpenWatch {
  /** The ID within the stream. A watch gets a new ID when it resumes after a pause. */
  id = 0;
  /** The watch has caught up, so the stream's bookmarks apply to it. */
  hasJoined = false;
  isPaused = false;
  /** Why the last attempt to start failed. The watch is being retried. */
  rejection: Error | null = null;
  /** The incarnation of the group that the reader's revisions refer to, or null if it is unknown. */
  incarnation: number | null = null;
  readonly plan: WatchPlan;
  readonly reader: WatchReader;
  /** The last revision delivered to the reader, or -1 until the server has reported the start revision. */
  #revision: number;
  #isStateWanted: boolean;
  readonly #wantsPrevious: boolean;
  #state: KvEvent[] = [];
  /** Changes from a message that is still incomplete. */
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

  /** Builds the request for all undelivered changes. Incomplete changes are dropped, and the server resends them. */
  request(): WatchRequest {
    const { key, scope, flags } = this.plan;
    this.hasJoined = false;
    this.#state = [];
    this.#pending = [];
    return {
      id: this.id,
      scope,
      flags: WATCH_REASON | WATCH_SOURCE | (this.#isStateWanted ? flags : flags & ~WATCH_INITIAL),
      from: this.#isStateWanted ? 0 : this.#revision + 1,
      key,
    };
  }

  /** Returns false if the watch has started in another group with the same id, whose revisions are unrelated. */
  continuesIn(incarnation: number): boolean {
    if (this.incarnation !== null && this.incarnation !== incarnation) {
      if (!this.#isStateWanted) {
        return false;
      }
      this.reader.onReplaced();
    }
    this.incarnation = incarnation;
    return true;
  }

  begin(revision: number): void {
    if (!this.#isStateWanted) {
      this.reach(revision);
    }
    this.reader.onBegun(revision);
  }

  /** Records that all changes up to `revision` have arrived. */
  reach(revision: number): void {
    this.#revision = Math.max(this.#revision, revision);
  }

  addState(event: KvEvent): void {
    this.#state.push(event);
  }

  /** Delivers the complete state. Returns false if the reader cannot accept more. */
  endState(revision: number): boolean {
    const events = this.#state;
    this.#state = [];
    this.#isStateWanted = false;
    this.reach(revision);
    return this.reader.onChange({ kind: "state", revision, events });
  }

  /** Returns whether this is the first event since the last `flush`. */
  add(revision: number, given: KvEvent): boolean {
    // Another watch of this client may have requested the previous node.
    const event = given.previous === null || this.#wantsPrevious ? given : withoutPrevious(given);
    const last = this.#pending.at(-1);
    if (last?.revision === revision) {
      last.events.push(event);
    } else if (revision > this.#revision) {
      const change = { kind: "events" as const, revision, events: [event] };
      if (last === undefined) {
        // Unlike `push`, this leaves no spare capacity.
        this.#pending = [change];
      } else {
        this.#pending.push(change);
      }
    }
    return last === undefined;
  }

  /** Ends the watch and drops incomplete changes. */
  end(error: Error): void {
    this.#pending = [];
    this.reader.onEnded(error);
  }

  /** Delivers the pending changes, which are now complete. Returns false if the reader cannot accept more. */
  flush(): boolean {
    const pending = this.#pending;
    this.#pending = [];
    for (const change of pending) {
      this.#revision = change.revision;
      if (!this.reader.onChange(change)) {
        // The server resends the remaining changes when the watch resumes.
        return false;
      }
    }
    return true;
  }
}

function withoutPrevious({ key, node }: KvEvent): KvEvent {
  return { key, node, previous: null };
}
