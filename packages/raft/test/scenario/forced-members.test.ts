import { describe, expect, test } from "vitest";
import { FORCED_TERMS, planForcedMembers } from "../../src/node/recovery/forced-members.ts";
import { SimCluster } from "../../testing/index.ts";
import { ask, hasMembers, prepare, rejection } from "./members.test.kit.ts";

describe("M14 one of two voters dies before it learns of its removal", () => {
  /** Node 1 with a joint configuration that cannot be committed. */
  function stuck(seed: number): SimCluster {
    const cluster = new SimCluster({ seed, nodeCount: 2 });
    cluster.electLeader(1);
    cluster.settle();
    cluster.node(2).crash();
    ask(cluster, 1, prepare(cluster, 1, [1]));
    cluster.run(10 * cluster.electionMs);
    expect(cluster.leader).toBeNull();
    expect(cluster.node(1).core.configuration).toMatchObject({ voters: [1, 2], nextVoters: [1] });
    return cluster;
  }

  test("M14 the group is unavailable until the voter returns", () => {
    const cluster = stuck(1);
    cluster.node(2).start();
    cluster.runUntil(() => hasMembers(cluster, [1]), 10 * cluster.electionMs, "the removal");
    expect(cluster.write(1).outcome).toBe("pending");
    cluster.run(10);
  });

  test("M14 an operator can force the survivor to be the only member, which retires the other id", () => {
    const cluster = stuck(2);
    const node = cluster.node(1);
    const { term } = node.core;
    node.stop();
    const wanted = { nodeId: 1, voters: [{ nodeId: 1, host: "sim", port: 7001 }] };
    const rest = { start: [], snapshotConfig: null, wallMs: 1 };
    const plan = planForcedMembers(node.disk.durable.state(), { ...wanted, ...rest });
    expect(plan).toMatchObject({ gone: [2], term: term + FORCED_TERMS });
    cluster.script(() => {
      node.disk.write(plan.write, () => {});
      node.disk.flush();
      node.start();
    });
    cluster.runUntil(() => hasMembers(cluster, [1]), 10 * cluster.electionMs, "service");
    const write = cluster.write(1);
    cluster.run(50);
    expect(write.outcome).toBe("ok");
    expect(node.core.term).toBeGreaterThan(term + FORCED_TERMS);
    expect(rejection(cluster, 1, prepare(cluster, 1, [1], [2]))).toBe("invalid");
    // If the removed node returns anyway, it wins no election while the group runs.
    cluster.script(() => cluster.node(2).start());
    cluster.run(20 * cluster.electionMs);
    expect(node.leads).toBe(true);
    expect(cluster.node(2).leads).toBe(false);
    cluster.checkHistory();
  });
});
