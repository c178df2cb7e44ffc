import { spawn } from "node:child_process";
import { once } from "node:events";
import { connect, type Socket } from "node:net";
import { createInterface } from "node:readline";
import { fileURLToPath } from "node:url";
import { needs } from "@dt/test-kit";
import { expect, onTestFinished, test } from "vitest";

import { RpcClient, RpcError } from "../src/index.ts";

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

/**
 * The rejection that a new connection receives. Some connections are dropped while earlier ones are
 * still reading their rejections.
 */
async function rejectionAt(port: number): Promise<string> {
  for (;;) {
    const client = new RpcClient({ address: { host: "127.0.0.1", port } });
    const error: unknown = await client.connect().catch((reason: unknown) => reason);
    await client.close();
    if (!(error instanceof RpcError)) {
      return "connected";
    }
    if (error.remoteCode !== null) {
      return error.remoteCode;
    }
  }
}
