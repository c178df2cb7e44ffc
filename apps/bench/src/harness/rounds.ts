/**
 * Measures every side once per round and returns the results by side. In "alternating" order, every
 * second round is reversed, so that a machine that slows down affects all sides equally.
 */
export async function runRounds<Side, Result>(
  rounds: number,
  sides: readonly Side[],
  measure: (side: Side) => Promise<Result>,
  order: "fixed" | "alternating" = "fixed",
): Promise<Result[][]> {
  const runs = sides.map((side) => ({ side, results: [] as Result[] }));
  for (let round = 0; round < rounds; round++) {
    const isReversed = order === "alternating" && round % 2 === 1;
    for (const { side, results } of isReversed ? runs.toReversed() : runs) {
      results.push(await measure(side));
    }
  }
  return runs.map(({ results }) => results);
}

export interface WarmUp {
  /** Seconds of load before the measurement. Each workload has its own default. */
  readonly warmUp?: number | undefined;
}

export interface Timed extends WarmUp {
  readonly seconds: number;
}

/** The warm-up lets the JIT compilers settle under load. With one call in flight, they need 20 s. */
export function warmUpMs({ warmUp }: WarmUp, defaultMs: number): number {
  return warmUp === undefined ? defaultMs : warmUp * 1000;
}

/** The warm-up and the duration of a measurement, as options of a load loop. */
export function timing(options: Timed): { readonly warmUpMs: number; readonly measureMs: number } {
  const measureMs = options.seconds * 1000;
  return { warmUpMs: warmUpMs(options, Math.min(2000, measureMs / 2)), measureMs };
}

/** Repeats `step` for the duration of the warm-up, or `defaultSteps` times if none is given. */
export async function warmUpWith(
  options: WarmUp,
  defaultSteps: number,
  step: () => unknown,
): Promise<void> {
  const endMs = performance.now() + warmUpMs(options, Infinity);
  const steps = options.warmUp === undefined ? defaultSteps : Infinity;
  for (let done = 0; done < steps && performance.now() < endMs; done++) {
    await step();
  }
}

/** The flags that `common` declares. */
export interface CommonOptions extends Timed {
  readonly inFlight: number;
  readonly directory: string;
  readonly nodeFlags: readonly string[];
}
