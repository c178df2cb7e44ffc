import { once } from "node:events";
import { createServer, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { promisify } from "node:util";
import { connect, connectSettings, Releases, type Rollout, type SettingsSchema } from "@dt/kv";
import { RolloutDriver } from "@dt/kv/internal";
import { startCluster } from "@dt/server";
import { until } from "@dt/test-kit";
import { scratchDirectory } from "@dt/test-kit/scratch";
import { afterAll, expect, it, onTestFinished } from "vitest";
import { dt, DtProcess, type Finished } from "./run-dt.kit.ts";

const TEST_MS = 300_000;
const ANY: SettingsSchema<unknown> = {
  "~standard": { version: 1, vendor: "test", validate: (value) => ({ value }) },
};

const cwd = scratchDirectory(afterAll);
const cluster = await startCluster({ directory: join(cwd, "data"), http: true });
const kv = await connect(cluster.endpoints);
afterAll(async () => {
  await kv.close();
  await cluster.close();
});
const env = { DT_ENDPOINTS: cluster.endpoints, XDG_STATE_HOME: join(cwd, "state") };

function config(line: string, stdin = ""): Promise<Finished> {
  return dt(["config", ...line.split(" ")], { cwd, env, stdin });
}

function publish(line: string, n: number | string): Promise<Finished> {
  return config(`publish ${line} --from -`, `n: ${n}`);
}

function exec(line: string, script: string): DtProcess {
  const words = ["config", "exec", ...line.split(" "), "--timeout", "60000"];
  return new DtProcess([...words, "--", "sh", "-c", script], { cwd, env });
}

function listed(namespace: string, count: number): Promise<boolean> {
  return until(`${count} current instances`, async () => {
    const instances = await new Releases(kv, namespace).instances();
    const current = instances.filter(
      (each) => "status" in each && each.status === "current" && each.isUnconfirmed !== true,
    );
    return current.length === count;
  });
}

async function rolloutOf(namespace: string): Promise<Rollout | undefined> {
  return (await new Releases(kv, namespace).state()).current?.rollout;
}

it(
  "restarts only the first wave of twenty instances for a bad release",
  async () => {
    await publish("web", 1);
    const script = 'echo "$N"; [ "$N" = bad ] && exit 9; exec sleep 600';
    const instances: DtProcess[] = [];
    // Twenty simultaneous starts would starve the cluster on a small machine.
    while (instances.length < 20) {
      for (let i = 0; i < 4; i++) {
        instances.push(exec(`web --id web-${instances.length} --min-uptime 1m`, script));
      }
      await listed("web", instances.length);
    }
    const { code, stderr } = await publish("web --rolling", "bad");
    expect(stderr).toContain(
      "release 2 failed in wave 1 of 3, and the previous release was restored",
    );
    expect(stderr).toContain("exited with code 9");
    expect(stderr).toContain("see dt config history web and dt config who web");
    expect(code).toBe(1);
    expect((await config("history web --limit 1")).stdout).toMatch(
      / automatic \(for .+\) +rollback /u,
    );
    await listed("web", 20);
    const restarted = () =>
      instances.map(({ stdout }) => stdout).filter((output) => output !== "1\n");
    // The rollback may reach the wave's second instance before its command prints the release.
    await expect
      .poll(() => new Set(restarted().filter((output) => output !== "1\n1\n")))
      .toEqual(new Set(["1\nbad\n1\n"]));
    expect(restarted().length).toBeLessThanOrEqual(2);
    expect(await rolloutOf("web")).toMatchObject({ wave: 1, instances: 2 });
    expect((await config("get web n")).stdout).toBe("1");
  },
  TEST_MS,
);

it(
  "rolls back without the publisher when a command crashes after its minimum uptime",
  async () => {
    await publish("late", 1);
    const script =
      'echo "$N"; [ "$N" = 1 ] && exec sleep 600; until [ -e crash ]; do sleep 0.1; done; exit 9';
    const instance = exec("late --id a --min-uptime 10ms", script);
    await listed("late", 1);
    expect((await publish("late --healthy-for 1h --detach", 2)).code).toBe(0);
    await listed("late", 1);
    expect((await config("rollout late")).stdout).toContain("1 instance must run release 2");
    await config("export late --out crash --format env");
    await expect.poll(() => rolloutOf("late")).toMatchObject({ state: "failed" });
    await expect.poll(() => instance.stdout).toBe("1\n2\n1\n");
    expect(await config("rollout late --wait")).toMatchObject({
      code: 1,
      stderr: expect.stringContaining("exited with code 9 during the rollout"),
    });
  },
  TEST_MS,
);

it(
  "rejects a release that never passes the health check, or stops passing it during its rollout",
  async () => {
    await publish("health", 1);
    const check = '[ "$N" = 1 ] || { [ "$N" = 3 ] && [ ! -e sick ]; }';
    const flags =
      "--id a --timeout 60000 --health-interval 50ms --health-start 200ms --health-timeout 1m".split(
        " ",
      );
    const words = ["config", "exec", "health", ...flags, "--health-cmd", check];
    const instance = new DtProcess([...words, "--", "sh", "-c", 'echo "$N"; exec sleep 600'], {
      cwd,
      env,
    });
    await listed("health", 1);
    expect((await publish("health --rolling", 2)).stderr).toMatch(
      /a rejected the release: DT_KV_SETTINGS_INVALID: .*did not pass within 200ms: exit code 1/u,
    );
    await listed("health", 1);
    await publish("health --healthy-for 1h --detach", 3);
    await listed("health", 1);
    await config("export health --out sick --format env");
    expect((await config("rollout health --wait")).stderr).toContain(
      "DT_KV_SETTINGS_INVALID: the health check failed 3 times in a row",
    );
    await expect.poll(() => instance.stdout).toBe("1\n2\n1\n3\n1\n");
  },
  TEST_MS,
);

it.for([
  ["restart", "--health-cmd false --health-start 1h"],
  ["signal", "--health-cmd false --health-start 1h --signal CONT --out signal.env"],
  ["uptime", "--min-uptime 1h"],
])(
  "abandons a release on trial for a later assignment: %s",
  { timeout: TEST_MS },
  async ([name = "", flags]) => {
    await publish(name, 1);
    const instance = exec(`${name} --id a ${flags}`, 'echo "$N"; exec sleep 600');
    const who = async (): Promise<string> => (await config(`who ${name}`)).stdout;
    await listed(name, 1);
    await publish(`${name} --rolling --detach`, 2);
    await expect.poll(who).toContain("starting 2");
    const { stderr } = await publish(`${name} --wait-timeout 1ms`, 3);
    expect(stderr).toMatch(/a is still starting release [23]\n +nothing was undone/u);
    await expect.poll(who).toMatch(/starting 3 +\S+\n/u);
    expect((await config(`rollback ${name} 1 --wait`)).code).toBe(0);
    expect(await new Releases(kv, name).instances()).toMatchObject([{ release: 1, problem: null }]);
    await expect.poll(() => instance.stdout).toMatch(/1\n$/u);
    expect(instance.stderr).not.toContain("warning");
  },
);

it(
  "leaves a local copy that does not become healthy for a later release",
  async () => {
    await publish("copy", 1);
    expect(await exec("copy --id a", "true").exit).toBe(0);
    await publish("copy", 2);
    const instance = exec(
      "copy --id a --health-cmd false --health-start 1h",
      'echo "$N"; [ "$N" = 2 ] && exit 9; exec sleep 600',
    );
    await expect.poll(() => instance.stdout).toBe("2\n1\n");
    await publish("copy", 3);
    await expect.poll(() => instance.stdout).toBe("2\n1\n3\n");
  },
  TEST_MS,
);

it(
  "rejects a release with which the health URL hangs",
  async () => {
    const server = createServer().listen(0, "127.0.0.1");
    onTestFinished(() => server.close().closeAllConnections());
    await once(server, "listening");
    const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/`;
    await publish("hanging", 1);
    exec(
      `hanging --id a --health-url ${url} --health-interval 50ms --health-start 1ms --health-timeout 100ms`,
      "exec sleep 600",
    );
    await listed("hanging", 1);
    expect((await publish("hanging --rolling", 2)).stderr).toContain("no result within 100ms");
    // The body never ends, so only dt can close the connection.
    server.on("request", (_, response) => response.flushHeaders());
    const connections = new Set<string | undefined>();
    server.on("request", ({ headers }) => connections.add(headers.connection));
    await listed("hanging", 1);
    await until(
      "a healthy release",
      async () => (await publish("hanging --wait", Date.now())).code === 0,
    );
    await expect.poll(() => promisify(server.getConnections.bind(server))()).toBe(0);
    expect(connections).toEqual(new Set(["close"]));
  },
  TEST_MS,
);

it(
  "reports the failures that --max-failures has tolerated",
  async () => {
    await publish("tolerant", 1);
    exec("tolerant --id good", "exec sleep 600");
    exec("tolerant --id bad --min-uptime 1h", '[ "$N" = 1 ] && exec sleep 600; exit 9');
    await listed("tolerant", 2);
    await publish("tolerant --waves 100 --healthy-for 1h --max-failures 1 --detach", 2);
    await expect.poll(async () => (await config("who tolerant")).stdout).toContain("code 9");
    let nowMs = 0;
    const driver = new RolloutDriver(kv, "tolerant", () => nowMs);
    await until("the release", async () => {
      const instances = await new Releases(kv, "tolerant").instances();
      return instances.some((each) => "release" in each && each.release === 2);
    });
    await driver.step();
    nowMs = 3_660_000;
    await driver.step();
    for (const line of ["rollout tolerant", "rollout tolerant --wait"]) {
      expect(await config(line)).toMatchObject({
        stdout: "release 2 passed all waves\n",
        stderr: expect.stringContaining("tolerated by --max-failures: bad rejected the release"),
      });
    }
    expect((await config("history tolerant")).stdout).toContain(
      "all waves passed, with tolerated failures: bad rejected the release",
    );
  },
  TEST_MS,
);

it(
  "holds a wave while a health check is pending or has failed",
  async () => {
    const server = createServer().listen(0, "127.0.0.1");
    onTestFinished(() => server.close().closeAllConnections());
    await once(server, "listening");
    const checks: ServerResponse[] = [];
    server.on("request", (_, response) => checks.push(response));
    const respond = async (status: number): Promise<void> => {
      (await until("a check", () => checks.shift() ?? null)).writeHead(status).end();
    };
    const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/`;
    await publish("held", 1);
    exec(
      `held --id a --health-url ${url} --health-interval 50ms --health-timeout 1h`,
      "exec sleep 600",
    );
    await listed("held", 1);
    await publish("held --healthy-for 1ms --detach", 2);
    await respond(200);
    await listed("held", 1);
    // The clock of this driver runs fast, so only the health check can hold the wave.
    let nowMs = 0;
    const driver = new RolloutDriver(kv, "held", () => (nowMs += 15_000));
    const instances = () => new Releases(kv, "held").instances();
    expect(await instances()).toMatchObject([{ health: "waiting" }]);
    await driver.step();
    expect((await driver.step())?.rollout?.state).toBe("running");
    await respond(500);
    await expect.poll(instances).toMatchObject([{ health: "failing" }]);
    expect((await driver.step())?.rollout?.state).toBe("running");
    await respond(200);
    await expect.poll(() => rolloutOf("held")).toMatchObject({ state: "done" });
  },
  TEST_MS,
);

it(
  "finishes a rollout to every kind of instance after the publisher and the leader are lost",
  async () => {
    await publish("mixed", 1);
    const command = exec("mixed --id exec", 'echo "$N"; exec sleep 600');
    const options = {
      schema: ANY,
      namespace: "mixed",
      instance: { id: "library" },
      timeoutMs: 60_000,
      onProblem() {},
    };
    await using settings = await connectSettings(cluster.endpoints, options);
    let leaderId = 0;
    await kv.get("config", { onHeader: ({ memberId }) => (leaderId = memberId) });
    const port = cluster.nodes.find(({ nodeId }) => nodeId !== leaderId)?.httpPort;
    const closing = new AbortController();
    onTestFinished(() => closing.abort());
    let polled: unknown = null;
    void (async () => {
      for (let etag = ""; !closing.signal.aborted;) {
        const init = { headers: { "If-None-Match": etag }, signal: closing.signal };
        const response = await fetch(
          `http://127.0.0.1:${port}/v1/config/mixed?id=http&waitMs=1000`,
          init,
        ).catch(() => null);
        if (response?.status === 200) {
          etag = response.headers.get("ETag") ?? "";
          polled = await response.json();
        }
      }
    })();
    await listed("mixed", 3);

    const words = "config publish mixed --from - --waves 10 --healthy-for 1s".split(" ");
    const publisher = new DtProcess(words, { cwd, env, stdin: "n: 2" });
    await until("the first wave", () => publisher.stderr.includes("wave 1 of 2"));
    publisher.kill("SIGKILL");
    await cluster.nodes.find(({ nodeId }) => nodeId === leaderId)?.kill();
    await expect
      .poll(() => rolloutOf("mixed"), { timeout: 200_000 })
      .toMatchObject({ state: "done" });
    expect([command.stdout, settings.current, polled]).toEqual(["1\n2\n", { n: 2 }, { n: 2 }]);
  },
  TEST_MS,
);

it(
  "serves the last release from a node that restarts without a quorum",
  async () => {
    const [node] = cluster.nodes.filter(({ isRunning }) => isRunning);
    await publish("restarted", 1);
    const get = (path: string): Promise<Response> =>
      fetch(`http://127.0.0.1:${node?.httpPort}/v1/${path}`);
    await until("the replica", async () => (await get("kv/config/restarted/current?stale")).ok);
    await Promise.all(
      cluster.nodes.filter(({ isRunning }) => isRunning).map((each) => each.kill("SIGTERM")),
    );
    await node?.start();
    const response = await until("a response", async () => {
      const found = await get("config/restarted?allowStale").catch(() => null);
      return found?.ok === true && found;
    });
    expect([response.headers.get("Dt-Stale"), await response.json()]).toEqual(["true", { n: 1 }]);
  },
  TEST_MS,
);
