import { expect, test } from "vitest";
import { ADD_CODEC, Counters, runCounters } from "../examples/custom-log.ts";
import { SimCluster, simulateStateMachine } from "../testing/index.ts";
import { freePorts } from "../testing/free-ports.ts";

test("the example adds, reads and rejects, and writes to every node's log", async () => {
  const { sum, value, rejection, nodes } = await runCounters(await freePorts(3));
  expect([sum, value]).toEqual([42, 40]);
  expect(rejection).toMatchObject({ remoteCode: "BELOW_ZERO", mayHaveExecuted: false });
  expect(nodes.some(({ counters }) => counters.read("pears") === 2)).toBe(true);
  expect(nodes.every(({ log }) => log.entries >= 3)).toBe(true);
});

test("the example restores a snapshot, and its codec rejects invalid input", async () => {
  const [from, to] = [new Counters(), new Counters()];
  async function* once(): AsyncGenerator<Buffer> {
    yield Buffer.from('[["apples",7]]');
  }
  await from.restoreSnapshot(once());
  const source = from.takeSnapshot();
  async function* chunks(): AsyncGenerator<Buffer> {
    for (let chunk = source.next(1); chunk !== null; chunk = source.next(1)) {
      yield chunk;
    }
  }
  await to.restoreSnapshot(chunks());
  expect(to.read("apples")).toBe(7);
  expect(() => ADD_CODEC.decode(Buffer.from("{}"))).toThrow(TypeError);
});

test("the example's replicas agree after crashes and snapshots", async () => {
  for (let seed = 1; seed <= 3; seed++) {
    const report = await simulateStateMachine(seed, {
      create: () => new Counters(),
      command: (random) => {
        const add = { name: random.pick(["apples", "pears"]), amount: random.int(-9, 9) };
        return { payload: Buffer.from(ADD_CODEC.encode(add).finish()) };
      },
      state: (counters) => [counters.read("apples"), counters.read("pears")],
    });
    expect(report.restores).toBeGreaterThan(0);
  }
});

test("a simulated cluster recovers after its leader is partitioned", () => {
  const others = [1, 2, 3];
  const cluster = new SimCluster({ seed: 1, nodeCount: 3 });
  const leader = cluster.runUntilLeader();
  cluster.network.cut([leader.id], others);
  cluster.run(5000);
  cluster.network.heal();
  cluster.settle();
  cluster.checkHistory();
});
