/** The time that a command was given, for all of its calls together. */
export class TimeLimit {
  readonly timeoutMs: number;
  #endMs: number;

  constructor(timeoutMs: number) {
    this.timeoutMs = timeoutMs;
    this.#endMs = performance.now() + timeoutMs;
  }

  /** What a call may take from here on; never 0, which stands for no limit. */
  leftMs(): number {
    return Math.max(1, Math.ceil(this.#endMs - performance.now()));
  }

  /** Of a command of many steps, each may take the whole time. */
  renew(): void {
    this.#endMs = performance.now() + this.timeoutMs;
  }
}

/** Resolves with `late` when `promise` takes longer. */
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
