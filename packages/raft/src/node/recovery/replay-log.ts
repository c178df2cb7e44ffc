import type { LogState } from "../../core/log/log-state.ts";
import type { EntryBatch } from "../../entry/entry-batch.ts";
import { RaftError } from "../../errors.ts";
import { isCorrupt, type RaftLog } from "../../log/raft-log.ts";
import type { SnapshotMeta, SnapshotStore, SnapshotWriter } from "../../log/snapshot-store.ts";
import { EntryCursor } from "../pipeline/entry-cursor.ts";
import { keepsResults } from "../group-parts.ts";
import { KindCheck } from "../pipeline/kind-check.ts";
import { SILENT_LOGGER } from "../logger.ts";
import { SessionStage } from "../sessions/session-stage.ts";
import { SessionTable } from "../sessions/session-table.ts";
import { asAsync, type StateMachine } from "../state-machine.ts";
import { DurableState } from "../store/durable-state.ts";
import { recoverStore } from "../store/recover-store.ts";
import { SnapshotStream } from "../store/snapshot-stream.ts";
import { EnvelopeSource } from "../snapshots/envelope.ts";
import { targetOf } from "./open-state.ts";
import { configOf, recoverState } from "./recover-state.ts";
import { SnapshotCatalog } from "../snapshots/snapshot-catalog.ts";

const CHUNK_BYTES = 1 << 20;
const START = { index: 0, term: 0, chain: 0, timestampMs: 0 };

/** The stored data of a stopped replica. */
export interface StoredReplica<R> {
  readonly groupId: number;
  /** An open log. `state` is the result of its `open`. */
  readonly log: RaftLog;
  readonly state: LogState;
  /** Not opened yet. The caller closes it. */
  readonly snapshots: SnapshotStore;
  /** A newly created state machine. */
  readonly stateMachine: StateMachine<R>;
}

/**
 * Applies a log to the newest intact snapshot, and adds a snapshot of the result to the store. It applies
 * uncommitted entries too, so the replica must never run with this store again. It stops before the first
 * corrupt entry. Resolves with the snapshot, or null for an empty log. Rejects with DT_RAFT_SNAPSHOT_MISSING,
 * DT_RAFT_NO_SNAPSHOTS, and the errors of the log, the store and the state machine. A trial adds no snapshot.
 */
export async function replayLog<R>(
  replica: StoredReplica<R>,
  isTrial = false,
): Promise<SnapshotMeta | null> {
  const { groupId, log, snapshots, stateMachine } = replica;
  if (stateMachine.takeSnapshot === undefined) {
    throw new RaftError({ code: "DT_RAFT_NO_SNAPSHOTS", groupId });
  }
  const catalog = new SnapshotCatalog(snapshots, groupId, SILENT_LOGGER);
  await catalog.open();
  const table = new SessionTable();
  const target = targetOf(stateMachine, table);
  const parts = { groupId, log, catalog, target, nodeId: 0, start: [], logger: SILENT_LOGGER };
  const { state, snapshot, level } = await recoverState(parts, replica.state);
  if (snapshot === null && state.firstIndex > 1) {
    const { firstIndex } = state;
    throw new RaftError({ code: "DT_RAFT_SNAPSHOT_MISSING", groupId, firstIndex });
  }
  const sessions = keepsResults(stateMachine)
    ? new SessionStage(table, stateMachine, groupId)
    : null;
  const kinds = new KindCheck(groupId, stateMachine, sessions);
  const cursor = new EntryCursor(sessions, kinds);
  cursor.startAt(level);
  let { index, term, chain, timestampMs } = snapshot ?? START;
  for await (const batch of intactBatches(log, index + 1, state)) {
    const results: R[] = [];
    kinds.onBatch(batch, term, cursor.level);
    cursor.reset(batch);
    do {
      stateMachine.applyBatch(cursor, results);
      if (cursor.isHeld) {
        sessions?.keep(results.at(-1) as R);
      }
    } while (cursor.isHeld && cursor.resume());
    // No client waits for the results.
    sessions?.abandon();
    ({ lastIndex: index, term, chain } = batch);
    timestampMs = cursor.count > 0 ? cursor.timestampMs : timestampMs;
  }
  if (index === (snapshot?.index ?? 0)) {
    return snapshot;
  }
  const config = state.configs.findLast((each) => each.index <= index) ?? configOf(snapshot);
  const meta = {
    index,
    term,
    chain,
    timestampMs,
    membership: config?.payload ?? Buffer.alloc(0),
    membershipIndex: config?.index ?? 0,
  };
  if (isTrial) {
    return { ...meta, id: "", byteLength: 0 };
  }
  const source = stateMachine.takeSnapshot(cursor.level);
  return store(snapshots, meta, new EnvelopeSource(table.encode(), source, cursor.level));
}

/** Whether `replayLog` accepts the state machine. */
export function canReplay(stateMachine: StateMachine): boolean {
  return asAsync(stateMachine) === null && stateMachine.takeSnapshot !== undefined;
}

/** The durable store of a stopped replica. */
export interface LoadedStore {
  /** The last entry that it has applied. */
  readonly position: SnapshotMeta;
  /**
   * Adds its state to the open `snapshots`, unless the log starts later or the state machine takes no snapshots. Resolves with
   * the state of the log, which it resets as a start would. Rejects with DT_RAFT_STORE_FAILED for the store of another log.
   */
  snapshot(log: RaftLog, state: LogState, snapshots: SnapshotStore): Promise<LogState>;
}

/** Reads a store, and commits nothing to it. Null if there is none, or if it is empty or incomplete. Rejects with DT_RAFT_STORE_FAILED. */
export async function loadStore(
  stateMachine: StateMachine,
  groupId: number,
  incarnation: number,
): Promise<LoadedStore | null> {
  const machine = asAsync(stateMachine);
  if (machine?.store === undefined) {
    return null;
  }
  const table = new SessionTable();
  const durable = new DurableState(machine.store, table, groupId, incarnation);
  await durable.load();
  const position = durable.loaded;
  if (position === null) {
    return null;
  }
  const snapshot: LoadedStore["snapshot"] = async (log, opened, snapshots) => {
    if (position.index < opened.prevIndex) {
      return opened;
    }
    const parts = { groupId, log, nodeId: 0, start: [], logger: SILENT_LOGGER };
    const { state } = await recoverStore(
      { ...parts, catalog: null, target: null },
      opened,
      durable,
    );
    const { level } = position;
    const stream = machine.streamSnapshot?.bind(machine, level);
    const source = stream
      ? new SnapshotStream(stream, (first) => first())
      : machine.takeSnapshot?.(level);
    if (source !== undefined) {
      await store(snapshots, position, new EnvelopeSource(table.encode(), source, level));
    }
    return state;
  };
  return { position, snapshot };
}

async function* intactBatches(
  log: RaftLog,
  firstIndex: number,
  { damaged = [], lastIndex }: LogState,
): AsyncGenerator<EntryBatch> {
  const gap = damaged.find((range) => range.lastIndex >= firstIndex);
  const endIndex = gap === undefined ? lastIndex : gap.firstIndex - 1;
  let isNearDamage = false;
  for (let next = firstIndex; next <= endIndex;) {
    let batches: EntryBatch[] = [];
    try {
      batches = await log.read(next, isNearDamage ? next : endIndex, CHUNK_BYTES);
    } catch (error) {
      if (!isCorrupt(error)) {
        throw error;
      }
      if (isNearDamage) {
        return;
      }
      isNearDamage = true;
    }
    yield* batches;
    next = (batches.at(-1)?.lastIndex ?? next - 1) + 1;
  }
}

async function store(
  snapshots: SnapshotStore,
  meta: Omit<SnapshotMeta, "id" | "byteLength">,
  source: EnvelopeSource,
): Promise<SnapshotMeta> {
  const { index, term, chain, timestampMs, membership, membershipIndex } = meta;
  const id = `${index}-${chain.toString(16).padStart(8, "0")}-replayed`;
  const next = async (): Promise<Buffer[] | null> => {
    await source.stream?.fill();
    return source.next(CHUNK_BYTES);
  };
  let writer: SnapshotWriter | undefined;
  try {
    let parts = await next();
    writer = await snapshots.create({
      id,
      index,
      term,
      chain,
      timestampMs,
      membership,
      membershipIndex,
    });
    for (; parts !== null; parts = await next()) {
      for (const part of parts) {
        await writer.write(part, true);
      }
    }
    return await writer.finish();
  } finally {
    source.close();
    await writer?.abort();
    await source.stream?.drain();
  }
}
