import type { BaseGroupConfig, GroupDeps } from "../group-config.ts";
import { openLog } from "./open-log.ts";
import { SessionTable } from "../sessions/session-table.ts";
import { recoverState, type RecoveredState } from "./recover-state.ts";
import type { RestoreTarget } from "../snapshots/restore-snapshot.ts";
import { SnapshotCatalog } from "../snapshots/snapshot-catalog.ts";
import type { LogState } from "../../core/log/log-state.ts";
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
