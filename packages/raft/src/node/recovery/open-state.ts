import type { BaseGroupConfig, GroupDeps } from "../group-config.ts";
import { SessionTable } from "../sessions/session-table.ts";
import { recoverState, type RecoveredState } from "./recover-state.ts";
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
import type { RaftLog } from "../../log/raft-log.ts";
import type { SnapshotMeta } from "../../log/snapshot-store.ts";
import { endsBefore, FIRST_INCARNATION, type LogState } from "../../core/log/log-state.ts";
import { RaftError } from "../../errors.ts";
import { isUnrepairable, LogRepair } from "./log-repair.ts";
import type { LostEndLog } from "./lost-end.ts";

const READ_BYTES = 4 << 20;

/** What the last entries of a log say, besides its state. */
interface LogEnd {
  /** Timestamp of the last entry; 0 when there is none. */
  readonly stampMs: number;
  readonly level: number;
}

/**
 * Looks at the end of an open log. Its level is that of the snapshot, unless the log has promised a higher one: then a
 * LEVEL entry is behind the snapshot, or was about to be written.
 */
async function lookAtEnd(
  log: RaftLog,
  { firstIndex, lastIndex }: LogState,
  snapshot: SnapshotMeta | null,
  snapshotLevel: number,
): Promise<LogEnd> {
  const promised = log.level ?? snapshotLevel;
  let level = snapshotLevel;
  let stampMs = snapshot?.timestampMs ?? 0;
  let next = Math.max(firstIndex, (snapshot?.index ?? 0) + 1);
  if (promised <= snapshotLevel) {
    next = Math.max(next, lastIndex);
  }
  while (next <= lastIndex) {
    const batches = await log.read(next, lastIndex, READ_BYTES);
    for (const { bytes } of batches) {
      for (let at = 0; at < bytes.length; at += storedBytes(recordLength(bytes, at))) {
        stampMs = recordTimestamp(bytes, at);
        if (recordType(bytes, at) === EntryType.level) {
          level = readLevel(bytes, at + RECORD_HEADER_BYTES, at + recordLength(bytes, at)).level;
        }
        next++;
      }
    }
  }
  return { stampMs, level };
}

export interface OpenedState extends RecoveredState {
  /** Null for a group without a snapshot store. */
  readonly catalog: SnapshotCatalog | null;
  /** Null for a state machine that cannot be restored. */
  readonly target: RestoreTarget | null;
  /** The sessions as the snapshot has them. */
  readonly sessions: SessionTable;
  /** Of the log. */
  readonly end: LogEnd;
}

/** Opens a group's log and snapshots and restores its state machine; closes what it opened when it fails. */
export async function openState<R>(
  config: BaseGroupConfig<R>,
  deps: GroupDeps,
): Promise<OpenedState> {
  const { logger } = deps;
  const { groupId, log, members, nodeId, snapshots, stateMachine } = config;
  const catalog = snapshots === undefined ? null : new SnapshotCatalog(snapshots, groupId, logger);
  const opened = await openLog(config, deps, catalog).catch(async (error: unknown) => {
    await snapshots?.close();
    throw error;
  });
  try {
    const sessions = new SessionTable();
    const target = targetOf(stateMachine, sessions);
    const start = members.map((member) => member.nodeId);
    const parts = { groupId, log, catalog, target, nodeId, start, logger };
    const recovered = await recoverState(parts, opened);
    const { state, snapshot, level } = recovered;
    const end = await lookAtEnd(log, state, snapshot, level);
    return { ...recovered, catalog, target, sessions, end };
  } catch (error) {
    await log.close();
    await snapshots?.close();
    throw error;
  }
}

export function targetOf<R>(
  stateMachine: BaseGroupConfig<R>["stateMachine"],
  sessions: SessionTable,
): RestoreTarget | null {
  return stateMachine.restoreSnapshot === undefined
    ? null
    : {
        copiesChunks: stateMachine.copiesChunks === true,
        restoreState: stateMachine.restoreSnapshot.bind(stateMachine),
        checkSessions: (bytes) => void SessionTable.decode(bytes),
        restoreSessions: (bytes) => sessions.takeOver(SessionTable.decode(bytes)),
      };
}

/**
 * Opens a group's log and lists its snapshots, and has the log repaired when it needs to be. When that fails the log
 * is closed: at once, or with the server when other members may need what is good in it.
 */
export async function openLog<R>(
  config: BaseGroupConfig<R>,
  deps: GroupDeps,
  catalog: SnapshotCatalog | null,
): Promise<LogState> {
  const { log, groupId, incarnation = FIRST_INCARNATION } = config;
  log.setIncarnation?.(incarnation);
  const state = await log.open().catch(async (error: unknown) => {
    // Another log of the group may be opened later. What was never open may refuse: why it is not open says more.
    await log.close().catch(() => {});
    throw error;
  });
  try {
    // They know who the members are where the log has lost it.
    await catalog?.open();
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
    return await new LogRepair(config, deps, state, catalog?.all ?? []).run();
  } catch (error) {
    if (isUnrepairable(error) && deps.closing?.aborted === false) {
      const onFailed = (err: unknown): void =>
        deps.logger.error({ groupId, err }, "a damaged log failed to close");
      const close = (): void => void log.close().catch(onFailed);
      deps.closing.addEventListener("abort", close, { once: true });
    } else {
      await log.close();
    }
    throw error;
  }
}

/** Who made a new group under an old id would wait for its leader forever. */
function warnOfRemoval<R>(
  { lastIndex: index, termRuns, prevTerm, removedEnd }: LogState,
  { groupId }: BaseGroupConfig<R>,
  { logger }: GroupDeps,
): void {
  const term = termRuns.at(-1)?.term ?? prevTerm;
  if (removedEnd !== undefined && endsBefore({ index, term }, removedEnd)) {
    logger.warn(
      { groupId, removedEnd },
      "the log of this group was removed here: until its entries are back, this node does not lead, and votes for nobody who lacks them",
    );
  }
}
