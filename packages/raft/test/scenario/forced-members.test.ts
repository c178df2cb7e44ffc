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

describe.for([{ level: 5 }, undefined])("M14 all voters are kept, newHistory %j", (newHistory) => {
  /** Forces the members on node 1, and starts the others `delayMs` after it. */
  function recovered(seed: number, delayMs: number) {
    const cluster = new SimCluster({ seed, nodeCount: 3 });
    cluster.electLeader(1);
    cluster.settle();
    const voters = [1, 2, 3].map((nodeId) => ({ nodeId, host: "sim", port: 7000 + nodeId }));
    voters.forEach(({ nodeId }) => cluster.node(nodeId).stop());
    cluster.run(200);
    const node = cluster.node(1);
    const rest = { start: voters, snapshotConfig: null, wallMs: 1, newHistory };
    const plan = planForcedMembers(node.disk.durable.state(), { nodeId: 1, voters, ...rest });
    cluster.script(() => {
      node.disk.write(plan.write, () => {});
      node.disk.flush();
      node.start();
    });
    cluster.run(delayMs);
    cluster.script(() => [2, 3].forEach((id) => cluster.node(id).start()));
    return { cluster, plan };
  }

  test("the group continues from the forced configuration", () => {
    const dropped = Array.from({ length: 100 }, (_, seed) => seed).filter((seed) => {
      const { cluster, plan } = recovered(seed, 10 * seed);
      cluster.run(4 * cluster.electionMs);
      return [1, 2, 3].some((id) => cluster.node(id).core.configuration.term !== plan.term);
    });
    expect(dropped).toEqual([]);
  });

  test("the others elect no leader of their own, although the recovered node is far away", () => {
    for (let seed = 0; seed < 50; seed++) {
      const { cluster } = recovered(seed, 20 * seed);
      for (const id of [2, 3]) {
        cluster.network.setLink(1, id, { delayMinMs: 30, delayMaxMs: 30 });
        cluster.network.setLink(id, 1, { delayMinMs: 30, delayMaxMs: 30 });
      }
      cluster.runUntil(() => cluster.leader !== null, 6 * cluster.electionMs, "a leader");
      expect(cluster.leader?.id, `seed ${seed}`).toBe(1);
    }
  });

  test("the others elect a leader if the recovered node is lost during its election", () => {
    const { cluster, plan } = recovered(1, 0);
    const hasTerm = () => [2, 3].every((id) => cluster.node(id).core.term >= plan.term);
    cluster.runUntil(hasTerm, 4 * cluster.electionMs, "the new term");
    cluster.node(1).crash();
    cluster.runUntil(() => cluster.leader !== null, 30 * cluster.electionMs, "a leader");
    expect(cluster.leader?.core.configuration.term).toBeLessThan(plan.term);
  });
});
