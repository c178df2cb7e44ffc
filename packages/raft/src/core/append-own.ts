import type { EntryBatch } from "../entry/entry-batch.ts";
import type { CoreState } from "./core-state.ts";
import { countDeferred, resumeAll } from "./deferral.ts";

/** Leader: adds entries of its own term to its log; disk and followers get them with the next `take`. */
export function appendOwn(s: CoreState, batch: EntryBatch, mayDefer = false): void {
  s.log.append(batch);
  s.isAppendWanted = true;
  if (mayDefer) {
    countDeferred(s, batch.bytes.length);
  } else if (s.mayDefer) {
    resumeAll(s);
  }
  s.mayDefer = mayDefer;
}
