import { copyFileSync, existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { RaftClient } from "@dt/raft";
import { TIMEOUT_MS, until } from "@dt/test-kit";
import { scratchDirectory } from "@dt/test-kit/scratch";
import { expect, test } from "vitest";
import {
  applyRecovery,
  planRecovery,
  restoreBackup,
  saveBackup,
  verifyBackup,
} from "../src/index.ts";
import { applyClusterRecovery, planClusterRecovery } from "../src/internal.ts";
import {
  type Application,
  newMembers,
  readStore,
  sqlite,
  startApplication,
  stored,
  storeFile,
} from "./own-kinds.kit.ts";

const MEMORY = 2;
/** Its store has been synced, and its log compacted. */
const COMPACTED = 3;
/** Its store has never been synced. */
const UNSYNCED = 4;
/** Its store is in the replica's directory, and its log is compacted. */
const SQLITE = 5;
const GROUPS = [MEMORY, COMPACTED, UNSYNCED, SQLITE];
const WRITES = 30;
const kinds = { stored, sqlite };

/** Three nodes whose counters are all at `WRITES`. */
async function usedCluster() {
  const directory = scratchDirectory();
  const members = await newMembers(3);
  const prefix = join(directory, "old");
  const app = await startApplication(prefix, members);
  const { groups } = app.admin;
  const all = { members: [1, 2, 3] };
  await groups.add({ ...all, groupId: MEMORY, kind: "memory" });
  const options = { snapshotEveryEntries: 20, snapshotTailEntries: 3 };
  await groups.add({ ...all, groupId: COMPACTED, kind: "stored", options });
  await groups.add({ ...all, groupId: UNSYNCED, kind: "stored" });
  await groups.add({ ...all, groupId: SQLITE, kind: "sqlite", options });
  const isReplicated = (id: number): boolean =>
    new Set(app.nodes.map(({ raft }) => raft.group(id)?.status().appliedIndex)).size === 1;
  const readStart = (id: number) =>
    Promise.all(
      app.nodes.map(({ raft }) =>
        raft
          .group(id)!
          .entries(1, 1)
          .catch((error) => error.code),
      ),
    );
  for (let done = 0; done < WRITES; done++) {
    if (done === options.snapshotEveryEntries) {
      // A replica syncs its store at one tick, and compacts its log at the next.
      for (const id of [COMPACTED, SQLITE]) {
        await expect.poll(() => readStart(id)).toEqual(members.map(() => "DT_RAFT_COMPACTED"));
      }
    }
    await Promise.all(GROUPS.map((id) => app.increment(id)));
    // A lagging follower would make the leader take a snapshot.
    await until("the replication", () => GROUPS.every(isReplicated));
  }
  const dataDirs = members.map(({ nodeId }) => `${prefix}-${nodeId}`);
  return { app, directory, members, prefix, dataDirs, file: join(directory, "shop.backup") };
}

async function restored(file: string, prefix: string, count: number) {
  const members = await newMembers(count);
  let history: string | undefined;
  for (const { nodeId } of members) {
    const dataDir = `${prefix}-${nodeId}`;
    ({ history } = await restoreBackup(file, {
      clusterId: "shop",
      nodeId,
      members,
      dataDir,
      history,
    }));
  }
  return startApplication(prefix, members);
}

test("a backup of stopped nodes has every write of groups in memory and in stores", async () => {
  const { app, directory, dataDirs, file } = await usedCluster();
  await app.stop();
  const stores = dataDirs.map((dataDir) => readStore(storeFile(dataDir, COMPACTED)));
  // Neither the store nor the log has all the writes.
  expect(stores.map(([value]) => value > 0 && value < WRITES)).toEqual([true, true, true]);

  const saved = await saveBackup(file, { dataDirs: dataDirs.slice(1), kinds });
  expect(saved).toMatchObject({ cluster: "shop", leftOut: [], warnings: [] });
  expect(saved.groups.map(({ groupId }) => groupId)).toEqual(GROUPS);
  expect(dataDirs.map((dataDir) => readStore(storeFile(dataDir, COMPACTED)))).toEqual(stores);
  expect(await verifyBackup(file)).toMatchObject({
    state: "good",
    groups: saved.groups.map(({ index }) => ({ index })),
  });

  const prefix = join(directory, "new");
  const next = await restored(file, prefix, 2);
  expect(await Promise.all(GROUPS.map((id) => next.increment(id)))).toEqual(
    GROUPS.map(() => WRITES + 1),
  );

  // The restored groups can be saved again, and can change their members.
  await next.stop();
  const second = join(directory, "second.backup");
  await saveBackup(second, { dataDirs: [`${prefix}-1`, `${prefix}-2`], kinds });
  const last = await restored(second, join(directory, "last"), 2);
  for (const id of GROUPS) {
    await last.admin.groups.change(id, { members: [2] });
    const voters = () => last.nodes[1]?.raft.group(id)?.configuration.voters;
    await expect.poll(voters).toEqual([2]);
    expect(await last.increment(id)).toBe(WRITES + 2);
  }
});

test("a backup of a restored node that has not started creates no directory in it", async () => {
  const { app, directory, dataDirs, file } = await usedCluster();
  await app.stop();
  await saveBackup(file, { dataDirs, kinds });
  const dataDir = join(directory, "unused");
  await restoreBackup(file, {
    clusterId: "shop",
    nodeId: 1,
    members: await newMembers(1),
    dataDir,
  });
  const second = join(directory, "second.backup");
  await saveBackup(second, { dataDirs: [dataDir], kinds });
  expect(existsSync(join(dataDir, `${SQLITE}/state`))).toBe(false);
  const next = await restored(second, join(directory, "new"), 1);
  expect(await next.increment(SQLITE)).toBe(WRITES + 1);
});

test("a backup fails if it cannot read a store, unless the group is excluded", async () => {
  const { app, dataDirs, file } = await usedCluster();
  await app.stop();
  const incomplete = (reason: string, ids: readonly number[]) => ({
    fault: {
      code: "DT_SERVER_BACKUP_INCOMPLETE",
      groups: ids.map((groupId) => ({ groupId, reason: expect.stringContaining(reason) })),
    },
  });
  await expect(saveBackup(file, { dataDirs })).rejects.toMatchObject(
    incomplete("pass the group's kind", [COMPACTED, SQLITE]),
  );
  const [first = ""] = dataDirs;
  copyFileSync(storeFile(first, COMPACTED), storeFile(first, UNSYNCED));
  await expect(
    saveBackup(file, { dataDirs: [first], kinds, allowIncomplete: true }),
  ).rejects.toThrow(/^DT_SERVER_BACKUP_INCOMPLETE: group 4: .*DT_RAFT_STORE_FAILED/u);
  expect([file, `${file}.part`].filter((path) => existsSync(path))).toEqual([]);

  const { leftOut } = await saveBackup(file, { dataDirs, kinds: { sqlite }, without: [COMPACTED] });
  expect(leftOut).toMatchObject([{ groupId: COMPACTED, kind: "stored" }]);
  expect(await verifyBackup(file)).toMatchObject({ state: "incomplete" });
});

test("a backup of running nodes has every group, also one that takes no snapshots", async () => {
  const { app, directory, members, file } = await usedCluster();
  const options = { endpoints: members, timeoutMs: TIMEOUT_MS };
  await saveBackup(file, options);
  await app.stop();
  const next = await restored(file, join(directory, "new"), 1);
  expect(await Promise.all(GROUPS.map((id) => next.increment(id)))).toEqual(
    GROUPS.map(() => WRITES + 1),
  );

  const second = { clusterId: "shop", nodeId: 2, members, dataDir: join(directory, "other") };
  const invalid = { code: "DT_SERVER_ARGUMENT" };
  await expect(restoreBackup(file, second)).rejects.toMatchObject(invalid);
  await expect(
    restoreBackup(file, { ...second, nodeId: 1, dataDir: directory }),
  ).rejects.toMatchObject(invalid);
  await expect(saveBackup(join(directory, "none"), {})).rejects.toMatchObject(invalid);
  writeFileSync(file, readFileSync(file).subarray(0, -1));
  await expect(verifyBackup(file)).rejects.toMatchObject({
    fault: { code: "DT_SERVER_BACKUP_FILE", file },
  });
});

test("one survivor continues groups in memory and in stores after a lost majority", async () => {
  const { app, members, prefix } = await usedCluster();
  const keep = members.slice(0, 1);
  const options = { keep, start: members, kinds };
  const dataDir = `${prefix}-1`;
  await expect(planRecovery(dataDir, options)).rejects.toMatchObject({ code: "DT_LOG_IN_USE" });
  await app.stop();

  const plan = await planRecovery(dataDir, options);
  expect(plan.gone).toEqual([2, 3]);
  expect(plan.groups.map(({ action }) => action.kind)).toEqual([
    "force",
    "force",
    "force",
    "force",
    "force",
  ]);
  expect(await applyRecovery(plan)).toEqual({ droppedDir: null });
  await expect(applyRecovery(plan)).rejects.toThrow("has been used since the plan was made");

  const survivor = await startApplication(prefix, members, keep);
  expect(await Promise.all(GROUPS.map((id) => survivor.increment(id)))).toEqual(
    GROUPS.map(() => WRITES + 1),
  );
});

test.for(["stopped", "running"])(
  "a %s node recovers a moved group with a store without the code of its kind",
  async (state) => {
    const members = await newMembers(3);
    const prefix = join(scratchDirectory(), "node");
    const app = await startApplication(prefix, members);
    const options = { snapshotEveryEntries: 20, snapshotTailEntries: 3 };
    const age = async (groupId: number, kind: string): Promise<number> => {
      // Node 1 is no initial member, and only its store records that it has become a voter.
      await app.admin.groups.add({ groupId, kind, options, members: [2] });
      await app.admin.groups.change(groupId, { members: [1, 2, 3] });
      const replicas = () => app.nodes.map(({ raft }) => raft.group(groupId));
      await expect.poll(() => replicas()[0]?.configuration.voters.length).toBe(3);
      const group = replicas()[0]!;
      let value = 0;
      await until("the compaction", async () => {
        value = await app.increment(groupId);
        await until(
          () => new Set(replicas().map((each) => each?.status().appliedIndex)).size === 1,
        );
        const read = group.entries(group.configuration.index + 20, 1);
        return (await read.catch(({ code }) => code)) === "DT_RAFT_COMPACTED";
      });
      return value + 1;
    };
    const next = await Promise.all([age(COMPACTED, "stored"), age(SQLITE, "sqlite")]);
    await app.stop();

    const keep = members.slice(0, 1);
    const start = () => startApplication(prefix, members, keep, {}, { recovery: { restart } });
    const restart = (): void => void (started = started.then((old) => old.stop()).then(start));
    if (state === "stopped") {
      await applyRecovery(await planRecovery(`${prefix}-1`, { keep, start: members }));
    }
    let started: Promise<Application> = start();
    if (state === "running") {
      await started;
      await using raft = new RaftClient({ endpoints: keep, timeoutMs: TIMEOUT_MS });
      const plan = await planClusterRecovery(raft, TIMEOUT_MS);
      await applyClusterRecovery(raft, plan!, TIMEOUT_MS, () => {});
    }
    const survivor = await started;
    expect(await Promise.all([COMPACTED, SQLITE].map((id) => survivor.increment(id)))).toEqual(
      next,
    );
  },
);
