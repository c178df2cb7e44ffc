import { readFileSync } from "node:fs";
import { open } from "node:fs/promises";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { prepareCluster } from "@dt/server/internal";
import { scratchDirectory } from "@dt/test-kit/scratch";
import { afterAll, expect, onTestFinished, test } from "vitest";
import { SnapshotFile, writeSnapshotFile } from "@dt/cluster/internal";
import { restore } from "../restored.kit.ts";
import { dt } from "../run-dt.kit.ts";
import { readServices, SERVICE_SETTINGS } from "./kept-services.ts";
import { unpackDirectory } from "./packed-directory.ts";

const RELEASED = fileURLToPath(new URL("../../../test/released/a21dfb20/", import.meta.url));
const cwd = scratchDirectory(afterAll);

test("the directory of a killed a21dfb20 node is backed up with every service", async () => {
  unpackDirectory(readFileSync(join(RELEASED, "services.gz")), join(cwd, "old"));
  const save = ["backup", "save", "all.backup", "--data", "old", "--messages", "all"];
  expect(await dt(save, { cwd })).toMatchObject({ code: 0, stderr: "" });
  const directory = join(cwd, "new");
  const cluster = await prepareCluster({ directory, nodeCount: 1, settings: SERVICE_SETTINGS });
  onTestFinished(() => cluster.close());
  await restore("all.backup", cluster, cluster.clusterId, cwd);
  await cluster.start();
  await cluster.waitUntilServing();
  // A restore gives keys new revisions, and keeps no history.
  const { history: _, ...expected } = JSON.parse(
    readFileSync(join(RELEASED, "services.json"), "utf8"),
  ) as Record<string, unknown>;
  expect(await readServices(cluster)).toMatchObject(expected);
});

test("verify names the groups that an a21dfb20 file with only the config group lacks", async () => {
  const whole = join(RELEASED, "services.backup");
  const verify = async (file: string): Promise<unknown> =>
    JSON.parse((await dt(["backup", "verify", file, "-o", "json"], { cwd })).stdout);
  expect(await verify(whole)).toMatchObject({ state: "good", leftOut: [] });
  const saved = await SnapshotFile.open(whole);
  await using part = await open(join(cwd, "tree.backup"), "wx");
  await writeSnapshotFile(part, { ...saved.head, hasOthers: undefined }, saved.content());
  await saved.close();
  expect(await verify("tree.backup")).toMatchObject({
    state: "incomplete",
    leftOut: expect.arrayContaining([
      expect.objectContaining({ kind: "partition", topic: "orders" }),
      expect.objectContaining({ kind: "flat" }),
    ]) as unknown,
  });
});
