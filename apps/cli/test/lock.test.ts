import { startCluster, type Cluster } from "@dt/server";
import { afterAll, beforeAll, expect, it, vi } from "vitest";
import { dt, DtProcess } from "./run-dt.kit.ts";
import { sharedDirectory } from "./scratch.kit.ts";

const directory = sharedDirectory();
let cluster: Cluster;
let env: NodeJS.ProcessEnv;

beforeAll(async () => {
  cluster = await startCluster({ directory, nodeCount: 1 });
  env = { DT_ENDPOINTS: cluster.endpoints };
  // A new cluster supports locks once its members know each other's versions.
  await vi.waitFor(async () => {
    expect(await dt(["kv", "lock", "ready", "--", "true"], { env })).toMatchObject({ code: 0 });
  }, 60_000);
});

afterAll(() => cluster?.close());

/** Runs a shell script under the lock `job`. */
function locked(script: string): DtProcess {
  return new DtProcess(["kv", "lock", "job", "--", "sh", "-c", script], { env });
}

it("lock runs one command at a time, passes a token and exits with the command's code", async () => {
  const first = locked("echo $DT_LOCK_TOKEN; exec sleep 1000");
  await vi.waitFor(() => expect(first.stdout).toMatch(/^\d+\n$/u), 60_000);
  const rejected = await dt(["kv", "lock", "job", "--no-wait", "--", "true"], { env });
  expect(rejected).toMatchObject({ code: 4, stderr: "dt: another client holds the lock job\n" });
  const second = locked("echo $DT_LOCK_TOKEN; exit 7");
  first.kill("SIGTERM");
  expect(await first.exit).toBe(128 + 15);
  const { code, stdout } = await second.finished();
  expect(code).toBe(7);
  expect(Number(stdout)).toBeGreaterThan(Number(first.stdout));
});

it("lock terminates its command when the lock is lost", async () => {
  const holder = locked("echo $DT_LOCK_KEY; exec sleep 1000");
  await vi.waitFor(() => expect(holder.stdout).toContain("job@"), 60_000);
  await dt(["kv", "del", holder.stdout.trim()], { env });
  const { code, stderr } = await holder.finished();
  expect(code).toBe(1);
  expect(stderr).toContain("DT_KV_LOCK_LOST");
});

it("lock reports a missing command and releases the lock", async () => {
  const missing = await dt(["kv", "lock", "none", "--", "/no/such/command"], { env });
  expect(missing).toMatchObject({
    code: 2,
    stderr: "dt: DT_CLI_FILE: /no/such/command: cannot start the command: ENOENT\n",
  });
  const next = await dt(["kv", "lock", "none", "--no-wait", "--", "true"], { env });
  expect(next).toMatchObject({ code: 0 });
});

it("elect without a command prints the leader", async () => {
  expect(await dt(["kv", "elect", "boss", "--limit", "1"], { env })).toMatchObject({
    code: 0,
    stdout: "nobody\n",
  });
  const argv = ["kv", "elect", "boss", "--value", "me", "--", "sleep", "1000"];
  const leader = new DtProcess(argv, { env });
  await vi.waitFor(async () => {
    const { stdout } = await dt(["kv", "elect", "boss", "--limit", "1", "-o", "json"], { env });
    expect(JSON.parse(stdout)).toMatchObject({ value: "me" });
  }, 60_000);
  leader.kill("SIGTERM");
  await leader.exit;
});
