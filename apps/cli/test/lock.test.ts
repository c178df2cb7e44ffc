import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { startCluster, type Cluster } from "@dt/server";
import { until } from "@dt/test-kit";
import { scratchDirectory } from "@dt/test-kit/scratch";
import { afterAll, beforeAll, expect, it } from "vitest";
import { DT, dt, DtProcess } from "./run-dt.kit.ts";
import { NEEDS_TERMINAL, typeInto } from "./terminal.kit.ts";

const directory = scratchDirectory(afterAll);
let cluster: Cluster;
let env: NodeJS.ProcessEnv;

beforeAll(async () => {
  cluster = await startCluster({ directory, nodeCount: 1 });
  env = { DT_ENDPOINTS: cluster.endpoints };
  // A new cluster supports locks once its members know each other's versions.
  await until(async () => (await dt(["kv", "lock", "ready", "--", "true"], { env })).code === 0);
});

afterAll(() => cluster?.close());

/** Runs a shell script under the lock `job`. */
function locked(script: string): DtProcess {
  return new DtProcess(["kv", "lock", "job", "--", "sh", "-c", script], { env });
}

it("lock runs one command at a time, passes a token and exits with the command's code", async () => {
  const first = locked("echo $DT_LOCK_TOKEN; exec sleep 1000");
  await expect.poll(() => first.stdout).toMatch(/^\d+\n$/u);
  const rejected = await dt(["kv", "lock", "job", "--no-wait", "--", "true"], { env });
  expect(rejected).toMatchObject({ code: 4, stderr: "dt: another client holds the lock job\n" });
  const second = locked("echo $DT_LOCK_TOKEN; exit 7");
  first.kill("SIGTERM");
  expect(await first.exit).toBe(128 + 15);
  const { code, stdout } = await second.finished();
  expect(code).toBe(7);
  expect(Number(stdout)).toBeGreaterThan(Number(first.stdout));
});

it.each(["USR1", "USR2"] as const)("lock forwards SIG%s to its command", async (name) => {
  const holder = locked(`trap "exit 7" ${name}; echo ready; while :; do sleep 0.1; done`);
  await expect.poll(() => holder.stdout).toBe("ready\n");
  holder.kill(`SIG${name}`);
  expect(await holder.exit).toBe(7);
});

it("lock terminates its command when the lock is lost", async () => {
  const holder = locked("echo $DT_LOCK_KEY; exec sleep 1000");
  await expect.poll(() => holder.stdout).toContain("job@");
  await dt(["kv", "del", holder.stdout.trim()], { env });
  const { code, stderr } = await holder.finished();
  expect(code).toBe(1);
  expect(stderr).toContain("DT_KV_LOCK_LOST");
});

function isRunning(pid: string): boolean {
  expect(pid).toMatch(/^\d+$/u);
  return /^\s*[^Z\s]/u.test(spawnSync("ps", ["-o", "stat=", "-p", pid]).stdout.toString());
}

/** Returns the process id that the command prints. */
async function printedPid(holder: DtProcess): Promise<string> {
  await expect.poll(() => holder.stdout).toContain("\n");
  return holder.stdout.trim();
}

const WORKER = "sleep 1000 >/dev/null 2>&1 & echo $!";

it("lock stops the processes that its command started", async () => {
  const finished = await locked(`${WORKER}; exit 3`).finished();
  expect([finished.code, isRunning(finished.stdout.trim())]).toEqual([3, false]);
  const holder = locked(`${WORKER}; wait`);
  const worker = await printedPid(holder);
  holder.kill("SIGTERM");
  expect([await holder.exit, isRunning(worker)]).toEqual([128 + 15, false]);
});

it("lock stops its command if it is killed itself", async () => {
  const holder = new DtProcess(
    ["kv", "lock", "killed", "--", "sh", "-c", "echo $$; exec sleep 1000"],
    { env },
  );
  const command = await printedPid(holder);
  holder.kill("SIGKILL");
  await expect.poll(() => isRunning(command)).toBe(false);
});

it("lock kills a command that ignores SIGTERM if the lease cannot be renewed", async () => {
  await using other = await startCluster({ directory: join(directory, "other"), nodeCount: 1 });
  const script = `trap "" TERM; ${WORKER}; wait`;
  const argv = ["kv", "lock", "job", "--ttl", "2000", "--endpoints", other.endpoints];
  const holder = new DtProcess([...argv, "--", "sh", "-c", script]);
  const worker = await printedPid(holder);
  await other.close();
  const { code, stderr } = await holder.finished();
  expect([code, isRunning(worker)]).toEqual([1, false]);
  expect(stderr).toContain("DT_KV_LOCK_LOST");
});

it("lock passes terminal input and Ctrl-C to its command", NEEDS_TERMINAL, async () => {
  // The worker ignores Ctrl-C and the terminal's hangup, and its parent has exited.
  const script = `(trap "" HUP; ${WORKER}); printf first:; read a; printf second:; read b </dev/tty; echo got $a $b; read c`;
  const argv = [process.execPath, DT, "kv", "lock", "typed", "--endpoints", cluster.endpoints];
  const seen = await typeInto(
    [...argv, "--", "sh", "-c", script],
    [
      ["first:", "one\r"],
      ["second:", "two\r"],
      ["got one two", "\u0003"],
    ],
  );
  expect(seen).toContain("got one two");
  expect(isRunning(/^\d+/u.exec(seen)?.[0] ?? "")).toBe(false);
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
  await expect
    .poll(async () => {
      const { stdout } = await dt(["kv", "elect", "boss", "--limit", "1", "-o", "json"], { env });
      return JSON.parse(stdout);
    })
    .toMatchObject({ value: "me" });
  leader.kill("SIGTERM");
  await leader.exit;
});
