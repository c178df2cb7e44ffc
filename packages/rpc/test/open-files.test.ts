import { spawn } from "node:child_process";
import { once } from "node:events";
import { connect, type Socket } from "node:net";
import { createInterface } from "node:readline";
import { fileURLToPath } from "node:url";
import { needs } from "@dt/test-kit";
import { expect, onTestFinished, test, vi } from "vitest";

import { RpcClient, RpcError } from "../src/index.ts";
import { limitOfReport, openFilesLimit } from "../src/socket/open-files.ts";
import { startServer } from "./support/pair.ts";

const LIMIT = 100;
const CHILD = fileURLToPath(new URL("open-files-child.js", import.meta.url));

test(
  "idle connections at the open file limit leave the process some file descriptors",
  needs("a POSIX shell", process.platform !== "win32"),
  async () => {
    const script = `ulimit -n ${LIMIT}; exec "$0" "$@"`;
    const child = spawn("bash", ["-c", script, process.execPath, CHILD], {
      stdio: ["pipe", "pipe", "inherit"],
    });
    const sockets: Socket[] = [];
    onTestFinished(() => {
      sockets.forEach((socket) => socket.destroy());
      child.kill("SIGKILL");
    });
    const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
    const next = async (): Promise<string> => String((await lines.next()).value);
    const port = Number(await next());
    let rejected = 0;
    for (let i = 0; i < LIMIT + 20; i++) {
      const socket = connect({ host: "127.0.0.1", port });
      socket.on("error", () => {});
      socket.on("close", () => rejected++);
      socket.resume();
      sockets.push(socket);
      await Promise.race([once(socket, "connect"), once(socket, "close")]);
    }
    expect(await rejectionAt(port)).toBe("DT_RPC_TOO_MANY_CONNECTIONS");
    child.stdin.write("open\n");
    expect(await next()).toBe("16 files opened");
    expect(rejected).toBeGreaterThan(20);
    sockets.forEach((socket) => socket.destroy());
    child.stdin.end("wait\n");
    expect(await next()).toBe("a connection is taken again");
  },
);

test("without /proc, the limit is read without looking up the names of sockets", async () => {
  await startServer();
  const getReport = vi.spyOn(process.report, "getReport");
  onTestFinished(() => getReport.mockRestore());
  expect(limitOfReport()).toBe(openFilesLimit());
  const report = getReport.mock.results[0]?.value as { libuv: object[] };
  expect(report.libuv).toContainEqual(
    expect.objectContaining({ localEndpoint: expect.objectContaining({ host: "127.0.0.1" }) }),
  );
  expect(process.report).toMatchObject({ excludeNetwork: false });
});

/**
 * The rejection that a new connection receives. Some connections are dropped while earlier ones are
 * still reading their rejections.
 */
async function rejectionAt(port: number): Promise<string> {
  for (;;) {
    const client = new RpcClient({ address: { host: "127.0.0.1", port } });
    const error: unknown = await client
      .connect({ timeoutMs: 0 })
      .catch((reason: unknown) => reason);
    await client.close();
    if (!(error instanceof RpcError)) {
      return "connected";
    }
    if (error.remoteCode !== null) {
      return error.remoteCode;
    }
  }
}
