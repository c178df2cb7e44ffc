const ROUNDS = 7;

/**
 * Runs `body` several times and prints the median and best nanoseconds per operation. It measures the CPU
 * time of all threads, including garbage collection, so other processes have little effect.
 */
export function measure(name: string, operationCount: number, body: () => void): void {
  const rounds: number[] = [];
  for (let round = 0; round < ROUNDS; round++) {
    const before = process.cpuUsage();
    body();
    const { user, system } = process.cpuUsage(before);
    rounds.push(((user + system) * 1000) / operationCount);
  }
  rounds.sort((a, b) => a - b);
  const median = rounds[ROUNDS >> 1] ?? 0;
  const best = rounds[0] ?? 0;
  process.stdout.write(
    `${name.padEnd(52)} ${median.toFixed(0).padStart(6)} ns (best ${best.toFixed(0)})\n`,
  );
}
