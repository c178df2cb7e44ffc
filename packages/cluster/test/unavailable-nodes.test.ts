import { rmSync } from "node:fs";
import { ignore } from "@dt/codec/internal";
import { DataDirectory } from "@dt/raft-log-file";
import { RpcServer } from "@dt/rpc";
import { TIMEOUT_MS } from "@dt/test-kit";
import { expect, onTestFinished, test } from "vitest";
import { planClusterRecovery, RECOVER_COMMAND } from "../src/internal.ts";
import { askSurvivor } from "../src/recovery/survivor-service.ts";
import { Site } from "./disaster.kit.ts";

test.for([
  { size: 3, down: [2], kept: [3] },
  { size: 5, down: [3, 4], kept: [5] },
])("a group of $size shrinks to $kept while $down is down, and grows again", async (each) => {
  const site = await Site.start(each.size);
  const all = site.members.map(({ nodeId }) => nodeId);
  const admin = site.admin();
  const tree = site.tree(2);
  const moveTo = async (members: number[]) => {
    await admin.groups.change(2, { members });
    const voters = () => new Set(site.group(each.size, 2)?.configuration.voters);
    await expect.poll(voters).toEqual(new Set(members));
  };
  await admin.groups.add({ groupId: 2, kind: "tree", members: all });
  const modRevision = await tree.put("kept", "1");
  await site.replicated(2);
  await expect.poll(() => admin.transfer(2, each.size).then(() => "", String)).toBe("");

  await site.stop(...each.down);
  await moveTo(each.kept);
  await site.start(...each.down);
  await moveTo(all);
  expect(await tree.get("kept")).toMatchObject({ modRevision });
  expect([...site.failures]).toEqual([]);
});

test.for(["before", "during"])(
  "a recovery is planned if a node without data closes its server %s the query",
  async (when) => {
    const site = await Site.start(3);
    site.options = { recovery: { restart: () => {} } };
    await site.tree().put("kept", "1");
    await site.replicated(1);
    await site.stop();
    await site.start(1);
    const server = new RpcServer();
    onTestFinished(() => server.close({ drainMs: 0 }));
    const called = Promise.withResolvers<void>();
    server.commands.on(RECOVER_COMMAND, () => called.resolve());
    const { host, port } = site.members[1]!;
    await server.listen({ host, port });

    const raft = site.client();
    if (when === "before") {
      // This unanswered call keeps the connection open while the server drains.
      askSurvivor(raft, { host, port }, TIMEOUT_MS).catch(ignore);
      await called.promise;
      void server.close({ drainMs: 500 });
    } else {
      void called.promise.then(() => server.close({ drainMs: 0 }));
    }
    expect(await planClusterRecovery(raft, TIMEOUT_MS)).toMatchObject({ gone: [2, 3] });
  },
);

test("a joined node that is rebuilding its config replica does not count as empty", async () => {
  const site = await Site.start(3);
  await site.tree().put("kept", "1");
  await site.replicated(1);
  await site.stop();
  const path = site.dataDir(3);
  const directory = await DataDirectory.open({ path, clusterId: "shop", nodeId: 3 });
  const log = directory.log(1);
  await log.close();
  await log.remove();
  await directory.close();
  const { host, port } = site.members[2]!;
  const ask = () => askSurvivor(site.client(), { host, port }, TIMEOUT_MS);
  site.options = { members: [], listen: { host, port } };
  await site.start(3);
  expect(await ask()).toMatchObject({
    isEmpty: false,
    replicas: [{ configuration: { members: [] } }],
  });
  await site.stop();
  rmSync(path, { recursive: true });
  await site.start(3);
  expect(await ask()).toMatchObject({ isEmpty: true });
});
