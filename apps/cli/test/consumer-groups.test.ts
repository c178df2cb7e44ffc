import { startCluster } from "@dt/server";
import { scratchDirectory } from "@dt/test-kit/scratch";
import { expect, it, onTestFinished } from "vitest";
import { CliExit } from "../src/exit-code.ts";
import { dt as run, type Finished } from "./run-dt.kit.ts";

it("shows the lag of consumer groups and seeks them to other offsets", async () => {
  const directory = scratchDirectory();
  const cluster = await startCluster({ directory, nodeCount: 1 });
  onTestFinished(() => cluster.close());
  const dt = (...argv: string[]): Promise<Finished> =>
    run(["mq", ...argv, "--timeout", "60000"], { env: { DT_ENDPOINTS: cluster.endpoints } });
  await dt("topic", "create", "orders", "--partitions", "2");
  await dt("produce", "orders", "a", "b", "c", "d", "e", "--partition", "1");

  expect(await dt("seek", "billing", "orders", "--to", "earliest")).toMatchObject({
    code: CliExit.ok,
    stdout: "partition 0 offset 0\npartition 1 offset 0\n",
  });
  const moved = await dt("seek", "billing", "orders", "--to", "2", "--partition", "1");
  expect(moved.stdout).toBe("partition 1 offset 2\n");
  const described = await dt("group", "describe", "billing");
  expect(described.stdout).toMatch(/^TOPIC +PARTITION +OFFSET +END +LAG +MEMBER$/mu);
  expect(described.stdout).toMatch(/^orders +0 +0 +0 +0 +-$/mu);
  expect(described.stdout).toMatch(/^orders +1 +2 +5 +3 +-$/mu);
  expect((await dt("group", "list")).stdout).toMatch(/^billing +0 +2 +3$/mu);
  await dt("topic", "trim", "orders", "--partition", "1", "--before", "4");
  expect((await dt("group", "list")).stdout).toMatch(/^billing +0 +2 +1$/mu);
  const listed = JSON.parse((await dt("group", "list", "-o", "json")).stdout) as object[];
  expect(listed).toMatchObject([{ group: "billing", members: 0 }]);
  expect((await dt("group", "describe", "none")).stderr).toContain("DT_MQ_GROUP_UNKNOWN");
  expect((await dt("seek", "billing", "orders", "--to", "9")).stderr).toContain(
    "DT_MQ_OFFSET_AHEAD",
  );
  expect(await dt("group", "delete", "billing")).toMatchObject({ stdout: "deleted billing\n" });
  expect((await dt("group", "delete", "billing")).stderr).toContain("DT_MQ_GROUP_UNKNOWN");
  expect((await dt("group", "list")).stdout).not.toContain("billing");
});
