import { cpus } from "node:os";

const ROUNDS = 5;
const ROUND_MS = 30;
/** Unmeasured rounds that let the JIT compiler finish. */
const WARM_UP_ROUNDS = 4;

/** Collects the benchmarks' results so that the compiler cannot eliminate their work. */
let sink = 0;

/**
 * Runs `body` several times and prints the median and best time per operation in nanoseconds. It measures the
 * CPU time of all threads, including garbage collection, so other processes have little effect.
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
  print(`${name.padEnd(52)} ${median.toFixed(1).padStart(8)} ns (best ${best.toFixed(1)})`);
}

/** Like `measure`, but chooses the number of operations, which `body` performs in a loop. */
export function measureLoop(name: string, body: (count: number) => number): void {
  let count = 100;
  const run = (): void => void (sink = (sink + body(count)) | 0);
  for (let longRounds = 0; longRounds < WARM_UP_ROUNDS;) {
    const startMs = performance.now();
    run();
    if (performance.now() - startMs < ROUND_MS) {
      count *= 2;
    } else {
      longRounds++;
    }
  }
  measure(name, count, run);
}

/** Prints the hardware and the Node version. */
export function printEnvironment(): void {
  print(`${cpus()[0]?.model.trim() ?? "unknown cpu"}, Node ${process.version}`);
}

/** Prints a line. */
export function print(line: string): void {
  process.stdout.write(`${line}\n`);
}
