import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import { connect as connectKv } from "@dt/kv";
import { connect as connectMq } from "@dt/mq";
import { inject } from "../../../src/cluster-sim/cluster/faults.ts";
import { groupsOn } from "../../../src/cluster-sim/cluster/groups.ts";
import { between } from "../../../src/cluster-sim/runtime/network.ts";
import type { Scenarios } from "../../../src/cluster-sim/scenario.ts";
import { scripted, TIMEOUT_MS, until, type ScriptedCluster } from "../scripted-cluster.ts";

const PATIENT = { timeoutMs: TIMEOUT_MS };

/** Limits what each node sends to all other nodes together. */
function limitLinks({ world, machines }: ScriptedCluster, bytesPerMs: number): void {
  for (const machine of machines) {
    world.network.impair(between([machine], machines), { bytesPerMs });
  }
}

function termsOf({ machines }: ScriptedCluster): (number | undefined)[] {
  return groupsOn(machines).map(({ leader }) => leader?.term);
}

/** Creates a topic, and returns a function that sends `count` messages of one size to each partition. */
async function createTopic(
  cluster: ScriptedCluster,
  partitions: number,
): Promise<(count: number, bytes: number) => Promise<unknown>> {
  const created = await cluster.run(`mq topic create bulk --partitions ${partitions}`);
  assert.partialDeepStrictEqual(created, { code: 0 });
  const producer = (await connectMq(cluster.endpoints, PATIENT)).producer();
  const load = (count: number, bytes: number): Promise<unknown> => {
    const value = randomBytes(bytes);
    return Promise.all(
      Array.from({ length: count * partitions }, (_, at) =>
        producer.send("bulk", { partition: at % partitions, value }),
      ),
    );
  };
  await load(1, 1);
  return load;
}

function wrongMtu(valueBytes: number): Scenarios[string] {
  return scripted(async (cluster) => {
    const kv = await connectKv(cluster.endpoints, { ...PATIENT, session: true });
    await kv.put("key", "small");
    const { machine } = await until("a leader", () => groupsOn(cluster.machines)[0].leader);
    const heal = inject(cluster, "mtu", [machine]);
    const startMs = performance.now();
    await kv.put("key", randomBytes(valueBytes));
    assert.ok(performance.now() - startMs < 15_000);
    const terms = termsOf(cluster);
    await sleep(30_000);
    assert.ok((machine.raft?.transport.links.failedProbes ?? 0) > 5);
    heal();
    await untilCaughtUp(cluster);
    assert.deepEqual(termsOf(cluster), terms);
  });
}

function untilCaughtUp({ machines }: ScriptedCluster): Promise<boolean> {
  return until("all replicas have caught up", () =>
    groupsOn(machines).every(
      ({ leader, replicas }) =>
        replicas.length === machines.length &&
        replicas.every(({ appliedIndex }) => appliedIndex === leader?.lastIndex),
    ),
  );
}

export const SCENARIOS: Scenarios = {
  "a bulk load does not delay the writes of another group": scripted(async (cluster) => {
    const load = await createTopic(cluster, 3);
    const kv = await connectKv(cluster.endpoints, PATIENT);
    limitLinks(cluster, 2000);
    const loaded = load(60, 50_000);
    for (let i = 0; i < 10; i++) {
      await sleep(100);
      const startMs = performance.now();
      await kv.put("key", "value");
      assert.ok(performance.now() - startMs < 500);
    }
    await loaded;
  }),

  "small appends of many groups fill a link without an election": scripted(async (cluster) => {
    const load = await createTopic(cluster, 60);
    const terms = termsOf(cluster);
    limitLinks(cluster, 200);
    await load(1, 15_000);
    await untilCaughtUp(cluster);
    assert.deepEqual(termsOf(cluster), terms);
  }),

  "a group changes connections without a rejected append": scripted(async (cluster) => {
    const load = await createTopic(cluster, 3);
    const kv = await connectKv(cluster.endpoints, PATIENT);
    await untilCaughtUp(cluster);
    let rejected = 0;
    for (const { raft } of cluster.machines) {
      const { transport } = raft ?? assert.fail("a node is down");
      const send = transport.send.bind(transport);
      transport.send = (groupId, message, ...rest) => {
        rejected += Number("accepted" in message && !message.accepted);
        return send(groupId, message, ...rest);
      };
    }
    limitLinks(cluster, 2000);
    const writes = [load(5, 50_000)];
    for (let i = 0; i < 40; i++) {
      writes.push(load(1, 50_000), kv.put("key", randomBytes(i % 20 === 2 ? 40_000 : 10)));
      await sleep(50);
    }
    await Promise.all(writes);
    assert.equal(rejected, 0);
  }),

  "small writes continue through resets although every link drops large packets": scripted(
    async (cluster) => {
      const kv = await connectKv(cluster.endpoints, { ...PATIENT, session: true });
      await sleep(70_000);
      inject(cluster, "mtu", cluster.machines.slice(0, 1));
      inject(cluster, "mtu", cluster.machines.slice(1, 2));
      for (const machine of cluster.machines) {
        inject(cluster, "reset", [machine])();
        await sleep(15_000);
        const startMs = performance.now();
        await kv.put("key", "small");
        assert.ok(performance.now() - startMs < 1000);
      }
    },
  ),

  "a wrong MTU is reported without a large write, and changes nothing else": scripted(
    async (cluster) => {
      const kv = await connectKv(cluster.endpoints, PATIENT);
      await kv.put("key", "small");
      await sleep(70_000);
      const terms = termsOf(cluster);
      const heals = [0, 1].map((at) => inject(cluster, "mtu", cluster.machines.slice(at, at + 1)));
      for (let i = 0; i < 40; i++) {
        await sleep(5000);
        await kv.put("key", "small", { timeoutMs: 1000 });
      }
      const { stdout } = await cluster.run("cluster status");
      assert.match(stdout, /full-size packets from node 1 do not reach node 2, node 3/u);
      assert.ok(
        cluster.machines.every(({ raft }) => (raft?.transport.links.failedProbes ?? 0) > 5),
      );
      heals.forEach((heal) => heal());
      await sleep(20_000);
      assert.doesNotMatch((await cluster.run("cluster status")).stdout, /full-size/u);
      assert.deepEqual(termsOf(cluster), terms);
    },
  ),

  "a leader whose link drops the packets of a small entry is replaced": wrongMtu(3000),
  "a leader whose link drops the packets of a large entry is replaced": wrongMtu(100_000),
};
