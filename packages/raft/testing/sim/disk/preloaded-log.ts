import type { HardState } from "../../../src/core/log/log-state.ts";
import { singleEntry } from "../../../src/entry/batch-builder.ts";
import { EntryType } from "../../../src/entry/record.ts";
import { SIM_EPOCH_MS } from "../runtime/drifting-clock.ts";
import { StoredLog } from "./stored-log.ts";

/**
 * Creates a log with one entry for each element of `terms`. Two such logs share exactly the entries of
 * their common prefix of terms. The hard state defaults to the last term and no vote.
 */
export function preloadedLog(
  terms: readonly number[],
  hardState: Partial<HardState> = {},
): StoredLog {
  const log = new StoredLog();
  for (const term of terms) {
    const index = log.lastIndex + 1;
    const noop = EntryType.noop;
    log.append(singleEntry(noop, Buffer.alloc(0), index, term, SIM_EPOCH_MS, log.lastChain));
  }
  log.setHardState({ term: terms.at(-1) ?? 0, vote: 0, commitIndex: 0, ...hardState });
  return log;
}
