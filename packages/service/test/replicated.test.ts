import { inspect } from "node:util";
import { describe, expect, test } from "vitest";
import { Cluster } from "./cluster.kit.ts";
import { VARIANTS } from "./seats.kit.ts";

for (const { state, seats } of VARIANTS) {
  describe(`state in ${state}`, () => {
    test("writes are applied once through leader changes, and survive a restart of all nodes", async () => {
      const Seats = seats();
      const cluster = await Cluster.start(Seats, 3);
      const client = await cluster.connect(Seats);
      const counts: number[] = [];
      let next = 0;
      let isRunning = true;
      const load = Array.from({ length: 8 }, async () => {
        while (isRunning) {
          counts.push(await client.book({ seat: next++, user: "ann" }));
        }
      });
      for (const nodeId of [1, 2, 3]) {
        await cluster.lead(nodeId);
        await cluster.run(nodeId, Seats);
      }
      isRunning = false;
      await Promise.all(load);
      expect(counts.toSorted((a, b) => a - b)).toEqual(
        Array.from({ length: next }, (_, at) => at + 1),
      );
      await expect(client.book({ seat: 0, user: "bob" })).rejects.toMatchObject({
        code: "TAKEN",
        mayHaveExecuted: false,
      });
      await expect(client.book({ seat: 0.5, user: "bob" })).rejects.toMatchObject({
        code: "DT_SERVICE_INPUT",
      });

      await cluster.stopAll();
      await Promise.all([1, 2, 3].map((nodeId) => cluster.run(nodeId, Seats)));
      expect(await client.count()).toBe(next);
      expect(await client.owner(0, { replica: true })).toBe("ann");

      await cluster.settled();
      await Promise.all([cluster.stop(1), cluster.stop(2)]);
      expect(await client.count(undefined, { stale: true })).toBe(next);
      await expect(client.count(undefined, { timeoutMs: 300 })).rejects.toMatchObject({
        code: expect.stringMatching(/^DT_RAFT_/u) as unknown,
      });
    });

    test("a write uses its session inside wrapHandler", async () => {
      const Seats = seats();
      const interceptors = [{ wrapHandler: (_: unknown, next: () => void) => next() }];
      const cluster = await Cluster.start(Seats, 1, { interceptors });
      const client = await cluster.connect(Seats);
      expect(await client.book({ seat: 1, user: "ann" })).toBe(1);
      expect(cluster.warnings.get(1)?.join()).not.toContain("wrapHandler");
    });

    test("a key selects the shard", async () => {
      const Seats = seats({ shards: 3, shardBy: "seat" });
      const cluster = await Cluster.start(Seats, 1);
      const client = await cluster.connect(Seats);
      await Promise.all(
        Array.from({ length: 30 }, (_, seat) => client.book({ seat, user: `user ${seat}` })),
      );
      expect(await client.owner(17)).toBe("user 17");
      // The mapping of keys is part of the stored data.
      expect(
        await Promise.all([0, 1, 2].map((shard) => client.count(undefined, { shard }))),
      ).toEqual([12, 10, 8]);
      await expect(client.count()).rejects.toMatchObject({ code: "DT_SERVICE_SHARD" });
      await expect(client.count(undefined, { shard: 3 })).rejects.toMatchObject({
        code: "DT_SERVICE_SHARD",
      });
      const forced = await Promise.allSettled(
        [0, 1, 2].map((shard) => client.book({ seat: 99, user: "ann" }, { shard })),
      );
      expect(forced.filter(({ status }) => status === "fulfilled")).toHaveLength(1);
      // A number is no key if the caller chooses the shard.
      const owners = await Promise.all([0, 1, 2].map((shard) => client.owner(17, { shard })));
      expect(owners.filter((owner) => owner !== null)).toEqual(["user 17"]);

      await cluster.run(1, seats({ shards: 4, shardBy: "seat" }));
      const log = () => inspect(cluster.logs.get(1), { depth: 5 });
      await expect.poll(log).toContain("needs shard 0 of 3 by seat");
    });
  });
}
