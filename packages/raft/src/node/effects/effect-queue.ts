// Hot path: per write. Bench: apps/bench service.
import { AsyncLocalStorage, AsyncResource } from "node:async_hooks";
import { RaftError } from "../../errors.ts";
import type { RaftGroup } from "../raft-group.ts";
import { isSessionCall } from "../sessions/session-call.ts";
import { partHead, partsOf } from "./parts.ts";

/** A batch ends after this time, so that the event loop runs, or at this size. */
const BATCH_MS = 10;
const PART_BYTES = 1 << 20;
/** The entry of a call whose result the session already has. It follows nothing, so it is declined if it is ever applied. */
const NO_EFFECTS = Buffer.from("[null]");

/** Work that the leader runs. Exactly one of `succeed` and `fail` is called, once. */
export interface EffectJob<R, E> {
  /** The size of the input. */
  readonly bytes: number;
  /** It shares its batch with no other job. */
  readonly isAlone: boolean;
  /** The server has already responded, so the call's session would no longer cover an entry. */
  readonly isOver: boolean;
  succeed(result: R, index: number): void;
  fail(error: RaftError | E): void;
}

/** The entry of a job. */
export interface Effects {
  readonly bizType: number;
  /** Names the entry. No other entry of the group has this seed. */
  readonly seed: string;
  readonly payload: Buffer;
  /** The parts to which the payload refers. By default, a large payload is split. */
  readonly parts?: Iterable<Buffer> | undefined;
}

/** What differs between the kinds of state. `E` is their own type of error. */
export interface EffectSource<Job, E> {
  /** The `bizType` of entries with effects; null while the log cannot have any. */
  readonly effectsType: number | null;
  readonly partType: number;
  /** A job that must be applied before any other, or null. If it fails, it calls `fail`. */
  firstJob(fail: (error: RaftError | E) => void): Job | null;
  /** How long the job may block a member. Elections are postponed for that time. */
  pauseMs(job: Job): number;
  /**
   * Lets `fill` run jobs on the applied state, each after the one before, and then undoes them. It need not call `fill` while the state is
   * busy. `run` returns null for a job that it has ended itself, and throws only for a fault of the machine.
   */
  prepare(first: Job, fill: (run: (job: Job) => Effects | null) => void): void;
  /** Returns the error for the jobs that a fault has kept from running. */
  onFault(cause: unknown): RaftError | E;
}

interface Queued<Job> {
  readonly job: Job;
  /** Carries the session call. */
  readonly scope: AsyncResource;
  effects: Effects | null;
}

interface Batch<Job> {
  /** The jobs that need an entry. */
  readonly jobs: Queued<Job>[];
  /** How many jobs have left the queue, including those that have failed. */
  taken: number;
}

/**
 * Runs the waiting writes on the leader's state, undoes them, and proposes their effects. One batch is in flight. An entry must apply
 * only directly after the one on which it was prepared, and otherwise have the state machine's `declinedResult`.
 */
export class EffectQueue<Job extends EffectJob<R, E>, R, E = never> {
  readonly #group: RaftGroup<R>;
  readonly #source: EffectSource<Job, E>;
  /** An entry that is proposed while a session call is handled would count as that call's. */
  readonly #outsideCalls: <T>(work: () => T) => T = AsyncLocalStorage.snapshot();
  #waiting: Queued<Job>[] = [];
  #waitingBytes = 0;
  #declined: Queued<Job>[] = [];
  #isBusy = false;
  /** The term in which this node has applied the entries of earlier leaders. */
  #term = 0;

  /** Create it outside any call. */
  constructor(group: RaftGroup<R>, source: EffectSource<Job, E>) {
    this.#group = group;
    this.#source = source;
  }

  get partBytes(): number {
    return Math.min(PART_BYTES, this.#group.options.maxEntryBytes >> 1);
  }

  add(job: Job): void {
    const group = this.#group;
    const { maxPendingProposals, maxPendingBytes } = group.options;
    const pending = this.#waiting.length;
    const pendingBytes = this.#waitingBytes;
    if (!group.isLeader) {
      job.fail(group.stopped === null ? this.#retry() : this.#beforeCall(group.stopped));
    } else if (
      !job.isAlone &&
      (pending >= maxPendingProposals || pendingBytes >= maxPendingBytes)
    ) {
      job.fail(new RaftError({ code: "DT_RAFT_PROPOSALS_FULL", pending, pendingBytes }));
    } else {
      this.#waiting.push(queued(job));
      this.#waitingBytes += job.bytes;
      if (!this.#isBusy) {
        this.#isBusy = true;
        void this.#outsideCalls(() => this.#runBatches());
      }
    }
  }

  /** Never rejects. */
  async #runBatches(): Promise<void> {
    const group = this.#group;
    while (this.#waiting.length > 0) {
      try {
        // The other requests of this turn join the batch.
        await new Promise<void>((resolve) => group.clock.defer(resolve));
        const { term } = group;
        if (term !== this.#term) {
          await new Promise<void>((ready, fail) => group.read({ ready, fail }));
          this.#term = term;
        }
        await this.#runBatch();
      } catch (error) {
        this.#failWaiting(error instanceof RaftError ? error : this.#source.onFault(error));
      }
    }
    this.#isBusy = false;
  }

  async #runBatch(): Promise<void> {
    const group = this.#group;
    const { clock } = group;
    let failure = null as RaftError | E | null;
    const first = this.#source.firstJob((error) => void (failure = error));
    if (first !== null) {
      this.#putBack([queued(first)]);
    }
    const pauseMs = this.#source.pauseMs((this.#waiting[0] as Queued<Job>).job);
    if (pauseMs > 0) {
      await group.postponeElections(pauseMs);
    }
    const startMs = clock.nowMs();
    try {
      if (!group.isLeader) {
        throw group.stopped ?? this.#retry();
      }
      const batch = this.#prepare(pauseMs);
      await (batch === null
        ? new Promise<void>((resolve) => void clock.setTimer(startMs + 1, resolve))
        : this.#proposeAll(batch));
      this.#putBack(this.#declined.splice(0));
      if (failure !== null) {
        this.#failWaiting(failure);
      }
    } finally {
      if (pauseMs > 0) {
        // The followers may still be running it.
        void group.postponeElections(clock.nowMs() - startMs);
      }
    }
  }

  /** Takes the jobs that fit into one batch from the queue, and returns those that need an entry. Returns null if the state is busy. */
  #prepare(pauseMs: number): Queued<Job>[] | null {
    const batch: Batch<Job> = { jobs: [], taken: 0 };
    try {
      this.#source.prepare((this.#waiting[0] as Queued<Job>).job, (run) =>
        this.#fill(batch, pauseMs, run),
      );
    } catch (error) {
      // A fault of the machine is never a result. The jobs before it are valid.
      batch.taken ||= 1;
      const last = this.#waiting[batch.taken - 1];
      const failure = this.#source.onFault(error);
      if (last !== batch.jobs.at(-1)) {
        last?.job.fail(failure);
      }
    }
    this.#take(batch.taken);
    return batch.taken === 0 ? null : batch.jobs;
  }

  /** Runs waiting jobs until the batch is full. */
  #fill(batch: Batch<Job>, pauseMs: number, run: (job: Job) => Effects | null): void {
    const group = this.#group;
    const { partBytes } = this;
    const endMs = group.clock.nowMs() + BATCH_MS;
    const isRetry = (): boolean => group.isRetry();
    let bytes = 0;
    for (const each of this.#waiting) {
      const { job, scope } = each;
      // Slow work needs an announcement first.
      const startsBatch = job.isAlone || this.#source.pauseMs(job) > pauseMs;
      if (batch.taken > 0 && (startsBatch || bytes > partBytes || group.clock.nowMs() > endMs)) {
        return;
      }
      batch.taken++;
      if (job.isOver) {
        job.fail(this.#retry());
        continue;
      }
      const bizType = this.#source.effectsType;
      each.effects =
        scope.runInAsyncScope(isRetry) && bizType !== null
          ? { bizType, seed: "", payload: NO_EFFECTS }
          : run(job);
      if (each.effects !== null) {
        batch.jobs.push(each);
        bytes += each.effects.payload.length;
      }
      if (job.isAlone) {
        return;
      }
    }
  }

  /** Resolves when every entry has its result. Never rejects. */
  #proposeAll(batch: readonly Queued<Job>[]): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>();
    const { partBytes } = this;
    let inFlight = batch.length + 1;
    const onEnd = (): void => void (--inFlight === 0 && resolve());
    for (const each of batch) {
      const { seed, payload, parts } = each.effects as Effects;
      if (parts !== undefined) {
        void this.#proposeInParts(each, parts, payload, onEnd);
      } else if (payload.length > partBytes && seed !== "") {
        // It has ended the batch, so no entry has to wait for its parts.
        const last = partHead(seed, Math.ceil(payload.length / partBytes));
        void this.#proposeInParts(each, partsOf(seed, payload, partBytes), last, onEnd);
      } else {
        this.#propose(each, payload, onEnd);
      }
    }
    onEnd();
    return promise;
  }

  /** The parts are outside the session, and change nothing until the call's own entry follows. */
  async #proposeInParts(
    each: Queued<Job>,
    parts: Iterable<Buffer>,
    last: Buffer,
    onEnd: () => void,
  ): Promise<void> {
    const group = this.#group;
    const source = this.#source;
    const { job } = each;
    try {
      for (const part of parts) {
        await new Promise((succeed, fail) =>
          group.append(source.partType, part, { succeed, fail }),
        );
      }
      if (job.isAlone) {
        // The run and the parts have used some of the announced time.
        await group.postponeElections(source.pauseMs(job));
      }
      if (job.isOver) {
        throw this.#retry();
      }
    } catch (error) {
      onEnd();
      job.fail(error instanceof RaftError ? this.#beforeCall(error) : source.onFault(error));
      return;
    }
    this.#propose(each, last, onEnd);
  }

  #propose(each: Queued<Job>, payload: Buffer, onEnd: () => void): void {
    const group = this.#group;
    const { job, scope, effects } = each;
    scope.runInAsyncScope(() => {
      const isInSession = isSessionCall();
      group.append((effects as Effects).bizType, payload, {
        succeed: (result, index) => {
          onEnd();
          if (result !== group.stateMachine.declinedResult) {
            job.succeed(result, index);
          } else if (isInSession || job.isAlone) {
            job.fail(this.#retry());
          } else {
            this.#declined.push(each);
          }
        },
        fail: (error) => {
          onEnd();
          job.fail(error);
        },
      });
    });
  }

  #putBack(jobs: Queued<Job>[]): void {
    if (jobs.length > 0) {
      this.#waiting = jobs.concat(this.#waiting);
      this.#waitingBytes += jobs.reduce((sum, { job }) => sum + job.bytes, 0);
    }
  }

  #take(count: number): Queued<Job>[] {
    const taken = this.#waiting.splice(0, count);
    this.#waitingBytes -= taken.reduce((sum, { job }) => sum + job.bytes, 0);
    return taken;
  }

  #failWaiting(error: RaftError | E): void {
    const failure = error instanceof RaftError ? this.#beforeCall(error) : error;
    this.#take(Infinity).forEach(({ job }) => job.fail(failure));
  }

  /** Makes a client of any version send its call again, in the same session, to the leader. That may be this node. */
  #retry(): RaftError {
    return new RaftError({ code: "DT_RAFT_NOT_LEADER", leader: this.#group.leader() });
  }

  /** Converts the error of a step before a call. That step may have been executed, but the call was not. */
  #beforeCall(error: RaftError): RaftError {
    return error.mayHaveExecuted ? this.#retry() : error;
  }
}

function queued<Job>(job: Job): Queued<Job> {
  return { job, scope: new AsyncResource("dt.write"), effects: null };
}
