import { Lane, scheduler } from "@dt/rpc/internal";
import type { ReadLane } from "../node/pipeline/read-queue.ts";

const lane = new Lane("small");

/** The linearizable reads of all groups share one lane of the process's scheduler. */
export const readLane: ReadLane = {
  nowMs: () => performance.now(),
  hasTime: (nowMs) => scheduler.hasTime(nowMs),
  defer: (task) => lane.defer(task),
};
