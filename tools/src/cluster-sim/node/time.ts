// The timers and clocks of the current process.
import { AsyncResource } from "node:async_hooks";
import type { SimEvent } from "@dt/raft/testing";
import { current, running } from "../runtime/context.ts";
import { systemError } from "../runtime/system-error.ts";

type Callback = (...args: unknown[]) => void;
type WaitOptions = { signal?: AbortSignal };

const EPOCH_MS = Date.UTC(2030, 0, 1);
/** A turn of the event loop takes time, or a loop of immediates would stop the clock. */
const TURN_MS = 0.02;

class Timer extends AsyncResource {
  readonly #owner = current();
  readonly #ms: number;
  readonly #repeats: boolean;
  readonly #args: unknown[];
  #callback: Callback | null;
  #event: SimEvent | null = null;

  constructor(ms: number, repeats: boolean, callback: Callback, args: unknown[]) {
    super("Timer");
    this.#ms = ms;
    this.#repeats = repeats;
    this.#callback = callback;
    this.#args = args;
    this.refresh();
  }

  refresh(): this {
    this.#cancel();
    this.#start(this.#ms);
    return this;
  }

  #start(ms: number): void {
    const { startMs } = this.#owner;
    const dueMs = this.#owner.world.nowMs + ms;
    const event = this.#owner.after(ms, () => {
      // The event may have left the queue during a pause, before it was canceled.
      if (this.#event !== event || this.#callback === null) {
        return;
      }
      const frozenMs = this.#owner.startMs - startMs;
      if (frozenMs > 0) {
        this.#start(Math.max(0, dueMs + frozenMs - this.#owner.world.nowMs));
      } else {
        this.runInAsyncScope(this.#callback, this.#repeats ? this.refresh() : this, ...this.#args);
      }
    });
    this.#event = event;
  }

  close(): void {
    this.#cancel();
    this.#callback = null;
  }

  ref(): this {
    return this;
  }

  unref(): this {
    return this;
  }

  #cancel(): void {
    if (this.#event !== null) {
      this.#event.action = null;
    }
  }
}

const clamp = (ms: number): number => (ms >= 1 && ms < 2 ** 31 ? Math.trunc(ms) : 1);
const clear = (timer?: Timer | null): void => timer?.close();

function wait(ms: number, value: unknown, { signal }: WaitOptions = {}): Promise<unknown> {
  return new Promise((resolve, reject) => {
    const onAbort = (): void => {
      timer.close();
      reject(
        Object.assign(systemError("ABORT_ERR", "aborted"), {
          name: "AbortError",
          cause: signal?.reason,
        }),
      );
    };
    const onTime = (): void => {
      signal?.removeEventListener("abort", onAbort);
      resolve(value);
    };
    const timer = new Timer(ms, false, onTime, []);
    if (signal?.aborted === true) {
      onAbort();
    } else {
      signal?.addEventListener("abort", onAbort, { once: true });
    }
  });
}

export const TIMERS: object = {
  setTimeout: (callback: Callback, ms: number, ...args: unknown[]) =>
    new Timer(clamp(ms), false, callback, args),
  setInterval: (callback: Callback, ms: number, ...args: unknown[]) =>
    new Timer(clamp(ms), true, callback, args),
  setImmediate: (callback: Callback, ...args: unknown[]) =>
    new Timer(TURN_MS, false, callback, args),
  clearTimeout: clear,
  clearInterval: clear,
  clearImmediate: clear,
};

export const TIMER_PROMISES: object = {
  setTimeout: (ms: number, value: unknown, options?: WaitOptions) =>
    wait(clamp(ms), value, options),
  setImmediate: (value: unknown, options?: WaitOptions) => wait(TURN_MS, value, options),
};

export function uptimeMs(): number {
  return running() === null ? 0 : current().world.nowMs - current().startMs;
}

export function wallMs(): number {
  return (
    EPOCH_MS +
    (running() === null ? 0 : Math.floor(current().world.nowMs + current().host.clockErrorMs))
  );
}

/** Computation takes no time, so the event loop is always idle. */
export const PERFORMANCE: object = {
  now: uptimeMs,
  get timeOrigin(): number {
    return wallMs() - uptimeMs();
  },
  get nodeTiming(): object {
    return { idleTime: uptimeMs() };
  },
  eventLoopUtilization: (before?: { idle: number }) => ({
    idle: uptimeMs() - (before?.idle ?? 0),
    active: 0,
    utilization: 0,
  }),
};
