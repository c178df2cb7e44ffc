// Hot path: per job of an indexed queue. Bench: apps/bench mq.

/** A binary min-heap of jobs, ordered by time and then by offset. Each job takes two items: its time and its offset. */
export type Lane = number[];

export function pushJob(lane: Lane, timeMs: number, offset: number): void {
  let at = lane.length;
  lane.push(timeMs, offset);
  while (at > 0) {
    const parent = ((at - 2) >> 2) << 1;
    if (isBefore(lane, parent, timeMs, offset)) {
      break;
    }
    move(lane, parent, at);
    at = parent;
  }
  lane[at] = timeMs;
  lane[at + 1] = offset;
}

/** Removes the first job. */
export function shiftJob(lane: Lane): void {
  const offset = lane.pop() as number;
  const timeMs = lane.pop() as number;
  if (lane.length === 0) {
    return;
  }
  let at = 0;
  for (let child = 2; child < lane.length; child = 2 * at + 2) {
    if (
      child + 2 < lane.length &&
      isBefore(lane, child + 2, lane[child] as number, lane[child + 1] as number)
    ) {
      child += 2;
    }
    if (!isBefore(lane, child, timeMs, offset)) {
      break;
    }
    move(lane, child, at);
    at = child;
  }
  lane[at] = timeMs;
  lane[at + 1] = offset;
}

function isBefore(lane: Lane, at: number, timeMs: number, offset: number): boolean {
  const ownMs = lane[at] as number;
  return ownMs < timeMs || (ownMs === timeMs && (lane[at + 1] as number) < offset);
}

function move(lane: Lane, from: number, to: number): void {
  lane[to] = lane[from] as number;
  lane[to + 1] = lane[from + 1] as number;
}
