import { tmpdir } from "node:os";
import { expect, onTestFinished, test } from "vitest";
import { GroupsCluster } from "../src/raft/groups-cluster.ts";

const GROUPS = 150;
const ROUNDS = 40;

test("loses no acknowledged write when a server is killed while many groups write", async () => {
  const options = { nodes: 3, groups: GROUPS, directory: tmpdir(), nodeFlags: [] };
  const cluster = await GroupsCluster.start(options);
  onTestFinished(() => cluster.close());
  const [victim = 0] = await cluster.leaders();
  let started = 0;
  let killed: Promise<void> | null = null;
  const written = await Promise.all(
    cluster.trees.map(async (tree) => {
      const acknowledged: string[] = [];
      for (let round = 0; acknowledged.length < ROUNDS && round < 2 * ROUNDS; round++) {
        if (++started === (GROUPS * ROUNDS) / 2) {
          killed = cluster.kill(victim);
        }
        const key = `key-${round}`;
        // A write in flight may fail with an unknown outcome.
        const isAcknowledged = await tree.put(key, key).then(Boolean, () => false);
        acknowledged.push(...(isAcknowledged ? [key] : []));
      }
      return { tree, acknowledged };
    }),
  );
  await expect(killed).resolves.toBeUndefined();
  for (const { tree, acknowledged } of written) {
    expect(acknowledged).toHaveLength(ROUNDS);
    const found = await Promise.all(acknowledged.map((key) => tree.get(key)));
    expect(found.map((node) => (node?.kind === "value" ? String(node.value) : null))).toEqual(
      acknowledged,
    );
  }
});
