import { beginWait } from "./begin-wait.ts";
import type { FiberOp } from "./parking.ts";
import type { WaitTarget } from "./wait-list.ts";

const SLEEP: WaitTarget = { describeWait: () => "time to pass" };
const SHUTDOWN: WaitTarget = { describeWait: () => "shutdown or time to pass" };
const TURN: WaitTarget = { describeWait: () => "its turn" };

/** Waits at least `ms` milliseconds, and at least until the next timer tick. */
export function sleep(ms: number): FiberOp<void> {
  const wait = beginWait<void>(SLEEP, undefined, ms);
  wait.limit(ms);
  return wait;
}

/** Like `sleep`, but wakes early and returns true if shutdown of the fiber's group is requested. */
export function sleepUntilShutdown(ms: number = Infinity): FiberOp<boolean> {
  const wait = beginWait<boolean>(SHUTDOWN, false, ms);
  const { group } = wait.fiber;
  if (group.isShutdown) {
    wait.wake(true);
  } else {
    wait.enlist(group.shutdownWaiters, undefined);
    wait.limit(ms);
  }
  return wait;
}

/** Yields to the other ready fibers. */
export function yieldNow(): FiberOp<void> {
  const wait = beginWait<void>(TURN, undefined, Infinity);
  wait.requeue();
  return wait;
}
