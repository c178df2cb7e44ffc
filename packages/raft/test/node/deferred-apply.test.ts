import { expect, test, vi } from "vitest";
import { GroupCluster, ListMachine } from "./group-cluster.ts";

/** Writes 20 entries, each as soon as the last one is applied. Returns how far a follower lagged at most. */
async function greatestLag(traits: object, bytes: number): Promise<number> {
  const cluster = new GroupCluster(3);
  cluster.makeMachine = () => Object.assign(new ListMachine(), traits);
  await cluster.start(1, 2, 3);
  const { id, group } = await cluster.leader();
  const follower = cluster.node(id === 1 ? 2 : 1).group!;
  const lags: number[] = [];
  const fail = vi.fn<() => void>();
  const succeed = (): void => {
    const { commitIndex, appliedIndex } = follower.status();
    if (lags.push(commitIndex - appliedIndex) <= 20) {
      group.propose(0, Buffer.alloc(bytes, "a"), 0, bytes, { succeed, fail });
    }
  };
  succeed();
  await cluster.runUntil("the writes", () => lags.length > 20);
  await cluster.run(1000);
  expect(fail).not.toHaveBeenCalled();
  expect(follower.status().appliedIndex).toBe(group.status().lastIndex);
  return Math.max(...lags);
}

const mayDeferApply = (): boolean => true;

test("a follower collects small entries, and applies the rest when the writes end", async () => {
  expect(await greatestLag({ mayDeferApply }, 10)).toBeGreaterThan(3);
});

test.each([
  ["by default", {}, 10],
  ["for a reader", { mayDeferApply, isAwaited: true }, 10],
  ["if entries are large", { mayDeferApply }, 10_000],
])("a follower applies immediately %s", async (_, traits, bytes) => {
  expect(await greatestLag(traits, bytes)).toBe(0);
});
