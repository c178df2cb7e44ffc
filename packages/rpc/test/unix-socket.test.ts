import { spawn } from "node:child_process";
import { writeFileSync } from "node:fs";
import { createServer } from "node:net";
import { join } from "node:path";
import { scratchDirectory } from "@dt/test-kit/scratch";
import { describe, expect, onTestFinished, test } from "vitest";
import { RpcServer } from "../src/index.ts";
import { ECHO, readText, writeText } from "./support/bodies.ts";
import { failureOf } from "./support/failure.ts";
import { startClient, startServer } from "./support/pair.ts";

describe("a Unix socket file", () => {
  const socketPath = (): string => join(scratchDirectory(), "socket");

  /** Creates the stale socket file of a killed process. */
  async function createStaleSocket(path: string): Promise<void> {
    const script = `require("node:net").createServer().listen(${JSON.stringify(path)}, () => process.kill(process.pid, "SIGKILL"))`;
    const child = spawn(process.execPath, ["-e", script]);
    await new Promise((resolve) => {
      child.on("exit", resolve);
    });
  }

  test("is reused if its process is dead", async () => {
    const path = socketPath();
    await createStaleSocket(path);
    const { address } = await startServer({}, {}, { path });
    const client = await startClient({ address });
    expect(await client.call(ECHO, 0, 60_000, writeText, "mine", readText)).toBe("mine");
  });

  test("is not reused while another server listens on it", async () => {
    const path = socketPath();
    await startServer({}, {}, { path });
    const second = new RpcServer();
    expect(await failureOf(second.listen({ path }))).toMatchObject({
      code: "DT_RPC_LISTEN",
      fault: { errno: "EADDRINUSE" },
    });
    await second.close();
    const client = await startClient({ address: { path } });
    expect(await client.call(ECHO, 0, 60_000, writeText, "still", readText)).toBe("still");
  });

  test("is not removed if it is not a socket", async () => {
    const path = socketPath();
    writeFileSync(path, "precious");
    const server = new RpcServer();
    expect((await failureOf(server.listen({ path }))).code).toBe("DT_RPC_LISTEN");
    await server.close();
    const probe = createServer();
    onTestFinished(() => void probe.close());
    await expect(
      new Promise((_resolve, reject) => {
        probe.on("error", reject).listen(path);
      }),
    ).rejects.toThrow("EADDRINUSE");
  });
});
