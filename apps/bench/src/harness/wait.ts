export function pause(ms: number): Promise<void> {
  return new Promise((resolve) => {
    setTimeout(resolve, ms);
  });
}

/** Retries `attempt` while it returns an error. Throws the last error after the timeout. */
export async function poll<Result>(
  timeoutMs: number,
  intervalMs: number,
  attempt: () => Promise<Result | Error> | Result | Error,
): Promise<Result> {
  const endMs = performance.now() + timeoutMs;
  for (;;) {
    const result = await attempt();
    if (!(result instanceof Error)) {
      return result;
    }
    if (performance.now() > endMs) {
      throw result;
    }
    await pause(intervalMs);
  }
}
