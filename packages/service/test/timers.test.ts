import { ClusterAdmin } from "@dt/cluster";
import { RaftClient } from "@dt/raft";
import { until } from "@dt/test-kit";
import { expect, test } from "vitest";
import * as z from "zod";
import { defineService, reject } from "../src/index.ts";
import { serviceStatus } from "../src/internal.ts";
import { Cluster, TIMEOUT } from "./cluster.kit.ts";
import { holdsInMemory } from "./holds.kit.ts";

test("a timer waits for the members that lack it, and runs on the next leader after a crash", async () => {
  const Holds = holdsInMemory();
  const cluster = await Cluster.start(holdsInMemory(false), 3);
  const client = await cluster.connect(Holds);
  await client.hold(0);
  await client.hold(3_600_000);
  await cluster.deploy(Holds, [1, 2]);
  await cluster.lead(1);
  expect(await client.held()).toEqual({ count: 2, by: "" });
  await cluster.deploy(Holds, [3]);
  await expect.poll(() => client.held()).toEqual({ count: 1, by: "timer:" });
  expect(cluster.logs.get(1)).toEqual([]);

  await cluster.lead(1);
  await client.hold(500);
  await cluster.crash(1);
  await expect.poll(() => client.held()).toEqual({ count: 1, by: "timer:" });
});

test("a timer that fails or stays due backs off, is logged and reported, and delays no other", async () => {
  const Broken = defineService({
    name: "broken",
    state: () => ({ stuck: [] as number[], isDone: false }),
    methods: ({ write, read }) => ({
      rejects: write(
        () => {
          throw reject("NO");
        },
        { dueAt: () => 0 },
      ),
      throws: write(() => JSON.parse("{") as null, { dueAt: () => 0 }),
      hasText: write(() => {}, { dueAt: () => "tomorrow" as never }),
      stays: write(({ stuck }, _, { now }) => void stuck.push(now), { dueAt: () => 0 }),
      works: write((state) => void (state.isDone = true), {
        dueAt: ({ isDone }) => (isDone ? null : 0),
      }),
      state: read((state) => state),
    }),
  });
  const cluster = await Cluster.start(Broken, 1);
  const client = await cluster.connect(Broken);
  await until(() => cluster.warnings.get(1)?.some((each) => each.includes("stays due")));
  const { stuck, isDone } = await client.state();
  // The warning follows the pauses of 100, 200, 400 and 800 ms.
  expect([isDone, stuck.length <= 6 || (stuck[5] ?? 0) - (stuck[0] ?? 0) >= 2000]).toEqual([
    true,
    true,
  ]);
  for (const [name, cause] of [
    ["rejects", "write MethodError: NO"],
    ["throws", "write SyntaxError"],
    ["hasText", "dueAt TypeError: dueAt must return"],
  ]) {
    const retries = () =>
      (cluster.logs.get(1) ?? []).flatMap(({ message, method, retryMs, part, err }) =>
        message === "timer failed" && method === name ? [retryMs, part, err].join(" ") : [],
      );
    await expect
      .poll(() => retries().slice(0, 3))
      .toEqual([100, 200, 400].map((ms) => expect.stringContaining(`${ms} ${cause}`) as unknown));
  }
  expect(cluster.logOf(1)).toContain("method: 'dueAt of hasText'");
  await using raft = new RaftClient({ endpoints: cluster.endpoints });
  const nodes = await new ClusterAdmin(raft, TIMEOUT).lookAnyway();
  const [status] = await serviceStatus(raft, nodes, TIMEOUT.timeoutMs);
  expect(status?.shards[0]?.replicas[0]?.problem.split("; ")).toEqual([
    "timer rejects: its write failed: NO: the call was rejected",
    expect.stringMatching(/^timer throws: its write failed: .*JSON/u),
    expect.stringMatching(/^timer hasText: its dueAt failed: .*not a string/u),
    "timer stays: its write does not move dueAt forward",
  ]);
});

test("a timer must have no input", () => {
  expect(() =>
    defineService({
      name: "broken",
      state: () => ({}),
      methods: ({ write }) => ({ run: write(z.int(), () => {}, { dueAt: () => 0 }) }),
    }),
  ).toThrow("dueAt: must be synchronous, and its write must have no input");
});
