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
  readonly #context: ShardContext;
  readonly #shard: Shard;
  #timers: Timer[] = [];

  constructor(context: ShardContext, shard: Shard) {
    this.#context = context;
    this.#shard = shard;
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
    this.#timers.forEach((timer) => timer.stop());
    if (term !== null) {
      this.#timers = [...this.#shard.routes]
        .filter(([, { versions }]) => versions.some(({ method }) => method.dueAt !== undefined))
        .map(([name, route]) => new Timer(this.#context, this.#shard, name, route));
      this.#timers.forEach((timer) => void this.#context.outsideCalls(() => timer.run()));
    }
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
  #isStopped = false;
  #hasChanged = false;
  #wake: (() => void) | null = null;
  /** The due time and the end of the last run. */
  #last = { dueMs: -Infinity, endMs: -Infinity };
  #pauseMs = PAUSE_MS;
  /** The user's function that runs, or ran last. */
  #part: "dueAt" | "write" = "dueAt";
  /** Set until a later attempt succeeds. */
  #failure: string | null = null;

  constructor(context: ShardContext, shard: Shard, name: string, write: Route) {
    this.#context = context;
    this.#shard = shard;
    this.#name = name;
    this.#write = write;
    const versions = write.versions.map((each) => ({
      ...each,
      name: dueAtOf(name),
      method: asRead(each.method),
    }));
    this.#read = { ...write, versions };
  }

  get problem(): string | null {
    const staysDue = this.#pauseMs === MAX_PAUSE_MS;
    const problem = this.#failure ?? (staysDue ? "its write does not move dueAt forward" : null);
    return problem === null || this.#isStopped ? null : `timer ${this.#name}: ${problem}`;
  }

  onChange(): void {
    this.#hasChanged = true;
    this.#wake?.();
  }

  stop(): void {
    this.#isStopped = true;
    this.onChange();
  }

  /** Ends after `stop`. Never rejects. */
  async run(): Promise<void> {
    const { group, logger, replica } = this.#context;
    for (let retryMs = PAUSE_MS; !this.#isStopped;) {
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
        await this.#sleep(retryMs);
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
    await this.#sleep(Math.min(PAUSE_MS, leftMs()));
    while (!this.#hasChanged && !this.#isStopped && leftMs() > 0) {
      await this.#sleep(Math.min(CLOCK_MS, leftMs()), true);
    }
  }

  async #fire(dueMs: number): Promise<void> {
    const context = this.#context;
    const pauseMs = dueMs > this.#last.dueMs ? PAUSE_MS : Math.min(2 * this.#pauseMs, MAX_PAUSE_MS);
    if (pauseMs === MAX_PAUSE_MS && this.#pauseMs < MAX_PAUSE_MS) {
      context.logger.warn({ groupId: context.group.groupId, method: this.#name }, STAYS_DUE);
    }
    this.#pauseMs = pauseMs;
    await this.#sleep(this.#last.endMs + pauseMs - context.nowMs());
    if (this.#isStopped) {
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

  #sleep(ms: number, endsOnChange: boolean = false): Promise<void> {
    return new Promise((resolve) => {
      const wake = (): void => {
        cancel();
        this.#wake = null;
        resolve();
      };
      const cancel = this.#context.after(Math.max(1, ms), wake);
      this.#wake = endsOnChange ? wake : null;
    });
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
