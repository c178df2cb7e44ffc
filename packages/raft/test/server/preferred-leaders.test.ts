import { expect, onTestFinished, test } from "vitest";
import { MemoryLog, RaftServer, type LeaderPriority } from "../../src/index.ts";
import { freePorts } from "../../testing/free-ports.ts";

const WAIT = { timeout: 60_000 };
const OPTIONS = {
  electionTimeoutMinMs: 400,
  electionTimeoutMaxMs: 500,
  heartbeatMs: 50,
  tickMs: 10,
};

test(
  "an idle group moves to its best live voter, and waits longer after each transfer",
  { timeout: 3 * WAIT.timeout },
  async () => {
    const members = (await freePorts(3)).map((port, at) => ({
      nodeId: at + 1,
      host: "127.0.0.1",
      port,
    }));
    const leaderPriority: LeaderPriority = (nodeId) => nodeId;
    const transfers: { readonly to?: number; readonly atMs: number }[] = [];
    const info = (facts: object, message: string): void => {
      if (message.includes("preferred node")) {
        transfers.push({ ...facts, atMs: performance.now() });
      }
    };
    const start = async (nodeId: number) => {
      const logger = { debug() {}, info, warn() {}, error() {} };
      const server = new RaftServer(
        { clusterId: "test", nodeId, members, leaderPriority },
        { logger },
      );
      onTestFinished(() => server.close());
      const stateMachine = { applyBatch() {} };
      const group = await server.addGroup({
        groupId: 1,
        stateMachine,
        log: new MemoryLog(),
        options: OPTIONS,
      });
      await server.listen();
      return group;
    };
    const [, second] = await Promise.all([start(1), start(2)]);
    const leaderId = () => second.leader()?.nodeId;
    while (transfers.length < 2) {
      await expect.poll(leaderId, WAIT).toBe(2);
      // If this fails, the loop tries again.
      await Promise.allSettled([second.transferLeadership(1)]);
    }
    const [firstMs = 0, secondMs = 0] = transfers.map(({ atMs }) => atMs);
    expect(secondMs - firstMs).toBeGreaterThanOrEqual(4 * OPTIONS.electionTimeoutMaxMs);
    expect(transfers.map(({ to }) => to)).not.toContain(3);

    await start(3);
    await expect.poll(leaderId, WAIT).toBe(3);
  },
);
