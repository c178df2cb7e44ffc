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

/** The warm-up lets the JIT compilers settle under load. With one call in flight, they need 20 s. */
export function warmUpMs(seconds: number): number {
  return Math.min(2000, seconds * 500);
}

/** The warm-up and the duration of a measurement, as options of a load loop. */
export function timing(seconds: number): { readonly warmUpMs: number; readonly measureMs: number } {
  return { warmUpMs: warmUpMs(seconds), measureMs: seconds * 1000 };
}
