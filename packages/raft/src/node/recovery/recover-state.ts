import { settled } from "@dt/codec/internal";
import type { ConfigEntry, LogState } from "../../core/log/log-state.ts";
import { type Configuration, configurationOf } from "../../core/membership/membership.ts";
import type { NodeId } from "../../core/message.ts";
import { encodeConfigPayload } from "../../entry/config-payload.ts";
import { RaftError } from "../../errors.ts";
import type { RaftLog } from "../../log/raft-log.ts";
import {
  isSnapshotDamaged,
  isSnapshotNotFound,
  type SnapshotMeta,
} from "../../log/snapshot-store.ts";
import type { Logger } from "../logger.ts";
import { EnvelopeFault } from "../snapshots/envelope.ts";
import { restoreSnapshot, type RestoreTarget } from "../snapshots/restore-snapshot.ts";
import type { SnapshotCatalog } from "../snapshots/snapshot-catalog.ts";

export interface RecoveredState {
  /** The log state after recovery. */
  readonly state: LogState;
  /** The snapshot from which the state machine was restored, or the position of its store. Null if it starts empty. */
  readonly snapshot: SnapshotMeta | null;
  /** The snapshot's feature level. */
  readonly level: number;
}

export interface RecoverParts {
  readonly groupId: number;
  readonly log: RaftLog;
  readonly catalog: SnapshotCatalog | null;
  readonly target: RestoreTarget | null;
  readonly nodeId: NodeId;
  /** The group's initial members. */
  readonly start: readonly NodeId[];
  readonly logger: Logger;
}

/**
 * Restores the newest intact snapshot that leaves no gap before the log. If the log does not continue from it,
 * because the process crashed between receiving the snapshot and resetting the log, resets the log.
 *
 * A compacted log without a usable snapshot cannot rebuild the state. The group then starts without
 * state and waits for a snapshot from the leader. Rejects with DT_RAFT_SNAPSHOT_MISSING if no other
 * voter exists, or with the state machine's or the log's error.
 */
export async function recoverState(parts: RecoverParts, opened: LogState): Promise<RecoveredState> {
  const { catalog, log, target, groupId } = parts;
  const metas = catalog?.all.slice() ?? [];
  for (const meta of metas) {
    if (meta.index < opened.prevIndex || target === null || catalog === null) {
      continue;
    }
    const level = await restoredLevel(catalog, target, meta);
    if (level !== null) {
      const state = continues(opened, meta) ? opened : await resetLog(log, opened, meta);
      return { state, snapshot: meta, level };
    }
  }
  if (opened.firstIndex > 1) {
    const { firstIndex } = opened;
    if (isSoleVoter(parts, opened, metas) || target === null || catalog === null) {
      throw new RaftError({ code: "DT_RAFT_SNAPSHOT_MISSING", groupId, firstIndex });
    }
    parts.logger.error(
      { groupId, firstIndex },
      "no usable snapshot, waiting for one from the leader",
    );
  }
  return { state: opened, snapshot: null, level: 0 };
}

/**
 * Whether no other node could send a snapshot: this node is the only voter in the latest committed
 * configuration and in all later ones. The metadata of corrupt snapshots counts too.
 */
function isSoleVoter(
  { nodeId, start }: RecoverParts,
  { configs, hardState, prevIndex }: LogState,
  metas: readonly SnapshotMeta[],
): boolean {
  const base = metas.map(configOf).find((config) => config !== null) ?? null;
  const ofBase = base === null ? start : votersOf(base);
  const index = base?.index ?? 0;
  const later = configs.filter((config) => config.index > index);
  const committedIndex = Math.max(hardState.commitIndex, prevIndex, metas[0]?.index ?? 0);
  const newest = later.findLastIndex((config) => config.index <= committedIndex);
  const possible = [ofBase, ...later.map(votersOf)].slice(newest + 1);
  return possible.every((voters) => voters.length > 0 && voters.every((id) => id === nodeId));
}

function votersOf(config: ConfigEntry): NodeId[] {
  const { voters, nextVoters } = configurationOf(config);
  return [...voters, ...nextVoters];
}

/** Returns a snapshot's CONFIG entry, or null for the initial configuration. */
export function configOf(
  meta: Pick<SnapshotMeta, "term" | "membership" | "membershipIndex"> | null,
): ConfigEntry | null {
  return meta === null || meta.membershipIndex === 0
    ? null
    : { index: meta.membershipIndex, term: meta.term, payload: meta.membership };
}

/** The inverse of `configOf`. */
export function membershipOf(
  configuration: Configuration,
): Pick<SnapshotMeta, "membership" | "membershipIndex"> {
  return {
    membership: configuration.index > 0 ? encodeConfigPayload(configuration) : Buffer.alloc(0),
    membershipIndex: configuration.index,
  };
}

/** Restores a snapshot and returns its feature level, or null if it is unusable. */
async function restoredLevel(
  catalog: SnapshotCatalog,
  target: RestoreTarget,
  meta: SnapshotMeta,
): Promise<number | null> {
  try {
    const reader = await catalog.read(meta);
    try {
      return await restoreSnapshot(reader, target);
    } finally {
      await reader.close();
    }
  } catch (error) {
    if (isSnapshotDamaged(error) || isSnapshotNotFound(error) || error instanceof EnvelopeFault) {
      catalog.discard(meta, error);
      return null;
    }
    throw error;
  }
}

export function continues(state: LogState, meta: SnapshotMeta): boolean {
  if (meta.index === state.prevIndex) {
    return meta.term === state.prevTerm;
  }
  const run = state.termRuns.findLast(({ firstIndex }) => firstIndex <= meta.index);
  return meta.index <= state.lastIndex && run?.term === meta.term;
}

/** Whether a corrupt log can read the last entry of a snapshot. A replica that starts from that snapshot needs no earlier entry. */
export function isIntactAt(state: LogState, meta: SnapshotMeta): boolean {
  const { damaged = [] } = state;
  return (
    continues(state, meta) &&
    damaged.every(({ firstIndex, lastIndex }) => meta.index < firstIndex || meta.index > lastIndex)
  );
}

export async function resetLog(
  log: RaftLog,
  before: LogState,
  meta: SnapshotMeta,
): Promise<LogState> {
  const { index, term, chain } = meta;
  const isNewTerm = before.hardState.term < term;
  const hardState = isNewTerm ? { term, vote: 0, commitIndex: 0 } : before.hardState;
  const io = { term: hardState.term, sequence: 0 };
  const write = {
    io,
    hardState: isNewTerm ? hardState : null,
    reset: { index, term, chain },
    truncateFrom: 0,
    batches: [],
  };
  await settled((done) => log.write(write, done));
  return {
    ...before,
    hardState,
    firstIndex: index + 1,
    lastIndex: index,
    lastChain: chain,
    termRuns: [],
    prevIndex: index,
    prevTerm: term,
    prevChain: chain,
    configs: [],
  };
}
