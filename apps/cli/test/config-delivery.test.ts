import { execFileSync, spawnSync } from "node:child_process";
import {
  chownSync,
  existsSync,
  lstatSync,
  readFileSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { startCluster } from "@dt/server";
import { needs, until } from "@dt/test-kit";
import { scratchDirectory } from "@dt/test-kit/scratch";
import { afterAll, expect, it, onTestFinished } from "vitest";
import { dt, DtProcess, type Finished } from "./run-dt.kit.ts";

const cwd = scratchDirectory(afterAll);
const cluster = await startCluster({ directory: join(cwd, "data"), nodeCount: 1 });
afterAll(() => cluster.close());
const env = { DT_ENDPOINTS: cluster.endpoints, XDG_STATE_HOME: join(cwd, "state") };

const read = (name: string): string => readFileSync(join(cwd, name), "utf8");
const modeOf = (name: string): number => statSync(join(cwd, name)).mode & 0o777;

function config(line: string, stdin = ""): Promise<Finished> {
  return dt(["config", ...line.split(" ")], { cwd, env, stdin });
}

function publish(line: string, document: object): Promise<Finished> {
  return config(`publish ${line} --from - --format json`, JSON.stringify(document));
}

function start(line: string, script: string): DtProcess {
  return new DtProcess(["config", ...line.split(" "), "--", "sh", "-c", script], { cwd, env });
}

function printed(child: DtProcess, text: string): Promise<boolean> {
  const output = (): string => child.stdout + child.stderr;
  return until(
    () => `${text} in ${output()}`,
    () => output().includes(text),
  );
}

function listed(namespace: string): Promise<boolean> {
  return until("the instance", async () =>
    (await config(`who ${namespace} -o json`)).stdout.includes('"current"'),
  );
}

it("exports the stable release, a numbered one, or that of an instance", async () => {
  await publish("once", { db: { pool: 1 } });
  await publish("once --label zone=eu", { db: { pool: 2 } });
  expect((await config("export once")).stdout).toBe("db:\n  pool: 1\n");
  expect((await config("export once --release 2 --format env")).stdout).toBe("DB_POOL=2\n");
  expect((await config("export once --label zone=eu --format properties")).stdout).toBe(
    "db.pool=2\n",
  );
});

it("writes secrets to a private file, and prints them only on request", async () => {
  await publish("secret", { password: "hunter2" });
  await config("secret secret password");
  expect(await config("export secret")).toMatchObject({ code: 2, stdout: "" });
  expect((await config("export secret --reveal")).stdout).toContain("hunter2");
  writeFileSync(join(cwd, "target"), "old", { mode: 0o644 });
  symlinkSync("target", join(cwd, "link.toml"));
  await config("export secret --out link.toml");
  expect((await config("export typo --out link.toml")).code).toBe(3);
  expect([read("target"), modeOf("target")]).toEqual(['password = "hunter2"\n', 0o600]);
  expect(lstatSync(join(cwd, "link.toml")).isSymbolicLink()).toBe(true);
  await config("export secret --out link.toml --mode 640");
  expect(modeOf("target")).toBe(0o640);
  await dt(["kv", "export", "dump"], { cwd, env });
  expect(modeOf("dump/tree.yaml")).toBe(0o600);
});

it("reads a schema in YAML and UTF-16, and splits the names of properties", async () => {
  const schema = "\uFEFFproperties: {db: {properties: {pin: {type: string}}}}";
  writeFileSync(join(cwd, "schema.yaml"), schema, "utf16le");
  await config("schema typed schema.yaml");
  await config("publish typed --from - --format properties --key-separator .", "db.pin=80");
  expect((await config("export typed")).stdout).toBe('db:\n  pin: "80"\n');
});

it.each([
  "export a --watch",
  "export a --out a.conf",
  "export a --prefix A_",
  "export a --out a.env -- true",
  "export a --release 1 --label a=b",
  "exec a",
  "exec a --once --signal HUP -- true",
  "exec a --key b -- true",
  "publish a --rolling --percent 5",
  "publish a --waves 50,10",
  "publish a --detach",
  "exec a --signal NOPE -- true",
  "publish a --format env",
])("rejects %s", async (line) => {
  expect((await config(line)).code).toBe(2);
});

it("keeps a file current, and keeps the last good one after a failed reload or a deletion", async () => {
  await publish("file", { n: 1 });
  const watcher = start("export file --watch --out file.env", "grep -v bad file.env");
  await listed("file");
  const { ino } = statSync(join(cwd, "file.env"));
  expect((await publish("file --wait", { n: 2 })).code).toBe(0);
  expect(statSync(join(cwd, "file.env")).ino).not.toBe(ino);
  expect((await publish("file --wait", { n: "bad" })).stderr).toContain(
    "the reload command exited with code 1",
  );
  expect(read("file.env")).toBe("N=2\n");
  expect((await config("rollback file --wait")).code).toBe(0);
  await config("delete file --yes");
  await printed(watcher, "DT_KV_SETTINGS_MISSING");
  watcher.kill("SIGTERM");
  expect(await watcher.finished()).toMatchObject({ code: 0, stdout: "N=1\nN=2\n" });
  expect([read("file.env"), modeOf("file.env")]).toEqual(["N=2\n", 0o600]);
  expect((await config("who file -o json")).stdout).toBe("[]\n");
});

it("restarts a command, and returns to the previous release if it fails", async () => {
  await publish("run", { db: { host: "$(echo a)" }, old: "x" });
  const script =
    '[ "$DB_HOST" = bad ] && exit 9; trap "exit 7" TERM; sleep 600 & echo "$DB_HOST,$OLD"; wait';
  const runner = start("exec run --min-uptime 3s", script);
  await Promise.all([listed("run"), printed(runner, ",x")]);
  expect((await publish("run --wait", { db: { host: "b" } })).code).toBe(0);
  expect((await publish("run --wait", { path: "/x" })).stderr).toContain("PATH is reserved");
  expect((await publish("run --wait", { db: { host: "bad" } })).stderr).toContain(
    "exited with code 9",
  );
  await printed(runner, "b,\nb,\n");
  runner.kill("SIGTERM");
  expect(await runner.finished()).toMatchObject({ code: 7, stdout: "$(echo a),x\nb,\nb,\n" });
});

it("signals a command after it has replaced the file", async () => {
  await publish("signal", { n: 1 });
  const script = 'trap "cat signal.env; exit" HUP; sleep 600 & echo ready; wait';
  const runner = start("exec signal --signal hup --out signal.env", script);
  await printed(runner, "ready");
  await publish("signal", { n: 2 });
  expect(await runner.finished()).toMatchObject({ stdout: "ready\nN=2\n" });
});

it("retries a failed reload", async () => {
  await publish("retry", { n: 1 });
  const watcher = start(
    "export retry --watch --out retry.env --reload-retry 50ms",
    "grep N=1 retry.env || cat retry.up",
  );
  await listed("retry");
  expect((await publish("retry --wait", { n: 2 })).code).toBe(1);
  writeFileSync(join(cwd, "retry.up"), "");
  await printed(watcher, "has release 2");
  await listed("retry");
  expect(read("retry.env")).toBe("N=2\n");
});

it("does not run a rejected release again, after another change or a restart", async () => {
  await publish("again", { n: 1 });
  const run = (): DtProcess =>
    start("exec again --min-uptime 2s", 'echo "$N"; [ "$N" = bad ] && exit 9; exec sleep 600');
  const first = run();
  await listed("again");
  expect((await publish("again --wait", { n: "bad" })).code).toBe(1);
  expect((await config("canary again 2 --percent 100 --wait")).code).toBe(1);
  await printed(first, "1\nbad\n1\n");
  first.kill("SIGTERM");
  expect((await first.finished()).stdout).toBe("1\nbad\n1\n");
  const second = run();
  await printed(second, "using the settings saved at");
  await publish("again", { n: 3 });
  await printed(second, "3\n");
  expect(second.stdout).toBe("1\n3\n");
});

it("keeps the good copy if a release fails at the first start", async () => {
  await publish("first", { n: 1 });
  const script = 'echo "$N"; [ "$N" = 1 ]';
  await start("exec first", script).exit;
  await publish("first", { n: 2 });
  expect(await start("exec first", script).finished()).toMatchObject({ code: 1, stdout: "2\n" });
  expect(await start("exec first --min-uptime 1m", script).finished()).toMatchObject({
    code: 0,
    stdout: "2\n1\n",
  });
});

it("runs a job once, whatever is published", async () => {
  await publish("job", { n: 1 });
  const job = start(
    "exec job --once",
    'echo "$N"; until [ -e job.env ]; do sleep 0.1; done; exit 3',
  );
  await printed(job, "1\n");
  expect((await publish("job --wait", { n: 2 })).stderr).toContain("no instance runs");
  await config("export job --out job.env");
  expect(await job.finished()).toMatchObject({ code: 3, stdout: "1\n" });
});

it("combines namespaces, and follows each of them", async () => {
  await publish("shared", { db: { host: "a", pool: 1 }, hosts: ["a", "b"] });
  await publish("own", { DB_POOL: 2, hosts: ["c"] });
  const runner = start(
    "exec own --base shared",
    'echo "$DB_HOST $DB_POOL $HOSTS_0$HOSTS_1"; exec sleep 600',
  );
  await printed(runner, "a 2 c\n");
  await publish("shared", { db: { host: "b" } });
  await printed(runner, "b 2 c\n");
  expect((await config("export own --base shared --format properties")).stdout).toBe(
    "db.host=b\nDB_POOL=2\nhosts[0]=c\n",
  );
});

it("passes the user signals to the command", async () => {
  await publish("signals", { n: 1 });
  const runner = start(
    "exec signals",
    'trap "echo one" USR1; trap "echo two" USR2; echo ready; while :; do sleep 0.1; done',
  );
  await printed(runner, "ready");
  runner.kill("SIGUSR1");
  await printed(runner, "one");
  runner.kill("SIGUSR2");
  await printed(runner, "two");
  expect(runner.stderr).toBe("");
});

it("writes one value as a file", async () => {
  await publish("key", { tls: { cert: "a\nb\n", pin: "42" } });
  await config("secret key tls/pin");
  expect((await config("export key --key tls/cert")).stdout).toBe("a\nb\n");
  expect((await config("export key --key tls/pin")).code).toBe(2);
  await config("export key --key tls/pin --out pin");
  expect((await config("export key --key tls --out pin")).code).toBe(3);
  expect(read("pin")).toBe("42");
});

it("keeps the owner of a file", needs("root", process.getuid?.() === 0), async () => {
  await publish("owner", { n: 1 });
  writeFileSync(join(cwd, "owned.env"), "");
  chownSync(join(cwd, "owned.env"), 4321, 4322);
  await config("export owner --out owned.env");
  expect(statSync(join(cwd, "owned.env"))).toMatchObject({ uid: 4321, gid: 4322, size: 4 });
});

it("writes to a bind mount", async ({ skip }) => {
  const [source = "", target = ""] = ["source.env", "mounted.env"].map((name) => join(cwd, name));
  [source, target].forEach((file) => writeFileSync(file, "a longer text"));
  skip(spawnSync("mount", ["--bind", source, target]).status !== 0, "needs permission to mount");
  onTestFinished(() => void execFileSync("umount", [target]));
  await publish("mounted", { n: 1 });
  expect((await config("export mounted --out mounted.env")).code).toBe(0);
  expect(read("source.env")).toBe("N=1\n");
});

it("fails without a release or without the program", async () => {
  const { code, stderr } = await config(`exec typo -- touch ${join(cwd, "ran")}`);
  expect([code, existsSync(join(cwd, "ran"))]).toEqual([1, false]);
  expect(stderr).toContain('"typo" has no published release');
  await publish("absent", { n: 1 });
  expect((await config("exec absent -- /no/such/program")).stderr).toContain("ENOENT");
});

it("starts from the local copy during an outage, and catches up afterwards", async () => {
  await publish("outage", { n: 1 });
  expect(await start("exec outage", "exit 42").exit).toBe(42);
  await publish("outage", { n: 2 });
  await cluster.nodes[0]?.kill();
  expect(await start("exec outage --timeout 300", "echo $N").finished()).toMatchObject({
    code: 0,
    stdout: "1\n",
    stderr: expect.stringContaining("using the settings saved at"),
  });
  expect((await config("exec outage --timeout 300 --no-cache -- true")).code).toBe(5);
  const watcher = start("export outage --timeout 2000 --watch --out outage.env", "cat outage.env");
  await printed(watcher, "N=1\n");
  await cluster.nodes[0]?.start();
  await printed(watcher, "N=1\nN=2\n");
});
