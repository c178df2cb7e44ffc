import { until } from "@dt/test-kit";
import { expect, onTestFinished, test, vi } from "vitest";
import { MemoryLog, RaftServer } from "../../src/index.ts";
import { freePorts } from "../../testing/free-ports.ts";

test("the only member of a group does not try to transfer leadership", async () => {
  const [port = 0] = await freePorts(1);
  const members = [{ nodeId: 1, host: "127.0.0.1", port }];
  const server = new RaftServer({ clusterId: "test", nodeId: 1, members });
  onTestFinished(() => server.close());
  const stateMachine = { applyBatch() {} };
  const group = await server.addGroup({ groupId: 1, stateMachine, log: new MemoryLog() });
  await server.listen();
  await until(() => group.status().role === "leader");
  const transfer = vi.spyOn(group, "transferLeadership");
  await server.transferLeadership();
  expect(transfer).not.toHaveBeenCalled();
});
