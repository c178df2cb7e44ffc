import { readFileSync } from "node:fs";
import { once } from "node:events";
import { connect, createServer } from "node:net";
import { join } from "node:path";
import { freePorts } from "@dt/raft/testing/internal";
import { until } from "@dt/test-kit";
import { scratchDirectory } from "@dt/test-kit/scratch";
import { describe, expect, it, onTestFinished } from "vitest";
import { dt, DtProcess } from "./run-dt.kit.ts";

/** Generous, because the machine may stall. */

interface DevNode {
  readonly nodeId: number;
  readonly address: string;
  readonly port: number;
  readonly pid: number;
}

/** A `dt dev` process in its own directory. `start` resolves when the cluster is serving. */
class Dev {
  readonly process: DtProcess;
  nodes: DevNode[] = [];

  constructor(cwd: string, argv: readonly string[] = []) {
    this.process = new DtProcess(["dev", ...argv], { cwd, isTyped: true });
  }

  static async start(cwd: string, argv: readonly string[] = []): Promise<Dev> {
    const dev = new Dev(cwd, argv);
    await until(
      () => `the cluster serves\n${dev.process.stdout}${dev.process.stderr}`,
      () => (dev.process.stdout.includes("cluster status") ? true : null),
    );
    dev.nodes = [...dev.process.stdout.matchAll(/^node (\d+) {2}(\S+:(\d+)) {2}pid (\d+)/gmu)].map(
      ([, nodeId, address = "", port, pid]) => ({
        nodeId: Number(nodeId),
        address,
        port: Number(port),
        pid: Number(pid),
      }),
    );
    return dev;
  }

  /** The commands that `dt dev` suggests. */
  get commands(): string[] {
    return [...this.process.stdout.matchAll(/^ {2}dt (.*)$/gmu)].map(([, text = ""]) => text);
  }

  async stop(signal: NodeJS.Signals): Promise<number | string> {
    this.process.kill(signal);
    return this.process.exit;
  }

  get alive(): DevNode[] {
    return this.nodes.filter(({ pid }) => isAlive(pid));
  }
}

function isAlive(pid: number): boolean {
  try {
    process.kill(pid, 0);
    return true;
  } catch {
    // ESRCH: no such process.
    return false;
  }
}

describe("dt dev", () => {
  it("runs three processes, suggests three commands that work, survives a crash, stops on Ctrl-C", async () => {
    const cwd = scratchDirectory();
    const dev = await Dev.start(cwd, ["--port", "21001"]);
    expect(dev.nodes.map(({ nodeId }) => nodeId)).toEqual([1, 2, 3]);
    expect(new Set(dev.nodes.map(({ pid }) => pid)).size).toBe(3);
    expect(dev.alive).toHaveLength(3);
    expect(dev.commands).toHaveLength(3);
    for (const command of dev.commands) {
      const { code, stderr } = await dt(command.split(" "), { cwd });
      expect({ code, stderr }).toEqual({ code: 0, stderr: "" });
    }
    const [address = ""] = /http:\/\/127\.0\.0\.1:\d+\/$/mu.exec(dev.process.stdout) ?? [];
    const page = await fetch(address);
    expect([page.url, page.status]).toEqual([`${address}console/`, 200]);
    expect(dev.process.stderr).toBe("");

    process.kill(dev.nodes[0]?.pid ?? 0, "SIGKILL");
    await until(
      () => `the report of the crash\n${dev.process.stderr}`,
      () => (dev.process.stderr.includes("dt dev start 1") ? true : null),
    );
    expect(dev.process.stderr).toContain(
      "node 1 was terminated by SIGKILL; the other nodes keep running",
    );
    expect((await dt(["kv", "put", "after", "crash"], { cwd })).code).toBe(0);
    expect(dev.alive).toHaveLength(2);
    expect(await dt(["dev", "start", "1"], { cwd })).toMatchObject({ code: 0, stderr: "" });

    expect(await dev.stop("SIGINT")).toBe(0);
    expect(dev.alive).toEqual([]);
  });

  it("opens Kafka and etcd ports on every node, and isolates and delays zones", async () => {
    const cwd = scratchDirectory();
    const [port, kafka, etcd] = await freePorts(3);
    const flags = `--zones 2 --port ${port} --kafka-port ${kafka} --etcd-port ${etcd}`;
    const dev = await Dev.start(cwd, flags.split(" "));
    const printed = (name: string) =>
      new RegExp(`^${name} clients connect to (.*)$`, "mu")
        .exec(dev.process.stdout)?.[1]
        ?.split(",") ?? [];
    expect(new Set([...printed("Kafka"), ...printed("etcd")]).size).toBe(6);
    for (const address of printed("etcd")) {
      const body = JSON.stringify({ key: btoa("k"), value: btoa("v") });
      expect((await fetch(`http://${address}/v3/kv/put`, { method: "POST", body })).status).toBe(
        200,
      );
    }
    for (const address of printed("Kafka")) {
      const socket = connect(Number(address.split(":")[1]), "127.0.0.1");
      // ApiVersions with correlation id 7.
      socket.write(Buffer.from("0000000a0012000000000007ffff", "hex"));
      const [response] = (await once(socket, "data")) as [Buffer];
      socket.destroy();
      expect(response.readInt32BE(4)).toBe(7);
    }

    const run = (line: string) => dt(["dev", ...line.split(" ")], { cwd });
    expect((await run("delay soon")).code).toBe(2);
    expect((await run("isolate c")).stderr).toContain("the zones are: a, b");
    await run("delay 40");
    await run("isolate b");
    expect((await run("status")).stdout).toMatch(/ a\ncut: 1-2\ncut: 2-3\n.* 40 ms longer\n$/u);
    expect(await dev.stop("SIGINT")).toBe(0);

    const again = await Dev.start(cwd);
    expect(again.process.stdout.match(/zone \w/gu)).toEqual(["zone a", "zone b", "zone a"]);
    expect(await again.stop("SIGINT")).toBe(0);
  });

  it("accepts commands on stdin and from another terminal", async () => {
    const cwd = scratchDirectory();
    const dev = await Dev.start(cwd);
    const run = async (...words: readonly string[]): Promise<string> => {
      const { code, stdout, stderr } = await dt(["dev", ...words], { cwd });
      expect({ words, code, stderr }).toEqual({ words, code: 0, stderr: "" });
      return stdout;
    };
    dev.process.type("stop 3");
    await until(
      () => `node 3 has stopped\n${dev.process.stdout}`,
      () => (dev.process.stdout.includes("node 3 exited with code 0") ? true : null),
    );
    expect(dev.process.stderr).toBe("");
    expect(await run("status")).toMatch(/^3 +\S+ +- +stopped$/mu);
    expect(await run("start", "3")).toMatch(/^node 3 is listening, pid \d+$/mu);
    expect(await run("add")).toMatch(/^node 4 is added at 127\.0\.0\.1:\d+$/mu);
    expect(await run("remove", "2")).toBe("node 2 is removed\n");
    expect(await run("pause", "4")).toBe("node 4 is paused\n");
    expect(await run("status")).toMatch(/^4 +\S+ +\d+ +paused/mu);
    expect(await run("resume", "4")).toBe("node 4 is resumed\n");
    expect(await run("cut", "1", "3")).toBe("nodes 1 and 3 are cut off from each other\n");
    expect(await run("status")).toContain("1-3");
    expect((await dt(["kv", "put", "one", "link less"], { cwd })).code).toBe(0);
    expect(await run("heal")).toBe("no link is cut\n");
    expect(await run("kill", "3")).toBe("node 3 was terminated by SIGKILL\n");
    const wrong = await dt(["dev", "cut", "1"], { cwd });
    expect(wrong).toMatchObject({
      code: 2,
      stderr: expect.stringContaining("cut ID ID") as unknown,
    });
    expect((await dt(["dev", "stop", "9"], { cwd })).stderr).toContain("the nodes are 1, 3, 4");
    expect(await dev.stop("SIGINT")).toBe(0);
    expect((await dt(["dev", "status"], { cwd })).stderr).toContain("DT_CLI_NO_DEV");

    const again = await Dev.start(cwd);
    expect(again.nodes.map(({ nodeId }) => nodeId)).toEqual([1, 3, 4]);
    expect(await run("add")).toMatch(/^node 5 is added/u);
    expect(await again.stop("SIGINT")).toBe(0);
  });

  it("reuses its data and ports, and rejects a second instance or a different node count", async () => {
    const cwd = scratchDirectory();
    const first = await Dev.start(cwd, ["--nodes", "1", "--port", "22001"]);
    expect((await dt(["kv", "put", "kept", "yes"], { cwd })).code).toBe(0);
    expect(await first.stop("SIGTERM")).toBe(0);
    const second = await Dev.start(cwd);
    expect(second.nodes.map(({ address }) => address)).toEqual(
      first.nodes.map(({ address }) => address),
    );
    expect((await dt(["kv", "get", "kept"], { cwd })).stdout).toBe("yes");

    const twice = await new DtProcess(["dev"], { cwd }).finished();
    expect(twice.code).toBe(1);
    expect(twice.stderr).toContain("DT_SERVER_RUNNING");
    expect(await second.stop("SIGINT")).toBe(0);
    const larger = await new DtProcess(["dev", "--nodes", "3"], { cwd }).finished();
    expect(larger.code).toBe(1);
    expect(larger.stderr).toContain("DT_SERVER_NODE_COUNT");
  });

  it("picks another port if one is in use, and accepts a custom data directory", async () => {
    const cwd = scratchDirectory();
    const thief = createServer().listen(0, "127.0.0.1");
    onTestFinished(() => void thief.close());
    await once(thief, "listening");
    const address = thief.address();
    const taken = address !== null && typeof address === "object" ? address.port : 0;
    const argv = ["--nodes", "1", "--data", "my-data", "--port", `${taken}`];
    const dev = await Dev.start(cwd, argv);
    const [node] = dev.nodes;
    expect(node?.port).toBeGreaterThan(taken);
    expect(dev.commands.every((command) => command.endsWith(`--endpoints ${node?.address}`))).toBe(
      true,
    );
    for (const command of dev.commands) {
      expect((await dt(command.split(" "), { cwd })).code).toBe(0);
    }
    expect(await dev.stop("SIGINT")).toBe(0);
  });

  it("exits with 1 when all of its nodes have exited", async () => {
    const dev = await Dev.start(scratchDirectory(), ["--nodes", "1"]);
    process.kill(dev.nodes[0]?.pid ?? 0, "SIGKILL");
    expect(await dev.process.exit).toBe(1);
    expect(dev.process.stderr).toContain("DT_CLI_CLUSTER_ENDED");
  });

  it("leaves no process running when it is killed", async () => {
    const dev = await Dev.start(scratchDirectory(), ["--nodes", "1"]);
    await dev.stop("SIGKILL");
    await until(
      () => "no server is left",
      () => (dev.alive.length === 0 ? true : null),
    );
  });

  it("stops during startup and leaves no process running", async () => {
    const cwd = scratchDirectory();
    const dev = new Dev(cwd);
    const log = join(cwd, ".dt-data", "node-1", "server.log");
    const pid = await until(
      () => "the first node has started",
      () => pidIn(log),
    );
    expect(await dev.stop("SIGINT")).toBe(0);
    expect(isAlive(pid)).toBe(false);
    expect(dev.process.stderr).toBe("");
  });
});

/** The process id from a server's log, or null if it has not been logged yet. */
function pidIn(log: string): number | null {
  let text: string;
  try {
    text = readFileSync(log, "utf8");
  } catch {
    // The file does not exist yet.
    return null;
  }
  const pid = /"pid":(\d+)/u.exec(text)?.[1];
  return pid === undefined ? null : Number(pid);
}
