import { endsBefore, FIRST_INCARNATION } from "../../core/log/log-state.ts";
import { RaftError } from "../../errors.ts";
import type { LogState, RaftLog } from "../../log/raft-log.ts";
import type { BaseGroupConfig, GroupDeps } from "../group-config.ts";
import { isUnrepairable, LogRepair } from "./log-repair.ts";
import type { LostEndLog } from "./lost-end.ts";
import type { SnapshotCatalog } from "../snapshots/snapshot-catalog.ts";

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
