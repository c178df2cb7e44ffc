import { execFile } from "node:child_process";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { startNode } from "@dt/cluster";
import { freePorts } from "@dt/raft/testing/internal";
import { scratchDirectory } from "@dt/test-kit/scratch";
import { expect, test } from "vitest";
import { startCluster } from "../../src/index.ts";
import { prepareCluster } from "../../src/local-cluster/start-cluster.ts";
import { readClusterFile } from "../../src/local-cluster/cluster-file.ts";

async function linesOf(program: string, ...args: readonly unknown[]): Promise<string[]> {
  const argv = [fileURLToPath(new URL(program, import.meta.url)), ...args.map(String)];
  const { stdout } = await promisify(execFile)(process.execPath, argv, { timeout: 100_000 });
  return stdout.trim().split("\n");
}

test("a worker of node:cluster keeps its directory and its port until it exits", async () => {
  const lines = await linesOf(
    "cluster-workers.kit.js",
    scratchDirectory(),
    ...(await freePorts(2)),
  );
  expect(lines).toEqual(["started", "DT_RPC_LISTEN", "DT_LOG_IN_USE", "started"]);
});

test("a broker works where the errors of built-in modules come from another context", async () => {
  expect(await linesOf("foreign-errors.kit.js", scratchDirectory())).toEqual(["0", "1"]);
});

test.each([undefined, null, {}, { directory: 7 }])(
  "a start without a directory fails with a coded error: %j",
  async (options) => {
    const error = { code: "DT_SERVER_OPTION", message: expect.stringContaining("directory: must") };
    await expect(startCluster(options as never)).rejects.toMatchObject(error);
    await expect(prepareCluster(options as never)).rejects.toMatchObject(error);
    expect(() => readClusterFile(options as never)).toThrow(expect.objectContaining(error));
    await expect(startNode(options as never)).rejects.toMatchObject({ code: "DT_SERVER_START" });
  },
);
