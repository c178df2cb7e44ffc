import type { LeaderTasks, LeaderTerm } from "@dt/cluster/internal";
import { errorCodeOf, messageOf } from "@dt/codec/internal";
import { ReadMode } from "../definition/description.ts";
import type { Method } from "../definition/service.ts";
import { FAILED, MAX_MESSAGE_LENGTH, MethodError, UNSUPPORTED } from "../errors.ts";
import { failureOf, NO_RESULT as NO_INPUT } from "../replica/entries.ts";
import type { ShardContext } from "./shard-context.ts";
import { type Route, type Shard, WRITE } from "./shard.ts";

const CALLER = "timer:";
/** The least time between two runs of a timer, and between two calls of `dueAt` while nothing is due. */
const PAUSE_MS = 50;
/** The pause doubles up to this while runs leave the due time unchanged, and while a timer waits to be enabled. */
const MAX_PAUSE_MS = 1000;
/** The pause doubles up to this while a timer fails. */
const MAX_RETRY_MS = 30_000;
/** The wall clock may jump, so a long wait looks at it again. */
const CLOCK_MS = 10_000;

export const STAYS_DUE = "a timer stays due after it has run; its write must move dueAt forward";

/** Runs the writes that have `dueAt` while this node leads. They derive from the state, so nothing is stored for them. */
export class Timers {
  readonly #tasks: LeaderTasks;
  /** The timers of the latest term. */
  readonly #timers: Timer[] = [];

  constructor(context: ShardContext, shard: Shard) {
    this.#tasks = context.leaderTasks("timer failed");
    const timed = [...shard.routes].filter(([, { method }]) => method.dueAt !== undefined);
    for (const [at, [name, route]] of timed.entries()) {
      this.#tasks.add((term) => {
        this.#timers[at] = new Timer(context, shard, name, route, term);
        return this.#timers[at].run();
      });
    }
    context.replica.changeListeners.push(() => {
      for (const timer of this.#timers) {
        timer.onChange();
      }
    });
  }

  /** Whether a timer's write is in flight. */
  get isWriting(): boolean {
    return this.#timers.some(({ isWriting }) => isWriting);
  }

  /** Why timers do not work, one text for each. Empty unless this node leads. */
  get problems(): string[] {
    return this.#timers.flatMap(({ problem }) => problem ?? []);
  }

  onLeading(term: number | null): void {
    this.#tasks.onLeading(term);
  }
}

/** One timer during one term. */
class Timer {
  isWriting = false;
  readonly #context: ShardContext;
  readonly #shard: Shard;
  readonly #name: string;
  readonly #write: Route;
  /** `dueAt` as a read, which is enabled together with its write. */
  readonly #read: Route;
  readonly #term: LeaderTerm;
  #hasChanged = false;
  /** A change ends the wait for the due time, but not a pause. */
  #awaitsDueTime = false;
  /** The due time and the end of the last run. */
  #last = { dueMs: -Infinity, endMs: -Infinity };
  #pauseMs = PAUSE_MS;
  /** The user's function that runs, or ran last. */
  #part: "dueAt" | "write" = "dueAt";
  /** Set until a later attempt succeeds. */
  #failure: string | null = null;

  constructor(context: ShardContext, shard: Shard, name: string, write: Route, term: LeaderTerm) {
    this.#context = context;
    this.#shard = shard;
    this.#name = name;
    this.#write = write;
    this.#term = term;
    this.#read = { ...write, name: dueAtOf(name), method: asRead(write.method) };
  }

  get problem(): string | null {
    const staysDue = this.#pauseMs === MAX_PAUSE_MS;
    const problem = this.#failure ?? (staysDue ? "its write does not move dueAt forward" : null);
    return problem === null || this.#term.signal.aborted ? null : `timer ${this.#name}: ${problem}`;
  }

  onChange(): void {
    this.#hasChanged = true;
    if (this.#awaitsDueTime) {
      this.#term.wake();
    }
  }

  /** Ends with the term. Never rejects. */
  async run(): Promise<void> {
    const { group, logger, replica } = this.#context;
    for (let retryMs = PAUSE_MS; !this.#term.signal.aborted;) {
      try {
        await this.#step();
        retryMs = PAUSE_MS;
      } catch (error) {
        const code = errorCodeOf(error);
        const isExpected = code === UNSUPPORTED || code === "DT_RAFT_NOT_LEADER" || !group.isLeader;
        retryMs = Math.min(2 * retryMs, isExpected ? MAX_PAUSE_MS : MAX_RETRY_MS);
        const [method, part] = [this.#name, this.#part];
        // The result of a call omits what the method threw.
        const thrown = replica.runner.lastErrors.get(part === "write" ? method : dueAtOf(method));
        const err = code === FAILED ? (thrown ?? error) : error;
        const cause = messageOf(err).slice(0, MAX_MESSAGE_LENGTH);
        this.#failure = isExpected ? null : `its ${part} failed: ${cause}`;
        const facts = { groupId: group.groupId, method, part, retryMs, err };
        logger[isExpected ? "debug" : "error"](facts, "timer failed");
        await this.#term.sleep(retryMs);
      }
    }
  }

  async #step(): Promise<void> {
    const { group } = this.#context;
    this.#hasChanged = false;
    this.#part = "dueAt";
    const json = await this.#shard.invoke(this.#read, ReadMode.leader, NO_INPUT, CALLER);
    const dueMs = (JSON.parse(String(json)) as number | null) ?? Infinity;
    const leftMs = (): number => dueMs - group.timestampMs();
    if (leftMs() <= 0) {
      await this.#fire(dueMs);
      return;
    }
    this.#last.dueMs = -Infinity;
    this.#pauseMs = PAUSE_MS;
    this.#failure = null;
    await this.#term.sleep(Math.min(PAUSE_MS, leftMs()));
    this.#awaitsDueTime = true;
    while (!this.#hasChanged && !this.#term.signal.aborted && leftMs() > 0) {
      await this.#term.sleep(Math.min(CLOCK_MS, leftMs()));
    }
    this.#awaitsDueTime = false;
  }

  async #fire(dueMs: number): Promise<void> {
    const context = this.#context;
    const pauseMs = dueMs > this.#last.dueMs ? PAUSE_MS : Math.min(2 * this.#pauseMs, MAX_PAUSE_MS);
    if (pauseMs === MAX_PAUSE_MS && this.#pauseMs < MAX_PAUSE_MS) {
      context.logger.warn({ groupId: context.group.groupId, method: this.#name }, STAYS_DUE);
    }
    this.#pauseMs = pauseMs;
    await this.#term.sleep(this.#last.endMs + pauseMs - context.nowMs());
    if (this.#term.signal.aborted) {
      return;
    }
    this.isWriting = true;
    this.#part = "write";
    const result = await this.#shard
      .invoke(this.#write, WRITE, NO_INPUT, CALLER)
      .finally(() => (this.isWriting = false));
    const failure = failureOf(Buffer.from(result));
    if (failure !== null) {
      throw new MethodError(failure[0], failure[1]);
    }
    this.#last = { dueMs, endMs: context.nowMs() };
    this.#failure = null;
  }
}

/** The name under which the errors of a timer's `dueAt` are logged. */
function dueAtOf(name: string): string {
  return `dueAt of ${name}`;
}

function asRead({ schema, dueAt }: Method): Method {
  const run = (state: never): number | null => {
    const dueMs: unknown = dueAt?.(state) ?? Infinity;
    if (typeof dueMs !== "number") {
      throw new TypeError(
        `dueAt must return milliseconds since the epoch or null, not a ${typeof dueMs}`,
      );
    }
    return dueMs === Infinity ? null : dueMs;
  };
  return { kind: "read", schema, run };
}
