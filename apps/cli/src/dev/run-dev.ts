import { relative, resolve } from "node:path";
import { createInterface } from "node:readline";
import { execFileSync } from "node:child_process";
import type { NodeExit } from "@dt/cluster";
import { describeExit, formatAddress } from "@dt/cluster/internal";
import { startCluster, type Cluster, type ClusterNode } from "@dt/server";
import { readClusterFile } from "@dt/server/internal";
import { CliError } from "../cli-error.ts";
import type { CliContext } from "../cli-context.ts";
import { DEFAULT_BASE_PORT, DEFAULT_DATA_DIR } from "../client/local-endpoints.ts";
import { CliExit } from "../exit-code.ts";
import { describeFailure } from "../failure.ts";
import { print, type Terminal } from "../terminal.ts";
import { commandName } from "./command-name.ts";
import { ControlPort, type ControlResponse } from "./control-port.ts";
import { DevCommands } from "./dev-commands.ts";
import { StopSignal } from "../signals/stop-signal.ts";

export interface DevOptions {
  readonly nodes?: number;
  readonly data: string;
  readonly port?: number;
  readonly zones?: number;
  readonly kafka?: boolean;
  readonly kafkaPort?: number;
  readonly etcd?: boolean;
  readonly etcdPort?: number;
}

/** Runs a local cluster until a signal arrives or all its processes have exited. */
export async function runDev({ terminal }: CliContext, options: DevOptions): Promise<void> {
  const directory = resolve(terminal.cwd, options.data);
  const stop = new StopSignal();
  const allEnded = Promise.withResolvers<void>();
  let cluster: Cluster | null = null;
  let commands: DevCommands | null = null;
  let control: ControlPort | null = null;
  let stopInput = (): void => {};
  const onExit = (node: ClusterNode, exit: NodeExit): void => {
    if (cluster === null || stop.signal.aborted || commands?.isEnding(node) === true) {
      return;
    }
    terminal.stderr.write(describeEnd(terminal, node, exit));
    if (cluster.nodes.every((other) => !other.isRunning)) {
      allEnded.resolve();
    }
  };
  try {
    cluster = await startCluster({
      directory,
      http: true,
      kafka: options.kafkaPort ?? options.kafka,
      etcd: options.etcdPort ?? options.etcd,
      zones: options.zones,
      signal: stop.signal,
      onExit,
      ...nodesAndPorts(directory, options),
    });
    commands = new DevCommands(cluster);
    const respond = respondWith(commands);
    control = await ControlPort.open(directory, respond);
    await print(terminal.stdout, describeCluster(terminal, cluster, options));
    stopInput = readCommands(terminal, respond);
    await Promise.race([stop.requested, allEnded.promise]);
    if (!stop.signal.aborted) {
      throw new CliError({ code: "DT_CLI_CLUSTER_ENDED" });
    }
    await print(terminal.stdout, "stopping\n");
  } catch (error) {
    // An interrupted start is expected to fail.
    if (!stop.signal.aborted) {
      throw error;
    }
  } finally {
    stopInput();
    control?.close();
    if (cluster !== null) {
      await stopCluster(cluster, stop);
    }
    stop.release();
  }
}

/** Handles commands from both stdin and other terminals. */
function respondWith(
  commands: DevCommands,
): (words: readonly string[]) => Promise<ControlResponse> {
  return async (words) => {
    try {
      return { exitCode: CliExit.ok, text: await commands.run(words) };
    } catch (error) {
      const { exitCode, text } = describeFailure(error);
      return { exitCode, text: `dt: ${text}\n` };
    }
  };
}

/**
 * Runs typed commands until the returned function is called. Does nothing in a background process,
 * which would be stopped by reading from its terminal.
 */
function readCommands(
  { stdin, stdout, stderr }: Terminal,
  respond: (words: readonly string[]) => Promise<ControlResponse>,
): () => void {
  if (stdin.isTTY === true && !isInForeground()) {
    return () => {};
  }
  const lines = createInterface({ input: stdin });
  lines.on("line", (line) => {
    const words = line.split(" ").filter((word) => word !== "");
    if (words.length > 0) {
      void respond(words).then(({ exitCode, text }) =>
        (exitCode === CliExit.ok ? stdout : stderr).write(text),
      );
    }
  });
  return () => {
    lines.close();
    stdin.destroy();
  };
}

async function stopCluster(cluster: Cluster, stop: StopSignal): Promise<void> {
  const isStopped = cluster.close();
  const isForced = stop.insisted.then(() =>
    Promise.all(cluster.nodes.map((node) => node.kill("SIGKILL"))),
  );
  await Promise.race([isStopped, isForced]);
  await isStopped;
}

/** Reuses the previous ports, so that clients find the cluster again. A new cluster gets the default ports. */
function nodesAndPorts(
  directory: string,
  { nodes, port }: DevOptions,
): { nodeCount?: number; basePort?: number } {
  const isNew = readClusterFile(directory) === null;
  return {
    ...(nodes === undefined ? {} : { nodeCount: nodes }),
    ...(port !== undefined || isNew ? { basePort: port ?? DEFAULT_BASE_PORT } : {}),
  };
}

function describeCluster(terminal: Terminal, cluster: Cluster, options: DevOptions): string {
  const nodes = cluster.nodes.map(
    (node) =>
      `node ${node.nodeId}  ${formatAddress(node)}  pid ${node.pid}  http ${node.httpPort}  ${node.zone === null ? "" : `zone ${node.zone}  `}${relative(terminal.cwd, node.logFile)}\n`,
  );
  const isDefault = options.data === DEFAULT_DATA_DIR;
  const where = isDefault ? "" : ` --endpoints ${cluster.endpoints}`;
  const ports = Object.entries({ Kafka: cluster.kafkaEndpoints, etcd: cluster.etcdEndpoints })
    .filter(([, endpoints]) => endpoints !== "")
    .map(([name, endpoints]) => `${name} clients connect to ${endpoints}\n`);
  const [first] = cluster.nodes;
  return `${nodes.join("")}
${ports.join("")}The console is at http://127.0.0.1:${first?.httpPort}/
The cluster serves. Its data is in ${relative(terminal.cwd, cluster.directory) || "."}. Press Ctrl-C to stop it. Try this in another terminal:

  ${commandName()} kv put app/db/host 10.0.0.5${where}
  ${commandName()} kv get app/db/host${where}
  ${commandName()} cluster status${where}

Type a command here, or run dt dev COMMAND in another terminal: stop 2, start 2, cut 1 3, add. Type help for the full list.

`;
}

function describeEnd(terminal: Terminal, node: ClusterNode, exit: NodeExit): string {
  const logFile = relative(terminal.cwd, node.logFile);
  return (
    `dt: node ${node.nodeId} ${describeExit(exit)}; the other nodes keep running. See ${logFile}.\n` +
    `  To restart it: ${commandName()} dev start ${node.nodeId}\n`
  );
}

/** Whether this process is in the foreground process group of its terminal. */
function isInForeground(): boolean {
  try {
    const groups = execFileSync("ps", ["-o", "pgid=,tpgid=", "-p", String(process.pid)], {
      encoding: "utf8",
      stdio: ["ignore", "pipe", "ignore"],
    });
    const [own, ofTerminal] = groups.trim().split(/\s+/u);
    return own !== undefined && own === ofTerminal;
  } catch {
    // Without ps, assume the background. Commands from other terminals still work.
    return false;
  }
}
