// Hot path: per park and wake. Bench: bench/switch.bench.ts. No closures, no promises.
import { FiberError } from "../fiber-error.ts";
import { runningFiber, type Parking, type THROW_ON_TIMEOUT } from "./parking.ts";
import type { WaitTarget } from "./wait-list.ts";

/**
 * Starts a wait for the running fiber. `onTimeout` is the result on timeout, or THROW_ON_TIMEOUT.
 * This only validates `timeoutMs`; `Parking.limit` starts the timer.
 */
export function beginWait<T>(
  target: WaitTarget,
  onTimeout: T | typeof THROW_ON_TIMEOUT,
  timeoutMs: number,
): Parking<T> {
  const fiber = runningFiber;
  if (fiber === null) {
    return throwOutsideFiber(target);
  }
  if (Number.isNaN(timeoutMs)) {
    return throwInvalidTimeout();
  }
  const parking = fiber.parking;
  parking.arm(target, onTimeout);
  // A fiber reuses one object for waits of every result type.
  return parking as Parking<T>;
}

function throwOutsideFiber(target: WaitTarget): never {
  const operation = `waiting for ${target.describeWait()}`;
  throw new FiberError({ code: "DT_FIBER_OUTSIDE_FIBER", operation });
}

function throwInvalidTimeout(): never {
  const problem = "must be a number, got NaN";
  throw new FiberError({ code: "DT_FIBER_ARGUMENT", argument: "timeoutMs", problem });
}
