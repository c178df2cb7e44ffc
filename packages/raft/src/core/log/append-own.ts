import type { EntryBatch } from "../../entry/entry-batch.ts";
import type { CoreState } from "../core-state.ts";

/** Leader: appends entries of its own term. The next `take` writes and replicates them. */
export function appendOwn(s: CoreState, batch: EntryBatch): void {
  s.log.append(batch);
  s.isAppendWanted = true;
}
