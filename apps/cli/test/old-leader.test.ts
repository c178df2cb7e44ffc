import { RaftClient } from "@dt/raft";
import { startCluster } from "@dt/server";
import { scratchDirectory } from "@dt/test-kit/scratch";
import { afterAll, expect, it, onTestFinished } from "vitest";
import { hasOldLeader } from "../src/client/old-leader.ts";

const directory = scratchDirectory(afterAll);

it("recognizes a leader before 0.3.0 by its status", async () => {
  const cluster = await startCluster({ directory, nodeCount: 1 });
  const client = new RaftClient({ endpoints: cluster.endpoints });
  onTestFinished(async () => {
    await client.close();
    await cluster.close();
  });
  const addresses = cluster.nodes.map(({ port }) => ({ host: "127.0.0.1", port }));
  const changing = (fields: object): Pick<RaftClient, "status"> => ({
    async status(...given) {
      const reply = await client.status(...given);
      return { ...reply, groups: reply.groups.map((group) => ({ ...group, ...fields })) };
    },
  });
  await expect
    .poll(() => hasOldLeader(changing({ level: 2, divergedIndex: undefined }), addresses))
    .toBe(true);
  expect(await hasOldLeader(changing({ level: 2 }), addresses)).toBe(false);
  expect(await hasOldLeader(client, addresses)).toBe(false);
});
