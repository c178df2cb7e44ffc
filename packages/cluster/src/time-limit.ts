/** The time budget shared by all calls of a command. */
export class TimeLimit {
  readonly timeoutMs: number;
  #endMs: number;

  constructor(timeoutMs: number) {
    this.timeoutMs = timeoutMs;
    this.#endMs = performance.now() + timeoutMs;
  }

  /** Returns the remaining time. Never 0, which would mean no limit. */
  leftMs(): number {
    return Math.max(1, Math.ceil(this.#endMs - performance.now()));
  }

  /** Restarts the budget, for commands in which each step gets the full timeout. */
  renew(): void {
    this.#endMs = performance.now() + this.timeoutMs;
  }
}

/** Resolves with `late` if `promise` times out. */
export async function within<T, L>(
  promise: Promise<T>,
  timeoutMs: number,
  late: L,
): Promise<T | L> {
  let timer: NodeJS.Timeout | undefined;
  const over = new Promise<L>((resolve) => {
    timer = setTimeout(resolve, timeoutMs, late);
  });
  try {
    return await Promise.race([promise, over]);
  } finally {
    clearTimeout(timer);
  }
}
