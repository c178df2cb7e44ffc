import { describe, expect, test } from "vitest";
import type { SimCluster } from "../../testing/index.ts";
import { ledByFirst } from "./cluster.test.kit.ts";

/** The last write is stored on nodes 1 and 2. Then node 2 deletes its log and restarts, and node 1 is down. */
function removeHolder(): { cluster: SimCluster; written: number } {
  const cluster = ledByFirst();
  cluster.network.cut([3], [1, 2]);
  const write = cluster.write(1);
  cluster.run(100);
  expect(write.outcome).toBe("ok");
  const written = cluster.node(1).core.commitIndex;
  cluster.node(2).removeLog();
  cluster.node(2).start();
  cluster.node(1).crash();
  cluster.network.heal();
  return { cluster, written };
}

describe("a voter that deletes its log and rejoins", () => {
  test("does not vote for a candidate that lacks entries it had acknowledged", () => {
    const { cluster, written } = removeHolder();
    cluster.run(50 * cluster.electionMs);
    expect(cluster.leader).toBeNull();
    cluster.node(1).start();
    cluster.settle();
    for (const { core } of cluster.nodes) {
      expect(core.commitIndex).toBeGreaterThan(written);
    }
    cluster.checkHistory();
  });

  test("can lead again once it has caught up", () => {
    const { cluster } = removeHolder();
    cluster.node(1).start();
    cluster.settle();
    cluster.node(1).crash();
    cluster.network.cut([3], [1]);
    expect(cluster.electLeader(2).id).toBe(2);
  });
});
