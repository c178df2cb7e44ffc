import type { SimRandom } from "@dt/raft/testing";

export function sample<T>(random: SimRandom, items: readonly T[], count: number): T[] {
  const left = [...items];
  return items.slice(0, count).flatMap(() => left.splice(random.int(0, left.length - 1), 1));
}
