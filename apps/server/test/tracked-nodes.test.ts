import { expect, test } from "vitest";
import { scratchCluster } from "./e2e/scratch.ts";
import { ServerProcess } from "./e2e/server-process.ts";
import { startNodes } from "./monitored-nodes.ts";
import { describeNodes } from "./tracked-nodes.ts";

test("the report after a failed test has the state and the log of each kind of node", async () => {
  const [cluster] = await Promise.all([scratchCluster({ nodeCount: 1 }), startNodes(1)]);
  await new ServerProcess(["--no-such-flag"]).exit;
  await expect.poll(describeNodes).not.toContain("DT_RAFT_NOT_FOUNDED");
  const parts = (await describeNodes()).split(/^-- /mu);
  const partOf = (name: string): string | undefined => parts.find((part) => part.startsWith(name));
  const statusAndLog = /^status \{"groupId":1,.*^\{"level":30,/msu;
  expect(partOf(`process ${cluster.node(1).pid}, running`)).toMatch(statusAndLog);
  expect(partOf("node 1 in this process")).toMatch(statusAndLog);
  expect(partOf("port ")).toContain('status {"groupId":1,');
  expect(parts).toContainEqual(expect.stringMatching(/exited with \d.*\n.*--no-such-flag/u));
});
