// Hot path: per write. Bench: apps/bench service.
import assert from "node:assert";
import { AsyncResource } from "node:async_hooks";
import { RaftError } from "@dt/raft";
import { ServiceError, Status } from "@dt/rpc";
import { UNAVAILABLE } from "../errors.ts";
import {
  type EffectLog,
  NO_EFFECTS,
  type Prepared,
  segmentParts,
  splitEffects,
  type Work,
} from "../replica/effect-log.ts";
import { DECLINED, EntryKind, type Upgrade } from "../replica/entries.ts";
import { LongWork, migrationMs } from "./long-work.ts";
import type { Call, ShardContext } from "./shard-context.ts";

/** A batch ends after this time, so that the event loop runs, or at this size. */
const BATCH_MS = 10;
const BATCH_BYTES = 1 << 20;
const PART_BYTES = 1 << 20;
/** A leader whose database fails tries to transfer leadership this often. */
const TRANSFER_MS = 10_000;
const SQLITE_FULL = 13;

interface Job extends Work {
  readonly call: Call;
  /** The size of the input. */
  readonly bytes: number;
  /** Carries the session call. */
  readonly scope: AsyncResource;
  /** Null for a call whose result the session already has. */
  prepared: Prepared | null;
}

interface Batch {
  /** The jobs that need an entry. */
  readonly jobs: Job[];
  /** How many jobs have left the queue, including those that have failed. */
  taken: number;
}

/** Runs the waiting writes on the leader's state, undoes them, and proposes their effects. One batch is in flight. */
export class EffectWriter {
  readonly #context: ShardContext;
  readonly #effects: EffectLog;
  readonly #mayRun: () => boolean;
  readonly #longWork = new LongWork();
  #waiting: Job[] = [];
  #waitingBytes = 0;
  #isBusy = false;
  /** The proposed jobs that have no response yet. */
  #inFlight = 0;
  /** The term in which this node has applied the entries of earlier leaders. */
  #term = 0;
  #transferMs = 0;

  /** `mayRun` tells whether this version's methods may run on the applied schema. */
  constructor(context: ShardContext, effects: EffectLog, mayRun: () => boolean) {
    this.#context = context;
    this.#effects = effects;
    this.#mayRun = mayRun;
  }

  write(name: string, run: NonNullable<Work["run"]>, bytes: number, call: Call): void {
    const { group } = this.#context;
    const { maxPendingProposals, maxPendingBytes } = group.options;
    const pending = this.#waiting.length;
    const pendingBytes = this.#waitingBytes;
    if (!group.isLeader) {
      call.fail(
        group.stopped === null ? this.#context.retry() : this.#context.beforeCall(group.stopped),
      );
    } else if (pending >= maxPendingProposals || pendingBytes >= maxPendingBytes) {
      call.fail(new RaftError({ code: "DT_RAFT_PROPOSALS_FULL", pending, pendingBytes }));
    } else {
      this.#add({ name, run, bytes, call, scope: new AsyncResource("dt.write"), prepared: null });
    }
  }

  /** Runs the migrations of an upgrade, and proposes their effects if they succeed. Resolves with the result. */
  migrate(upgrade: Upgrade): Promise<Buffer> {
    const segments = this.#effects.openSegments(this.#partBytes());
    return new Promise<Buffer>((resolve, fail) => {
      const succeed = (result: string | Buffer): void => resolve(Buffer.from(result));
      const call = { caller: "", isOver: false, succeed, fail };
      this.#add({
        name: "a migration",
        upgrade,
        segments,
        expectedMs: migrationMs(this.#context.replica.service.migrations, upgrade.enables),
        bytes: 0,
        call,
        scope: new AsyncResource("dt.migration"),
        prepared: null,
      });
    }).finally(() => segments.close());
  }

  #add(job: Job): void {
    this.#waiting.push(job);
    this.#waitingBytes += job.bytes;
    if (!this.#isBusy) {
      this.#isBusy = true;
      void this.#context.outsideCalls(() => this.#runBatches());
    }
  }

  /** Never rejects. */
  async #runBatches(): Promise<void> {
    const context = this.#context;
    const { group } = context;
    while (this.#waiting.length > 0) {
      try {
        // The other requests of this turn join the batch.
        await new Promise<void>((resolve) => group.clock.defer(resolve));
        const { term } = group;
        if (term !== this.#term) {
          await context.confirm();
          this.#term = term;
        }
        await this.#runBatch();
      } catch (error) {
        const failure =
          error instanceof RaftError ? context.beforeCall(error) : this.#onFault(error);
        this.#take(Infinity).forEach(({ call }) => call.fail(failure));
      }
    }
    this.#isBusy = false;
  }

  async #runBatch(): Promise<void> {
    const context = this.#context;
    const { group } = context;
    const [first] = this.#waiting;
    const pauseMs = first === undefined ? 0 : this.#longWork.pauseMs(first, context.nowMs());
    if (pauseMs > 0) {
      await group.postponeElections(pauseMs);
    }
    const startMs = context.nowMs();
    try {
      if (!group.isLeader) {
        throw context.retry();
      }
      const count = this.#waiting.length;
      const batch = this.#prepare(pauseMs);
      // The database is busy if no job was taken.
      await (this.#waiting.length === count
        ? new Promise<void>((resolve) => void group.clock.setTimer(startMs + 1, resolve))
        : this.#proposeAll(batch));
    } finally {
      if (pauseMs > 0) {
        // The followers may still be running it.
        void group.postponeElections(context.nowMs() - startMs);
      }
    }
  }

  /** Takes the jobs that fit into one batch from the queue, and returns those that need an entry. */
  #prepare(pauseMs: number): Job[] {
    assert(this.#inFlight === 0, "only one batch of effects may be in flight");
    const { group } = this.#context;
    const batch: Batch = { jobs: [], taken: 0 };
    try {
      this.#effects.prepare(
        group.timestampMs(),
        this.#waiting[0]?.upgrade?.foreignKeys ?? true,
        (run) => this.#fill(batch, pauseMs, run),
        group.logLevel,
      );
    } catch (error) {
      this.#failLast(batch, error);
    }
    this.#take(batch.taken);
    return batch.jobs;
  }

  /** Runs waiting jobs until the batch is full. */
  #fill(batch: Batch, pauseMs: number, run: (work: Work, seed: string) => Prepared): void {
    const context = this.#context;
    const maxBytes = Math.min(BATCH_BYTES, this.#partBytes());
    const upgrade = this.#waiting[0]?.upgrade;
    const startMs = context.nowMs();
    let nowMs = startMs;
    let bytes = 0;
    for (const job of this.#waiting) {
      // An upgrade is alone in its batch, and slow work needs an announcement first.
      const startsBatch = job.upgrade !== upgrade || this.#longWork.pauseMs(job, nowMs) > pauseMs;
      if (batch.taken > 0 && (startsBatch || nowMs - startMs > BATCH_MS || bytes > maxBytes)) {
        return;
      }
      batch.taken++;
      if (job.upgrade === undefined && (job.call.isOver || !this.#mayRun())) {
        job.call.fail(context.retry());
        continue;
      }
      const isRetry = job.scope.runInAsyncScope(() => context.group.isRetry());
      job.prepared = isRetry ? null : run(job, context.drawSeed());
      batch.jobs.push(job);
      bytes += job.prepared?.payload.length ?? 0;
      const ms = context.nowMs() - nowMs;
      nowMs += ms;
      this.#noteIfSlow(job.name, ms, nowMs);
    }
  }

  #noteIfSlow(method: string, ms: number, nowMs: number): void {
    const { group, logger } = this.#context;
    if (ms > group.options.electionTimeoutMinMs / 2) {
      this.#longWork.note(method, ms, nowMs);
      const facts = { groupId: group.groupId, method, ms: Math.round(ms) };
      logger.warn(facts, "a write or a migration has blocked the leader; all calls waited for it");
    }
  }

  /** A fault of the machine is never a result. The jobs before it are valid. */
  #failLast(batch: Batch, fault: unknown): void {
    batch.taken ||= 1;
    const job = this.#waiting[batch.taken - 1];
    const failure = this.#onFault(fault);
    if (job !== batch.jobs.at(-1)) {
      job?.call.fail(failure);
    }
  }

  /** Resolves when every job has its response. Never rejects. */
  #proposeAll(batch: readonly Job[]): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>();
    this.#inFlight = batch.length + 1;
    const onEnd = (): void => void (--this.#inFlight === 0 && resolve());
    for (const job of batch) {
      const { prepared, upgrade, segments, call } = job;
      if (prepared === null) {
        this.#propose(job, NO_EFFECTS, onEnd);
      } else if (upgrade !== undefined && prepared.outcome.failure !== null) {
        // A migration is logged only if it succeeds.
        call.succeed(Buffer.from(prepared.outcome.result));
        onEnd();
      } else if (segments !== undefined && segments.partCount > 0) {
        void this.#proposeInParts(
          job,
          segmentParts(prepared.seed, segments),
          prepared.payload,
          onEnd,
        );
      } else if (prepared.payload.length > this.#partBytes()) {
        // It has ended the batch, so no entry has to wait for its parts.
        const { parts, last } = splitEffects(prepared, this.#partBytes());
        void this.#proposeInParts(job, parts, last, onEnd);
      } else {
        this.#propose(job, prepared.payload, onEnd);
      }
    }
    onEnd();
    return promise;
  }

  /** The parts are outside the session, and change nothing until the call's own entry follows. */
  async #proposeInParts(
    job: Job,
    parts: Iterable<Buffer>,
    last: Buffer,
    onEnd: () => void,
  ): Promise<void> {
    const context = this.#context;
    try {
      for (const part of parts) {
        await context.propose(EntryKind.part, part);
      }
      if (job.upgrade !== undefined) {
        // The trial and the parts have used some of the announced time.
        await context.group.postponeElections(this.#longWork.pauseMs(job, context.nowMs()));
      }
      if (job.call.isOver) {
        throw context.retry();
      }
    } catch (error) {
      job.call.fail(error instanceof RaftError ? context.beforeCall(error) : this.#onFault(error));
      onEnd();
      return;
    }
    this.#propose(job, last, onEnd);
  }

  #propose({ scope, call, upgrade }: Job, payload: Buffer, onEnd: () => void): void {
    const { group } = this.#context;
    const bizType = upgrade === undefined ? EntryKind.effects : EntryKind.migration;
    scope.runInAsyncScope(() =>
      group.propose(bizType, payload, 0, payload.length, {
        succeed: (result) => {
          onEnd();
          if (result === DECLINED) {
            call.fail(this.#context.retry());
          } else {
            call.succeed(result);
          }
        },
        fail: (error) => {
          onEnd();
          call.fail(error);
        },
      }),
    );
  }

  #partBytes(): number {
    return Math.min(PART_BYTES, this.#context.group.options.maxEntryBytes >> 1);
  }

  #take(count: number): Job[] {
    const taken = this.#waiting.splice(0, count);
    this.#waitingBytes -= taken.reduce((sum, { bytes }) => sum + bytes, 0);
    return taken;
  }

  /** Logs a fault of the machine, and returns the error for the call, which has changed nothing. */
  #onFault(cause: unknown): RaftError | ServiceError {
    const context = this.#context;
    const { group, replica, logger } = context;
    const { errcode = 0 } = cause as { readonly errcode?: number };
    const message = "the leader cannot write its database";
    const unavailable = new ServiceError(Status.notReady, UNAVAILABLE, message, { cause });
    replica.runner.reject(unavailable, "a write");
    if (context.nowMs() >= this.#transferMs && group.successors().length > 0) {
      this.#transferMs = context.nowMs() + TRANSFER_MS;
      group.transferLeadership().catch((err: unknown) => {
        logger.warn({ groupId: group.groupId, err }, "leadership transfer failed");
      });
    }
    const isFull = (errcode & 0xff) === SQLITE_FULL;
    return isFull
      ? new RaftError({ code: "DT_RAFT_NO_SPACE", taken: false }, { cause })
      : unavailable;
  }
}
