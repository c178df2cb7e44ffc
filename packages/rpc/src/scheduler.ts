// Hot path: `hasTime`, per chunk. Bench: bench/echo.bench.ts. At most one timer per event loop turn.

/** The time for all scheduled work of the process in one turn of the event loop. */
const TURN_MS = 30;
/** New work, urgent work and the lanes may each take this much of a turn. */
const SHARE_MS = TURN_MS / 2;
/** The lanes get this much even after the deadline. */
const MIN_LANES_MS = TURN_MS / 6;
const MIN_TASK_MS = 1;
/** A deadline needs a timer, which would slow down short turns. One therefore starts at most this often. */
const START_EVERY_MS = 2;
/** The real functions, so that the scheduler survives an application's fake timers. */
const real = { setImmediate, queueMicrotask, nextTick: process.nextTick.bind(process) };

/** Continues deferred work. It does at least one step, stops when `hasTime` is false, and defers itself if work is left. */
type Task = () => void;

/**
 * Spreads the long work of a process over turns of the event loop. Work runs where it arrives while the turn has time,
 * and otherwise waits in a lane. At the end of a turn the lanes share the time until the deadline equally. The scheduler
 * decides only when work runs, so no replicated result may depend on it.
 */
class Scheduler {
  /** Increases with each turn that has a deadline. */
  turn = 0;
  /** The lanes with waiting tasks, in round-robin order. */
  readonly #lanes = new Set<Lane>();
  #isStarted = false;
  #startMs = -Infinity;
  /** When the running work must stop. */
  #endMs = 0;
  #urgentEndMs = 0;
  /** When the admitted steps will have ended, by their estimates. */
  #bookedMs = 0;

  /** Whether the caller may continue. Otherwise it must defer its work. */
  hasTime(nowMs: number = performance.now()): boolean {
    return this.#isBeforeEnd(nowMs, nowMs);
  }

  /**
   * Like `hasTime` for a step that runs a little later, such as after an `await`. It books the estimated `cost` in
   * microseconds, because many callers can be admitted before the clock shows their work.
   */
  admit(cost: number): boolean {
    const nowMs = performance.now();
    const atMs = Math.max(nowMs, this.#bookedMs);
    const isAdmitted = this.#isBeforeEnd(nowMs, atMs);
    if (isAdmitted) {
      this.book(cost, nowMs);
    }
    return isAdmitted;
  }

  /**
   * Like `admit` for work that all clients wait for, such as applying committed entries. It has its share of the turn
   * even after new work, and the lanes get less. The caller continues in a later turn without a lane.
   */
  admitUrgent(cost: number): boolean {
    const nowMs = performance.now();
    this.#start(nowMs);
    if (this.#urgentEndMs === 0) {
      this.#urgentEndMs = nowMs + SHARE_MS;
      this.#bookedMs = 0;
    }
    const isAdmitted = Math.max(nowMs, this.#bookedMs) < this.#urgentEndMs;
    if (isAdmitted) {
      this.book(cost, nowMs);
    }
    return isAdmitted;
  }

  book(cost: number, nowMs: number = performance.now()): void {
    this.#bookedMs = Math.max(nowMs, this.#bookedMs) + cost / 1000;
  }

  add(lane: Lane): void {
    this.#lanes.add(lane);
    this.#start(performance.now());
  }

  #isBeforeEnd(nowMs: number, atMs: number): boolean {
    if (!this.#isStarted) {
      if (atMs - this.#startMs < START_EVERY_MS) {
        return true;
      }
      this.#start(nowMs);
    }
    return atMs < this.#endMs;
  }

  #start(nowMs: number): void {
    if (!this.#isStarted) {
      this.#isStarted = true;
      this.#startMs = nowMs;
      this.#endMs = nowMs + SHARE_MS;
      real.setImmediate(this.#endTurn);
    }
  }

  readonly #endTurn = (): void => {
    if (this.#lanes.size > 0) {
      void this.#runLanes();
    } else {
      this.#reset();
    }
  };

  async #runLanes(): Promise<void> {
    let nowMs = performance.now();
    const lanesMs = Math.min(SHARE_MS, Math.max(MIN_LANES_MS, this.#startMs + TURN_MS - nowMs));
    const deadlineMs = nowMs + lanesMs;
    const order = [...this.#lanes].sort((a, b) => Number(b.isSmall) - Number(a.isSmall));
    let isLeading = true;
    this.#bookedMs = 0;
    try {
      for (let lane = order.shift(); lane !== undefined; lane = order.shift()) {
        const shareMs = lanesMs / this.#lanes.size;
        const taskMs = Math.max(MIN_TASK_MS, shareMs / lane.size);
        const laneEndMs = nowMs + shareMs;
        do {
          this.#endMs = nowMs + taskMs;
          lane.runNext();
          await afterMicrotasks();
          nowMs = Math.max(performance.now(), this.#bookedMs);
        } while (lane.size > 0 && nowMs < laneEndMs);
        this.#lanes.delete(lane);
        if (lane.size > 0) {
          this.#lanes.add(lane);
        }
        // One other lane runs in each turn, however long the small requests take.
        isLeading &&= lane.isSmall;
        if (nowMs >= deadlineMs && !(isLeading && order.length > 0)) {
          return;
        }
        if (order.length === 0) {
          order.push(...this.#lanes);
        }
      }
    } finally {
      this.#reset();
    }
  }

  #reset(): void {
    this.turn++;
    this.#isStarted = false;
    this.#urgentEndMs = 0;
    this.#bookedMs = 0;
    if (this.#lanes.size > 0) {
      this.#start(performance.now());
    }
  }
}

/** Resolves when the promise callbacks that a task has started have run, so that their time counts as the task's. */
function afterMicrotasks(): Promise<void> {
  return new Promise((resolve) => {
    real.queueMicrotask(() => real.nextTick(resolve));
  });
}

/** The scheduler of this process. All its servers and ports share it, because they share one event loop. */
export const scheduler: Scheduler = new Scheduler();

/** The waiting tasks of one kind, in order. However many there are, they get the share of one lane. */
export class Lane {
  /** The lane is for small requests, which go first in a turn. */
  readonly isSmall: boolean;
  readonly #tasks = new Set<Task>();

  constructor(kind: "small" | "long") {
    this.isSmall = kind === "small";
  }

  get size(): number {
    return this.#tasks.size;
  }

  /** Runs the task later, never synchronously. A task that is already waiting keeps its position. */
  defer(task: Task): void {
    this.#tasks.add(task);
    scheduler.add(this);
  }

  cancel(task: Task): void {
    this.#tasks.delete(task);
  }

  /** For the scheduler. */
  runNext(): void {
    const [task] = this.#tasks;
    if (task !== undefined) {
      this.#tasks.delete(task);
      task();
    }
  }
}

/** Steps of this cost or more have their own lane, so that small steps never queue behind them. */
const LONG_STEP_COST = 1000;
const smallSteps = new Lane("small");
const longSteps = new Lane("long");

/**
 * Returns null if the caller's next step may run now, or else a promise for its turn. `cost` is the step's estimated time
 * in microseconds. Steps of the same cost run in order.
 */
export function pace(cost: number): Promise<void> | null {
  const lane = cost < LONG_STEP_COST ? smallSteps : longSteps;
  if (lane.size === 0 && scheduler.admit(cost)) {
    return null;
  }
  return new Promise((resolve) => {
    lane.defer(() => {
      scheduler.book(cost);
      resolve();
    });
  });
}
