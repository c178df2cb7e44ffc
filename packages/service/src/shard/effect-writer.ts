// Hot path: per write. Bench: apps/bench service.
import { RaftError } from "@dt/raft";
import { type EffectJob, EffectQueue, type Effects, type EffectSource } from "@dt/raft/internal";
import { ServiceError, Status } from "@dt/rpc";
import { Rejection, UNAVAILABLE } from "../errors.ts";
import { ChangeEffects } from "../memory/change-effects.ts";
import { type EffectLog, type Prepared, segmentParts, type Work } from "../replica/effect-log.ts";
import { EntryKind, failureOf, type Upgrade } from "../replica/entries.ts";
import { LongWork, MIGRATION_MS, migrationMs } from "./long-work.ts";
import type { Call, ShardContext } from "./shard-context.ts";

/** A leader whose database fails tries to transfer leadership this often. */
const TRANSFER_MS = 10_000;
const SQLITE_FULL = 13;

class Job implements EffectJob<Buffer, ServiceError> {
  readonly work: Work;
  readonly bytes: number;
  readonly isAlone: boolean;
  readonly #call: Omit<Call, "caller">;

  constructor(work: Work, bytes: number, call: Omit<Call, "caller">) {
    this.work = work;
    this.bytes = bytes;
    this.isAlone = work.upgrade !== undefined;
    this.#call = call;
  }

  get isOver(): boolean {
    return this.#call.isOver;
  }

  succeed(result: Buffer): void {
    this.#call.succeed(result);
  }

  fail(error: RaftError | ServiceError): void {
    this.#call.fail(error);
  }
}

/** Runs a shard's writes and upgrades on the leader, and proposes their effects. */
export class EffectWriter implements EffectSource<Job, ServiceError> {
  readonly effectsType: number = EntryKind.effects;
  readonly partType: number = EntryKind.part;
  readonly #context: ShardContext;
  readonly #effects: EffectLog | ChangeEffects;
  readonly #mayRun: () => boolean;
  readonly #queue: EffectQueue<Job, Buffer, ServiceError>;
  readonly #longWork = new LongWork();
  #transferMs = 0;

  /** `mayRun` tells whether this version's methods may run on the applied schema. */
  constructor(context: ShardContext, effects: EffectLog | ChangeEffects, mayRun: () => boolean) {
    this.#context = context;
    this.#effects = effects;
    this.#mayRun = mayRun;
    this.#queue = new EffectQueue<Job, Buffer, ServiceError>(context.group, this);
  }

  write(name: string, run: NonNullable<Work["run"]>, bytes: number, call: Call): void {
    this.#queue.add(new Job({ name, run }, bytes, call));
  }

  /** Runs the migrations of an upgrade, and proposes their effects if they succeed. Resolves with the result. */
  migrate(upgrade: Upgrade): Promise<Buffer> {
    const effects = this.#effects;
    const segments =
      effects instanceof ChangeEffects ? undefined : effects.openSegments(this.#queue.partBytes);
    const expectedMs = migrationMs(this.#context.replica.service.migrations, upgrade.enables);
    const work = { name: "a migration", upgrade, expectedMs, ...(segments && { segments }) };
    return new Promise<Buffer>((resolve, fail) => {
      const succeed = (result: string | Buffer): void => resolve(Buffer.from(result));
      this.#queue.add(new Job(work, 0, { isOver: false, succeed, fail }));
    }).finally(() => segments?.close());
  }

  firstJob(fail: (error: RaftError | ServiceError) => void): Job | null {
    if (!(this.#effects instanceof ChangeEffects && this.#effects.needsUpgrade)) {
      return null;
    }
    const succeed = (result: string | Buffer): void => {
      const failure = failureOf(Buffer.from(result));
      if (failure !== null) {
        fail(new Rejection(failure[0], failure[1]));
      }
    };
    const { progress, stateMachine } = this.#context.replica;
    const isLarge = progress.head === "" && (stateMachine.snapshotPauseMs?.() ?? 0) > 0;
    const upgrade = { enables: [], foreignKeys: true };
    const work = { name: "a migration", upgrade, expectedMs: isLarge ? MIGRATION_MS : 0 };
    return new Job(work, 0, { isOver: false, succeed, fail });
  }

  pauseMs({ work }: Job): number {
    return this.#longWork.pauseMs(work, this.#context);
  }

  prepare({ work }: Job, fill: (run: (job: Job) => Effects | null) => void): void {
    const { group } = this.#context;
    this.#effects.prepare(
      group.timestampMs(),
      work.upgrade?.foreignKeys ?? true,
      (run) => fill((job) => this.#run(job, run)),
      group.logLevel,
    );
  }

  /** Logs a fault of the machine, and returns the error for the call, which has changed nothing. */
  onFault(cause: unknown): RaftError | ServiceError {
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

  #run(job: Job, run: (work: Work, seed: string) => Prepared): Effects | null {
    const context = this.#context;
    const { work, isAlone } = job;
    if (!isAlone && !this.#mayRun()) {
      job.fail(context.retry());
      return null;
    }
    const startMs = context.nowMs();
    const { outcome, seed, payload } = run(work, context.drawSeed());
    this.#noteIfSlow(work.name, startMs);
    if (!isAlone) {
      return { bizType: EntryKind.effects, seed, payload };
    }
    if (outcome.failure !== null) {
      // A migration is logged only if it succeeds.
      job.succeed(Buffer.from(outcome.result));
      return null;
    }
    const { segments } = work;
    const parts = segments && segments.partCount > 0 ? segmentParts(seed, segments) : undefined;
    return { bizType: EntryKind.migration, seed, payload, parts };
  }

  #noteIfSlow(method: string, startMs: number): void {
    const { group, logger } = this.#context;
    const nowMs = this.#context.nowMs();
    const ms = nowMs - startMs;
    if (ms > group.options.electionTimeoutMinMs / 2) {
      this.#longWork.note(method, ms, nowMs);
      const facts = { groupId: group.groupId, method, ms: Math.round(ms) };
      logger.warn(facts, "a write or a migration has blocked the leader; all calls waited for it");
    }
  }
}
