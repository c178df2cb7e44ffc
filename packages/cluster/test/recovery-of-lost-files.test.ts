// The recovery of a stopped node whose replicas have lost files.
import { readdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { until } from "@dt/test-kit";
import { scratchDirectory } from "@dt/test-kit/scratch";
import { expect, test } from "vitest";
import { applyRecovery, planRecovery } from "../src/index.ts";
import { newMembers, startApplication } from "./own-kinds.kit.ts";

const GROUP = 2;
/** They fill several segments. */
const WRITES = 30;
const SEGMENT = ".log";

async function usedCluster(replicas: number[]) {
  const prefix = join(scratchDirectory(), "node");
  const members = await newMembers(3);
  const app = await startApplication(prefix, members);
  await app.admin.groups.add({ groupId: GROUP, kind: "memory", members: replicas });
  for (let done = 0; done < WRITES; done++) {
    await app.increment(GROUP);
  }
  const indexes = () =>
    replicas.map((id) => app.nodes[id - 1]!.raft.group(GROUP)?.status().appliedIndex);
  await until("the replication", () => new Set(indexes()).size === 1);

  const dataDir = `${prefix}-1`;
  const groupDir = join(dataDir, String(GROUP));
  return {
    app,
    droppedFiles: () => readdirSync(join(dataDir, "dropped"), { recursive: true }).join(),
    remove: (name: string) => {
      const files = readdirSync(groupDir, { recursive: true, encoding: "utf8" });
      const [, segment] = files.filter((file) => file.endsWith(SEGMENT)).toSorted();
      rmSync(join(groupDir, name === "segment" ? segment! : name), { recursive: true });
    },
    /** Recovers node 1 after the loss of the others. */
    recover: async (action: string) => {
      const keep = members.slice(0, 1);
      const plan = await planRecovery(dataDir, { keep, start: members });
      expect(plan.groups.map((group) => group.action.kind)).toEqual(["force", action]);
      await applyRecovery(plan);
      return startApplication(prefix, members, keep);
    },
  };
}

test("a group of an application's kind starts empty on a node that it has moved from", async () => {
  const { app, recover, droppedFiles } = await usedCluster([1]);
  await app.admin.groups.change(GROUP, { members: [3] });
  await until("the move", () => !app.nodes[0]!.raft.group(GROUP));
  await app.stop();

  expect(await (await recover("restart")).increment(GROUP)).toBe(1);
  expect(droppedFiles()).toContain(SEGMENT);
});

test.for([
  { files: ["segment"] },
  { files: ["segment", "group.json"] },
  { files: ["segment", "status"] },
  { files: ["log", "status"] },
])("a group starts empty if its only replica lacks $files", async ({ files }) => {
  const { app, recover, remove, droppedFiles } = await usedCluster([1]);
  const { incarnation } = app.nodes[0]!.raft.group(GROUP)!;
  await app.stop();
  files.forEach(remove);

  const survivors = await recover("restart");
  expect(await survivors.increment(GROUP)).toBe(1);
  // A write to the lost incarnation would be dropped when the group is emptied.
  expect(survivors.nodes[0]!.raft.group(GROUP)!.incarnation).toBeGreaterThan(incarnation);
  expect(droppedFiles()).toContain(files[0] === "log" ? "group.json" : SEGMENT);
});

test.for([
  { action: "leave", replicas: [1] },
  { action: "force", replicas: [1, 3] },
  { action: "force", replicas: [1, 2, 3] },
])("a replica whose record is lost continues on $replicas", async ({ action, replicas }) => {
  const { app, recover, remove } = await usedCluster(replicas);
  await app.stop();
  remove("group.json");

  expect(await (await recover(action)).increment(GROUP)).toBe(WRITES + 1);
});
