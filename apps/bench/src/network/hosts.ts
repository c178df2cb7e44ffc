import { spawn, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { MissingError } from "../harness/workload.ts";
import { runBuildStep } from "../suites/other-build.ts";

/** Holds the id of the process that has its own network namespace. */
const PRIVATE_VARIABLE = "BENCH_PRIVATE_NETWORK";

/** A network namespace with a link to the switch. It lasts as long as this process. */
export class Host {
  readonly id: number;
  readonly address: string;
  /** The arguments of `nsenter` that run a program on this host. */
  readonly enter: string[];

  constructor(id: number, holder: ChildProcess) {
    this.id = id;
    this.address = `10.0.0.${id}`;
    this.enter = ["--net", `--target=${holder.pid}`];
  }

  /** Limits both directions. The link itself queues at most 10 ms. */
  async limit(megabits: number): Promise<void> {
    const bucket = `root tbf rate ${megabits}mbit burst 128k latency 10ms`;
    await run(`tc qdisc replace dev port${this.id} ${bucket}`);
    await run(`tc qdisc replace dev eth0 ${bucket}`, this);
  }

  /** The packets of a disconnected host are dropped without an error. */
  setConnected(isConnected: boolean): Promise<unknown> {
    return run(`ip link set port${this.id} ${isConnected ? "master switch" : "nomaster"}`);
  }
}

/** Creates three hosts. First re-executes this process in its own network namespace, so the machine's network does not change. */
export async function createHosts(): Promise<Host[]> {
  if (process.env[PRIVATE_VARIABLE] !== String(process.pid)) {
    const unshare = ["unshare", "--net", ...(process.getuid?.() === 0 ? [] : ["--map-root-user"])];
    await run(`${unshare.join(" ")} ip link add switch type bridge`);
    const argv = [process.execPath, ...process.execArgv, ...process.argv.slice(1)];
    const env = { ...process.env, [PRIVATE_VARIABLE]: String(process.pid) };
    process.execve?.("/usr/bin/env", ["env", ...unshare, ...argv], env);
    throw new MissingError("this platform cannot re-execute a process");
  }
  await run("ip link set lo up");
  await run("ip link add switch up address 02:00:00:00:00:01 type bridge");
  await run("ip address add 10.0.0.254/24 dev switch");
  return Promise.all([1, 2, 3].map((id) => addHost(id)));
}

async function addHost(id: number): Promise<Host> {
  // `cat` keeps the namespace until its input closes. Its echo shows that the namespace exists.
  const holder = spawn("unshare", ["--net", "cat"], { stdio: ["pipe", "pipe", "inherit"] });
  holder.stdin.write("\n");
  await once(holder.stdout, "data");
  holder.stdout.destroy();
  holder.unref();
  const host = new Host(id, holder);
  await run(`ip link add port${id} up master switch type veth peer name eth0 netns ${holder.pid}`);
  await run(`ip address add ${host.address}/24 dev eth0`, host);
  await run("ip link set eth0 up", host);
  await run("ip link set lo up", host);
  return host;
}

function run(line: string, host?: Host): Promise<string> {
  return runBuildStep(host ? "nsenter" : "env", [...(host?.enter ?? []), ...line.split(" ")], ".");
}
