import type { SnapshotSource } from "../state-machine.ts";
import { StateCheck } from "./state-check.ts";

/** A snapshot checks this many values at once. It checks the rest of a larger state between its chunks, while writes continue. */
const CHECK_BUDGET = 200_000;
/** A state with more values may take so long to serialize that the members must wait for their leader, at most for `PAUSE_MS`. */
const QUICK_VALUES = 50_000;
const PAUSE_MS = 30_000;

/** See `StateMachine.snapshotPauseMs`. */
export function snapshotPauseOf(state: object): number {
  const check = new StateCheck(state);
  return check.step(QUICK_VALUES) !== null || check.isDone ? 0 : PAUSE_MS;
}

/** Returns the bytes of `save` in chunks. The snapshot fails with `toError` if it would not restore `state`. */
export function snapshotOf(
  state: object,
  save: () => Buffer,
  toError: (problem: string) => Error,
): SnapshotSource {
  const check = new StateCheck(state);
  const checkMore = (budget: number): void => {
    const problem = check.step(budget);
    if (problem !== null) {
      throw toError(problem);
    }
  };
  checkMore(CHECK_BUDGET);
  let rest = save();
  return {
    next(maxBytes) {
      const chunk = rest.subarray(0, maxBytes);
      rest = rest.subarray(maxBytes);
      checkMore(chunk.length > 0 ? chunk.length / 2 : Infinity);
      return chunk.length > 0 ? chunk : null;
    },
    close() {},
  };
}
