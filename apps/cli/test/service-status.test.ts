import { join } from "node:path";
import { freePorts } from "@dt/raft/testing/internal";
import { connect, defineService, serve } from "@dt/service";
import { STEADY, TIMEOUT_MS } from "@dt/test-kit";
import { scratchDirectory } from "@dt/test-kit/scratch";
import { expect, test } from "vitest";
import { CliExit } from "../src/exit-code.ts";
import { dt } from "./run-dt.kit.ts";

test("cluster status and cluster groups name a replica of a service that differs", async () => {
  const directory = scratchDirectory();
  const members = (await freePorts(3)).map((port) => `127.0.0.1:${port}`).join();
  const logger = { debug() {}, info() {}, warn() {}, error() {} };
  const start = (nodeId: number) => {
    const service = defineService({
      name: "list",
      state: (): boolean[] => [],
      methods: ({ write }) => ({ add: write((list) => void list.push(nodeId === 2)) }),
    });
    return serve(service, {
      members,
      nodeId,
      dataDir: join(directory, String(nodeId)),
      logger,
      // At this level, every replica runs the write.
      group: { ...STEADY, maxLevel: 6 },
    });
  };
  const nodes = await Promise.all([1, 2, 3].map((nodeId) => start(nodeId)));
  await using stack = new AsyncDisposableStack();
  nodes.forEach((node) => stack.use(node));
  await using list = await connect("list", members, { timeoutMs: TIMEOUT_MS });
  await list["add"]?.();

  const named =
    /group 2 on node 2: the replica differs from the majority since entry \d+; replace the node/u;
  await expect
    .poll(async () => (await dt(["cluster", "status", "--endpoints", members])).stdout)
    .toMatch(named);
  const { code, stdout, stderr } = await dt(["cluster", "groups", "--endpoints", members]);
  expect([code, stdout + stderr]).toEqual([CliExit.failed, expect.stringMatching(named)]);
  const status = await dt(["service", "status", "--endpoints", members]);
  expect(status.stdout).toMatch(
    /list +0 +2 +2 +follower +\d+ +0 of 0 +the replica differs from the majority/u,
  );
  expect(status.code).toBe(CliExit.failed);
});
