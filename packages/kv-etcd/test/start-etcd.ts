import { spawn } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { freePorts } from "@dt/raft/testing/internal";
import { findProgram, until } from "@dt/test-kit";
import { onTestFinished, type TestContext } from "vitest";

/** Starts a real etcd for comparison. Skips the test if etcd is not installed. */
export async function startEtcd(context: TestContext): Promise<string> {
  context.skip(findProgram("etcd") === null, "needs etcd");
  const [client = 0, peer = 0] = await freePorts(2);
  const directory = mkdtempSync(join(tmpdir(), "dt-etcd-"));
  const own = `http://127.0.0.1:${client}`;
  const others = `http://127.0.0.1:${peer}`;
  const server = spawn(
    "etcd",
    [
      ["--name", "one"],
      ["--data-dir", directory],
      ["--listen-client-urls", own],
      ["--advertise-client-urls", own],
      ["--listen-peer-urls", others],
      ["--initial-advertise-peer-urls", others],
      ["--initial-cluster", `one=${others}`],
    ].flat(),
    { stdio: "ignore" },
  );
  const ended = new Promise((resolve) => {
    server.once("exit", resolve);
  });
  onTestFinished(async () => {
    server.kill("SIGKILL");
    await ended;
    rmSync(directory, { recursive: true, force: true });
  });
  const address = `127.0.0.1:${client}`;
  await until("etcd", async () =>
    (await fetch(`http://${address}/health`).catch(() => null))?.ok === true ? true : null,
  );
  return address;
}
