import { AsyncLocalStorage } from "node:async_hooks";
import { LeaderTasks } from "@dt/cluster/internal";
import { type Logger, RaftError, type RaftGroup } from "@dt/raft";
import { ServiceError } from "@dt/rpc";
import type { ReadContext } from "../definition/service.ts";
import type { Replica } from "../replica/replica.ts";

/** What the evaluation of a live read adds to a call. */
export interface LiveCall {
  /** Replaces the last argument of the read. */
  readonly context: ReadContext;
  /** Runs the confirmed read when live reads have time, or drops it if it has no subscribers left. */
  pace(read: () => void): void;
}

/** A call that has reached a replica. Exactly one of `succeed` and `fail` is called, once. */
export interface Call extends ReadContext {
  readonly live?: LiveCall | undefined;
  /** The server has already responded, so the call's session would no longer cover an entry. */
  readonly isOver: boolean;
  /** Receives the JSON of a read, or the result of an entry, which may be a failure. */
  succeed(result: string | Buffer): void;
  fail(error: RaftError | ServiceError): void;
}

/** What the parts of a running replica share. They take time from the group, so that a simulation can run them. */
export class ShardContext {
  readonly replica: Replica;
  readonly group: RaftGroup<Buffer>;
  readonly logger: Logger;
  /** Returns a unique and unpredictable seed of letters, digits and dashes. */
  readonly drawSeed: () => string;
  /** An entry that is proposed while a session call is handled would count as that call's. */
  readonly outsideCalls: <T>(work: () => T) => T = AsyncLocalStorage.snapshot();
  /** The capabilities that each member announced in its last response to `askMembers`. */
  readonly lastCode = new Map<number, readonly string[]>();
  readonly #timers = new Set<() => void>();
  #isClosed = false;

  constructor(replica: Replica, group: RaftGroup<Buffer>, logger: Logger, drawSeed: () => string) {
    this.replica = replica;
    this.group = group;
    this.logger = logger;
    this.drawSeed = drawSeed;
  }

  nowMs(): number {
    return this.group.clock.nowMs();
  }

  /** Runs `work` after `ms`, unless the replica has closed. Returns a function that cancels it. */
  after(ms: number, work: () => void): () => void {
    const { clock } = this.group;
    const timer = clock.setTimer(clock.nowMs() + ms, () => {
      this.#timers.delete(cancel);
      this.outsideCalls(work);
    });
    const cancel = (): void => {
      clock.clearTimer(timer);
      this.#timers.delete(cancel);
    };
    this.#timers.add(cancel);
    if (this.#isClosed) {
      cancel();
    }
    return cancel;
  }

  /** Returns tasks that run on the group's clock. Their failures are logged with `message`. */
  leaderTasks(message: string): LeaderTasks {
    const log = (err: unknown): void => {
      const isExpected = err instanceof RaftError || err instanceof ServiceError;
      this.logger[isExpected ? "debug" : "error"]({ groupId: this.group.groupId, err }, message);
    };
    return new LeaderTasks(log, (ms, work) => this.after(ms, work));
  }

  /** Like `RaftGroup.memberCapabilities`, and updates `lastCode`. */
  async askMembers(): Promise<Map<number, readonly string[] | null>> {
    const members = await this.group.memberCapabilities();
    for (const [nodeId, code] of members) {
      if (code !== null) {
        this.lastCode.set(nodeId, code);
      }
    }
    return members;
  }

  /** Resolves when this node has confirmed that it leads, and has applied every committed entry. */
  confirm(): Promise<void> {
    return new Promise((ready, fail) => this.group.read({ ready, fail }));
  }

  propose(bizType: number, payload: Buffer): Promise<Buffer> {
    return new Promise((succeed, fail) =>
      this.group.propose(bizType, payload, 0, payload.length, { succeed, fail }),
    );
  }

  /** Makes a client of any version send its call again, in the same session, to the leader. That may be this node. */
  retry(): RaftError {
    return new RaftError({ code: "DT_RAFT_NOT_LEADER", leader: this.group.leader() });
  }

  /** Converts the error of a step before a call. That step may have been executed, but the call was not. */
  beforeCall(error: RaftError): RaftError {
    return error.mayHaveExecuted ? this.retry() : error;
  }

  close(): void {
    this.#isClosed = true;
    this.#timers.forEach((cancel) => cancel());
  }
}
