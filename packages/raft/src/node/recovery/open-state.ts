import type { BaseGroupConfig, GroupDeps, Member } from "../group-config.ts";
import { SessionTable } from "../sessions/session-table.ts";
import { isIntactAt, recoverState, type RecoveredState } from "./recover-state.ts";
import type { RestoreTarget } from "../snapshots/restore-snapshot.ts";
import { SnapshotCatalog } from "../snapshots/snapshot-catalog.ts";
import { readLevel } from "../../entry/level-payload.ts";
import {
  EntryType,
  RECORD_HEADER_BYTES,
  recordLength,
  recordTimestamp,
  recordType,
  storedBytes,
} from "../../entry/record.ts";
import { isDamage, type RaftLog } from "../../log/raft-log.ts";
import { firstIntact, type SnapshotMeta } from "../../log/snapshot-store.ts";
import { endsBefore, FIRST_INCARNATION, type LogState } from "../../core/log/log-state.ts";
import { RaftError } from "../../errors.ts";
import { isUnrepairable, LogRepair, mayExistElsewhere } from "./log-repair.ts";
import type { LostEndLog } from "./lost-end.ts";
import { asAsync } from "../state-machine.ts";
import { DurableState } from "../store/durable-state.ts";
import { recoverStore } from "../store/recover-store.ts";
import { initialMembers } from "./initial-voters.ts";
import { rebuildUnopened } from "./rebuild-unopened.ts";

const READ_BYTES = 4 << 20;

/** Information from the last log entries that `LogState` does not have. */
interface LogEnd {
  /** Timestamp of the last entry; 0 when there is none. */
  readonly timestampMs: number;
  readonly level: number;
}

/**
 * Reads the last timestamp and the feature level of an open log. The level is the snapshot's, unless the log has
 * recorded a higher one. In that case a LEVEL entry follows the snapshot or was about to be written.
 */
async function readLogEnd(
  log: RaftLog,
  { firstIndex, lastIndex }: LogState,
  snapshot: SnapshotMeta | null,
  snapshotLevel: number,
): Promise<LogEnd> {
  const promised = log.level ?? snapshotLevel;
  let level = snapshotLevel;
  let timestampMs = snapshot?.timestampMs ?? 0;
  let next = Math.max(firstIndex, (snapshot?.index ?? 0) + 1);
  if (promised <= snapshotLevel) {
    next = Math.max(next, lastIndex);
  }
  while (next <= lastIndex) {
    const batches = await log.read(next, lastIndex, READ_BYTES);
    for (const { bytes } of batches) {
      for (let at = 0; at < bytes.length; at += storedBytes(recordLength(bytes, at))) {
        timestampMs = recordTimestamp(bytes, at);
        if (recordType(bytes, at) === EntryType.level) {
          level = readLevel(bytes, at + RECORD_HEADER_BYTES, at + recordLength(bytes, at)).level;
        }
        next++;
      }
    }
  }
  return { timestampMs, level };
}

export interface OpenedState extends RecoveredState {
  /** The initial voters. */
  readonly members: readonly Member[];
  /** Null for a group without a snapshot store. */
  readonly catalog: SnapshotCatalog | null;
  /** Null for a state machine that cannot be restored. */
  readonly target: RestoreTarget | null;
  /** The sessions restored from the snapshot. */
  readonly sessions: SessionTable;
  /** Null for a state machine without a store. */
  readonly durable: DurableState | null;
  readonly end: LogEnd;
}

/** Opens a group's log and snapshots and restores its state machine. Closes them on failure. */
export async function openState<R>(
  config: BaseGroupConfig<R>,
  deps: GroupDeps,
): Promise<OpenedState> {
  const { logger } = deps;
  const { groupId, log, nodeId, snapshots, stateMachine } = config;
  const catalog = snapshots === undefined ? null : new SnapshotCatalog(snapshots, groupId, logger);
  const sessions = new SessionTable();
  const store = asAsync(stateMachine)?.store;
  const { incarnation = FIRST_INCARNATION } = config;
  const durable =
    store === undefined ? null : new DurableState(store, sessions, groupId, incarnation);
  const opened = await openLog(config, deps, catalog, durable).catch(async (error: unknown) => {
    await snapshots?.close();
    throw error;
  });
  try {
    if (durable !== null && stateMachine.firstRetainedIndex !== undefined) {
      const problems = ["stateMachine: store cannot be combined with firstRetainedIndex"];
      throw new RaftError({ code: "DT_RAFT_OPTIONS", problems });
    }
    const members = initialMembers(config, opened, basesOf(catalog, durable));
    const target = targetOf(stateMachine, sessions, durable);
    const start = members.map((member) => member.nodeId);
    const parts = { groupId, log, catalog, target, nodeId, start, logger };
    const recovered = await (durable === null
      ? recoverState(parts, opened)
      : recoverStore(parts, opened, durable));
    const { state, snapshot, level } = recovered;
    const end = await readLogEnd(log, state, snapshot, level);
    return { ...recovered, members, catalog, target, sessions, durable, end };
  } catch (error) {
    await log.close();
    await snapshots?.close();
    throw error;
  }
}

export function targetOf<R>(
  stateMachine: BaseGroupConfig<R>["stateMachine"],
  sessions: SessionTable,
  durable: DurableState | null = null,
): RestoreTarget | null {
  return stateMachine.restoreSnapshot === undefined
    ? null
    : {
        copiesChunks: stateMachine.copiesChunks === true,
        restoreState: stateMachine.restoreSnapshot.bind(stateMachine),
        around: durable?.replace.bind(durable),
        checkSessions: (bytes) => void SessionTable.decode(bytes),
        restoreSessions: (bytes) => sessions.takeOver(SessionTable.decode(bytes)),
      };
}

/**
 * Opens a group's log, lists its snapshots, and repairs the log if needed. On failure, closes the
 * log immediately, or at server shutdown if other members may need its intact entries.
 */
export async function openLog<R>(
  config: BaseGroupConfig<R>,
  deps: GroupDeps,
  catalog: SnapshotCatalog | null,
  durable: DurableState | null = null,
): Promise<LogState> {
  const { log, groupId, incarnation = FIRST_INCARNATION } = config;
  log.setIncarnation?.(incarnation);
  const state = await log.open().catch(async (error: unknown) => {
    // Close it so that the group's log can be opened again. Ignore a close error, because the open
    // error is more useful.
    await log.close().catch(() => {});
    if (config.rebuildPeers === undefined || !isDamage(error)) {
      throw error;
    }
    await catalog?.open();
    throw await rebuildUnopened(config, deps, catalog, error);
  });
  try {
    // Snapshots provide the membership if the log has lost it.
    await catalog?.open();
    if (durable !== null) {
      await durable.load();
    }
    warnOfRemoval(state, config, deps);
    const isDamaged = (state.damaged ?? []).length > 0;
    const { lostEnd = null }: RaftLog & LostEndLog = log;
    if (!isDamaged && lostEnd === null) {
      return state;
    }
    if (isDamaged && log.repair === undefined) {
      throw new RaftError({ code: "DT_RAFT_LOG_FAILED", groupId });
    }
    await deps.onRepair?.();
    const bases = basesOf(catalog, durable);
    // A repair asks the members, so it must not take them from edited options. Unreadable entries may hold a configuration.
    const members = isDamaged ? config.members : initialMembers(config, state, bases);
    const usable =
      log.skipDamage === undefined ? [] : bases.filter((base) => isIntactAt(state, base));
    const start =
      durable === null
        ? catalog && (await firstIntact(catalog.store, usable))
        : usable.find((base) => base === durable.loaded);
    return await new LogRepair({ ...config, members }, deps, state, bases).run(start?.index);
  } catch (cause) {
    const error = mayExistElsewhere(cause, config.members)
      ? await rebuildUnopened(config, deps, catalog, cause)
      : cause;
    if (isUnrepairable(error) && deps.closing?.aborted === false) {
      const onFailed = (err: unknown): void =>
        deps.logger.error({ groupId, err }, "failed to close a corrupt log");
      const close = (): void => void log.close().catch(onFailed);
      deps.closing.addEventListener("abort", close, { once: true });
    } else {
      await log.close();
    }
    throw error;
  }
}

/** Newest first. Like a snapshot, the store proves which entries are committed and who the members are. */
function basesOf(catalog: SnapshotCatalog | null, durable: DurableState | null): SnapshotMeta[] {
  return [...(catalog?.all ?? []), durable?.loaded ?? null]
    .filter((base) => base !== null)
    .toSorted((a, b) => b.index - a.index);
}

/** Warns because a new group created under a removed group's id would wait for a leader indefinitely. */
function warnOfRemoval<R>(
  { lastIndex: index, termRuns, prevTerm, removedEnd }: LogState,
  { groupId }: BaseGroupConfig<R>,
  { logger }: GroupDeps,
): void {
  const term = termRuns.at(-1)?.term ?? prevTerm;
  if (removedEnd !== undefined && endsBefore({ index, term }, removedEnd)) {
    logger.warn(
      { groupId, removedEnd },
      "this group's log was removed from this node; until the entries are replicated again, the node will not lead or vote for a candidate that lacks them",
    );
  }
}
