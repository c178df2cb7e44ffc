import type { FiberGroup } from "@dt/fiber";
import { type Input, InputKind } from "../core/input.ts";
import type { NodeId } from "../core/message.ts";
import type { RaftCore } from "../core/raft-core.ts";
import { RaftError } from "../errors.ts";
import { isCorrupt, type RaftLog } from "../log/raft-log.ts";
import { PendingAdminRequests } from "./admin/pending-admin-requests.ts";
import { ApplyStage } from "./pipeline/apply-stage.ts";
import { Inbox } from "./pipeline/inbox.ts";
import { DiskHandover } from "./disk/disk-handover.ts";
import type { BaseGroupConfig, GroupDeps } from "./group-config.ts";
import { HookCaller } from "./group-hooks.ts";
import { GroupAvailability } from "./group-availability.ts";
import { OutputExecutor } from "./pipeline/output-executor.ts";
import { ProposalQueue } from "./pipeline/proposal-queue.ts";
import { ProposalStage } from "./pipeline/proposal-stage.ts";
import { ReadStage } from "./pipeline/read-stage.ts";
import { ReplicaInspector } from "./replica-inspector.ts";
import { SessionStage } from "./sessions/session-stage.ts";
import type { OpenedState } from "./recovery/open-state.ts";
import { ReplicaIntegrity } from "./recovery/replica-integrity.ts";
import { SnapshotSlots } from "./snapshots/snapshot-slots.ts";
import { SnapshotStage } from "./snapshots/snapshot-stage.ts";
import { asAsync, type KeptResults, type StateMachine } from "./state-machine.ts";
import type { DurableState } from "./store/durable-state.ts";
import { MachineTasks } from "./store/machine-tasks.ts";
import type { RaftTransport } from "./transport.ts";
import { OwnCommit } from "./recovery/own-commit.ts";
import { TurnSignal } from "./scheduler/turn-signal.ts";
import { WaiterGuard } from "./pipeline/waiter-guard.ts";
import { WitnessClient } from "./witness-client.ts";
import { WriteStage } from "./pipeline/write-stage.ts";

/**
 * Maximum size of a batch and its slab. Small slabs are reused while still in the CPU cache, and
 * cache misses dominate the cost of copying a payload.
 */
const MAX_BATCH_BYTES = 256 << 10;

/**
 * The components of a group. Each event is queued and raises the signal, and the next turn processes it.
 *
 * ```
 *   source               queue                           turn (`GroupLoop`)
 *
 *   requests ----------> proposals, reads --+            1. inbox, proposals, reads --> core
 *   transport ---------> inbox -------------+            2. core --> executor --> transport
 *   durable writes ----> inbox -------------+-> signal                       '--> writes --> log
 *   ticker ------------> inbox -------------+                    --> snapshots, witnesses
 *   snapshots, witnesses, admin --> onInput +            3. applies --> state machine --> proposal callbacks
 *   applies (entries read from the log) ----'            4. read callbacks, admin requests, hooks
 * ```
 *
 * Only `ReadFastPath` bypasses the signal; see `GroupLoop.onMessage`. `availability` and `disk`
 * never start a turn. They provide the reason for rejecting a request.
 */
export interface GroupParts<R> {
  readonly core: RaftCore;
  readonly availability: GroupAvailability;
  readonly signal: TurnSignal;
  readonly inbox: Inbox;
  readonly proposals: ProposalStage<R>;
  readonly reads: ReadStage;
  readonly writes: WriteStage;
  readonly disk: DiskHandover;
  readonly applies: ApplyStage<R>;
  /** Null for a group that takes no snapshots. */
  readonly snapshots: SnapshotStage | null;
  readonly executor: OutputExecutor;
  /** Creates the client when it is first needed. */
  readonly witnesses: () => WitnessClient;
  readonly inspector: ReplicaInspector;
  readonly integrity: ReplicaIntegrity;
  readonly ownCommit: OwnCommit;
  /** Starts the repair of what `integrity` has found. */
  readonly onFaulty: () => void;
  /** The pending requests of `GroupAdmin`. */
  readonly adminRequests: PendingAdminRequests;
  /** Null for a group without hooks. */
  readonly hooks: HookCaller | null;
  /** Queues an input for the core's next turn. */
  readonly onInput: (input: Input) => void;
  readonly onUnreachable: (peer: NodeId) => void;
}

export interface GroupPartsEvents {
  /** A fatal error occurred, and the group must stop. */
  readonly onFailed: (error: RaftError) => void;
  readonly onFaulty: () => void;
  onUnreadable(error: unknown, index: number): void;
  onNoSpace(): void;
  /** Requests the next tick instead of a later one. */
  onHurry(): void;
}

/** Creates and connects the components of a group. */
export function makeGroupParts<R>(
  config: BaseGroupConfig<R>,
  deps: GroupDeps,
  core: RaftCore,
  opened: OpenedState,
  fibers: FiberGroup,
  events: GroupPartsEvents,
): GroupParts<R> {
  const { groupId, log, options, stateMachine } = config;
  const { clock, logger, transport, drawSecret } = deps;
  const nowMs = (): number => clock.nowMs();
  const availability = new GroupAvailability(core, nowMs);
  const signal = new TurnSignal(fibers);
  const wake = (): void => signal.give();
  const inbox = new Inbox();
  const onInput = (input: Input): void => {
    inbox.input(input);
    events.onHurry();
    signal.give();
  };
  const onUnreachable = (peer: NodeId): void => {
    snapshots?.onUnreachable(peer);
    onInput({ kind: InputKind.unreachable, peer });
  };
  const onLogFailed = (cause: unknown): void =>
    events.onFailed(new RaftError({ code: "DT_RAFT_LOG_FAILED", groupId }, { cause }));
  const maxBatchBytes = Math.min(options.maxAppendBytes, MAX_BATCH_BYTES);
  const waiters = new WaiterGuard(deps.onWaiterError);
  const queue = new ProposalQueue<R>(maxBatchBytes, reusesMemory(log, transport), waiters);
  const sessions = keepsResults(stateMachine)
    ? new SessionStage(opened.sessions, stateMachine, groupId)
    : null;
  const writes = new WriteStage(
    log,
    {
      onNoSpace: (error) => {
        logger.error({ groupId, err: error }, "disk full");
        events.onNoSpace();
        disk.cause = error;
        signal.give();
      },
      onSpaceReturned: () => logger.info({ groupId }, "log writes resumed after a full disk"),
      onFailed: onLogFailed,
    },
    clock,
  );
  const tasks =
    asAsync(stateMachine) === null ? null : new MachineTasks(fibers, clock, opened.durable, wake);
  const disk = new DiskHandover({
    groupId,
    core,
    options,
    writes,
    tasks,
    stateMachine,
    logger,
    nowMs,
    loopDelayMs: () => deps.ticker?.delayMs ?? 0,
    hasStuckRetry: () => sessions?.running?.hasStuckRetry(nowMs()) === true,
  });
  if (tasks !== null) {
    tasks.onSpace = (error) => {
      if (error === null) {
        logger.info({ groupId }, "store writes resumed after a full disk");
      } else {
        logger.error({ groupId, err: error }, "disk full");
        disk.cause = error;
      }
      signal.give();
    };
  }
  const applies = new ApplyStage<R>(
    core,
    log,
    stateMachine,
    queue,
    {
      onFetched: wake,
      onFailed: (index, cause) =>
        events.onFailed(
          cause instanceof RaftError && (tasks === null || isAboutVersions(cause))
            ? cause
            : new RaftError({ code: "DT_RAFT_APPLY_FAILED", groupId, index }, { cause }),
        ),
    },
    opened.snapshot === null ? undefined : { ...opened.snapshot, level: opened.level },
    sessions,
    groupId,
    tasks,
  );
  const proposals = new ProposalStage<R>({
    groupId,
    core,
    options,
    queue,
    disk,
    applies,
    sessions,
    availability,
    signal,
    transport,
    drawSecret,
    logger,
    clock,
    maxBatchBytes,
  });
  const reads = new ReadStage({
    core,
    clock,
    applies,
    availability,
    signal,
    options,
    waiters,
    lane: deps.readLane,
    stateMachine,
    isOutOfSpace: () => tasks?.isFull === true && disk.isRejecting,
  });
  const integrity = new ReplicaIntegrity({ config, deps, core, catalog: opened.catalog });
  const inspector = new ReplicaInspector({ config, deps, core, applies, integrity, tasks });
  const shared = { core, applies, disk, signal, inspector, integrity, onInput };
  const snapshots = makeSnapshotStage(config, deps, opened, shared, tasks, events);
  const executor = new OutputExecutor({
    core,
    config,
    deps,
    availability,
    writes,
    reads: reads.queue,
    disk,
    onInput,
    onUnreachable,
    // An I/O error may pass, so it stops the group only if no snapshot can replace the entry.
    onDamaged: (error, index) =>
      isCorrupt(error) || index > core.appliedIndex
        ? onLogFailed(error)
        : events.onUnreadable(error, index),
  });
  let witnessClient: WitnessClient | undefined;
  const witnesses = (): WitnessClient =>
    (witnessClient ??= new WitnessClient(config, deps, onInput));
  const adminRequests = new PendingAdminRequests({
    onInput,
    onWaiting: wake,
    leader: () => availability.leader(),
    witnesses: () => core.configuration.witnesses ?? [],
  });
  const hasHooks = config.onLeading !== undefined || config.onApplied !== undefined;
  return {
    core,
    availability,
    signal,
    applies,
    inbox,
    proposals,
    reads,
    writes,
    disk,
    snapshots,
    executor,
    witnesses,
    inspector,
    integrity,
    ownCommit: new OwnCommit(core, config.stateMachine, opened.state),
    onFaulty: events.onFaulty,
    adminRequests,
    hooks: hasHooks
      ? new HookCaller({ groupId, core, applies, availability, logger }, config)
      : null,
    onInput,
    onUnreachable,
  };
}

function makeSnapshotStage<R>(
  { groupId, incarnation, log, options, stateMachine }: BaseGroupConfig<R>,
  { clock, logger, transport, snapshotSlots = new SnapshotSlots() }: GroupDeps,
  { catalog, target, sessions, durable }: OpenedState,
  parts: Pick<
    GroupParts<R>,
    "core" | "applies" | "disk" | "signal" | "inspector" | "integrity" | "onInput"
  >,
  tasks: MachineTasks | null,
  events: GroupPartsEvents,
): SnapshotStage | null {
  const { core, applies, disk, signal, inspector, onInput } = parts;
  if (catalog === null || target === null) {
    return null;
  }
  const stream = asAsync(stateMachine)?.streamSnapshot?.bind(stateMachine);
  const onSyncFailed = (error: unknown): never => {
    events.onFailed(error instanceof RaftError ? error : (durable as DurableState).failure(error));
    throw error;
  };
  return new SnapshotStage({
    groupId,
    core,
    log,
    applies,
    takeState:
      tasks === null || stream === undefined
        ? (stateMachine.takeSnapshot?.bind(stateMachine) ?? null)
        : (level) => tasks.stream(() => stream(level)),
    syncState:
      tasks === null || durable === null
        ? undefined
        : () => tasks.run("sync", () => tasks.untilSpace(() => durable.sync()).catch(onSyncFailed)),
    target: tasks?.guard(target) ?? target,
    firstRetainedIndex: () =>
      Math.max(stateMachine.firstRetainedIndex?.() ?? Infinity, disk.deletedBeforeIndex),
    stateMachine,
    inspector,
    integrity: parts.integrity,
    sessions,
    catalog,
    slots: snapshotSlots,
    options,
    clock,
    logger,
    send: (message) => transport.send(groupId, message, incarnation),
    onInput,
    onRestored: () => signal.give(),
    onFailed: events.onFailed,
  });
}

/** Any other `RaftError` of an asynchronous batch may come from a call to another group, and says nothing about the pending writes. */
function isAboutVersions({ fault }: RaftError): boolean {
  return (
    fault.code === "DT_RAFT_LEVEL" || (fault.code === "DT_RAFT_ENTRY_UNKNOWN" && fault.index > 0)
  );
}

/** Whether a batch's memory can be reused once the core has released it. */
export function reusesMemory(log: RaftLog, transport: RaftTransport): boolean {
  return log.keepsNoBatches === true && transport.encodesAtOnce === true;
}

export function keepsResults<R>(
  machine: StateMachine<R>,
): machine is StateMachine<R> & KeptResults<R> {
  return machine.encodeResult !== undefined && machine.decodeResult !== undefined;
}
