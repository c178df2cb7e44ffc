import { spawn } from "node:child_process";
import { once } from "node:events";
import { connect } from "@dt/kv";
import { MemoryLog, RaftServer, type RaftServerDeps } from "@dt/raft";
import { freePorts } from "@dt/raft/testing/internal";
import { RpcClient, RpcServer } from "@dt/rpc";
import { TIMEOUT_MS } from "@dt/test-kit";
import { scratchDirectory } from "@dt/test-kit/scratch";
import { expect, test, vi } from "vitest";
import { startNode } from "../src/index.ts";

const HOST = "127.0.0.1";
const LOGGERS: [string, Pick<RaftServerDeps, "logger">, boolean][] = [
  ["no logger", {}, true],
  ["logger: null", { logger: null }, false],
];

async function printedBy(work: () => Promise<void>): Promise<string> {
  using write = vi.spyOn(process.stderr, "write").mockReturnValue(true);
  await work();
  return write.mock.calls.map(([text]) => String(text)).join("");
}

async function membersOf(count: number) {
  return (await freePorts(count)).map((port, at) => ({ nodeId: at + 1, host: HOST, port }));
}

function fail(): never {
  throw new Error("a bug in the application");
}

test.for(LOGGERS)("a handler's exception is printed with %s", async ([, deps, isPrinted]) => {
  const printed = await printedBy(async () => {
    await using server = new RpcServer({}, deps);
    server.commands.on(256, fail);
    await using client = new RpcClient({ address: await server.listen({ host: HOST, port: 0 }) });
    await client.connect();
    await expect(client.request(256, "")).rejects.toMatchObject({ code: "DT_RPC_REMOTE" });
  });
  expect(printed.includes("a bug in the application")).toBe(isPrinted);
});

test.for(LOGGERS)("a failed group is printed with %s", async ([, deps, isPrinted]) => {
  const printed = await printedBy(async () => {
    const members = await membersOf(1);
    await using server = new RaftServer({ clusterId: "test", nodeId: 1, members }, deps);
    const stateMachine = { applyBatch: fail };
    const group = await server.addGroup({ groupId: 1, stateMachine, log: new MemoryLog() });
    await group.waitForLeader();
    await expect(group.write(Buffer.from("x"))).rejects.toThrow("DT_RAFT_APPLY_FAILED");
  });
  expect(printed.includes("a bug in the application")).toBe(isPrinted);
});

test("the default logger survives a closed pipe", async () => {
  const program = `
    import { DEFAULT_LOGGER } from "@dt/rpc/internal";
    process.stdin.resume().on("end", () => DEFAULT_LOGGER.error({}, "failed"));`;
  const child = spawn(process.execPath, ["--input-type=module", "--eval", program], {
    cwd: import.meta.dirname,
  });
  child.stderr.destroy().once("close", () => child.stdin.end());
  expect(await once(child, "exit")).toEqual([0, null]);
});

test("a healthy cluster prints nothing while it starts, serves and stops", async () => {
  const printed = await printedBy(async () => {
    const members = await membersOf(3);
    const nodes = await Promise.all(
      members.map(({ nodeId }) =>
        startNode({ clusterId: "test", nodeId, members, dataDir: scratchDirectory() }),
      ),
    );
    try {
      await Promise.all(nodes.map((node) => node.configGroup.waitForLeader()));
      await using kv = await connect(members, { timeoutMs: TIMEOUT_MS });
      await kv.put("key", "value");
    } finally {
      await Promise.all(nodes.map((node) => node.close()));
    }
  });
  expect(printed).toBe("");
});
