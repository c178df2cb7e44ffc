import { expect, test } from "vitest";
import { DEFAULT_CORE_OPTIONS } from "../../src/core/options.ts";
import { SimCluster } from "../../testing/index.ts";

/** Use the default option. */
const { leaseReads } = DEFAULT_CORE_OPTIONS;

/** Suspends leader 1, including its clocks, until another leader has committed a write. */
function suspendedLeader(seed: number): SimCluster {
  const cluster = new SimCluster({ seed, nodeCount: 3, core: { leaseReads } });
  const old = cluster.electLeader(1);
  cluster.write(1);
  cluster.read(1);
  cluster.run(cluster.electionMs);
  old.suspend();
  cluster.runUntil(() => cluster.leader !== old, 20 * cluster.electionMs, "another leader");
  const next = cluster.leader!.id;
  cluster.runUntil(
    () => cluster.leader?.core.isReadable === true,
    cluster.electionMs,
    "its commit",
  );
  const write = cluster.write(next);
  cluster.runUntil(() => write.outcome === "ok", cluster.electionMs, "a write");
  return cluster;
}

test("a leader whose machine was suspended serves no stale read when it resumes", () => {
  for (let seed = 1; seed <= 20; seed++) {
    const cluster = suspendedLeader(seed);
    const waiting = cluster.read(1);
    cluster.node(1).resume();
    const late = cluster.read(1);
    cluster.run(5 * cluster.electionMs);
    expect([waiting.outcome, late.outcome]).not.toContain("pending");
    cluster.checkHistory();
  }
});
