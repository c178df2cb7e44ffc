import { relative, resolve } from "node:path";
import { createInterface } from "node:readline";
import {
  describeExit,
  formatAddress,
  readClusterFile,
  startCluster,
  type Cluster,
  type ClusterNode,
  type NodeExit,
} from "@dt/server";
import { CliError } from "../cli-error.ts";
import type { CliContext } from "../cli-context.ts";
import { DEFAULT_BASE_PORT, DEFAULT_DATA_DIR } from "../client/endpoints.ts";
import { CliExit } from "../exit-code.ts";
import { describeFailure } from "../failure.ts";
import { print, type Terminal } from "../terminal.ts";
import { ControlPort, type ControlResponse } from "./control-port.ts";
import { DevCommands } from "./dev-commands.ts";
import { StopSignal } from "../stop-signal.ts";
import { execFileSync } from "node:child_process";

export interface DevOptions {
  readonly nodes?: number;
  readonly data: string;
  readonly port?: number;
}

/** Runs a local cluster until a signal comes or all of its processes have ended. */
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
      signal: stop.signal,
      onExit,
      ...nodesAndPorts(directory, options),
    });
    commands = new DevCommands(cluster);
    const answer = respondWith(commands);
    control = await ControlPort.open(directory, answer);
    await print(terminal.stdout, describeCluster(terminal, cluster, options));
    stopInput = obeyInput(terminal, answer);
    await Promise.race([stop.requested, allEnded.promise]);
    if (!stop.signal.aborted) {
      throw new CliError({ code: "DT_CLI_CLUSTER_ENDED" });
    }
    await print(terminal.stdout, "stopping\n");
  } catch (error) {
    // A start that was interrupted has failed as it was told to.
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

/** One way for both: the standard input, and other terminals. */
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
 * Commands that are typed, until the function that it returns is called. A process in the background would be stopped when it
 * reads from its terminal.
 */
function obeyInput(
  { stdin, stdout, stderr }: Terminal,
  answer: (words: readonly string[]) => Promise<ControlResponse>,
): () => void {
  if (stdin.isTTY === true && !isInForeground()) {
    return () => {};
  }
  const lines = createInterface({ input: stdin });
  lines.on("line", (line) => {
    const words = line.split(" ").filter((word) => word !== "");
    if (words.length > 0) {
      void answer(words).then(({ exitCode, text }) =>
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

/** The ports of the last time, so that clients find the cluster again; else the usual ones. */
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
      `node ${node.nodeId}  ${formatAddress(node)}  pid ${node.pid}  http ${node.httpPort}  ${relative(terminal.cwd, node.logFile)}\n`,
  );
  const isDefault = options.data === DEFAULT_DATA_DIR;
  const where = isDefault ? "" : ` --endpoints ${cluster.endpoints}`;
  const [first] = cluster.nodes;
  return `${nodes.join("")}
The console is at http://127.0.0.1:${first?.httpPort}/
The cluster serves. Its data is in ${relative(terminal.cwd, cluster.directory) || "."}; Ctrl-C stops it. Try from another terminal:

  npx dt kv put app/db/host 10.0.0.5${where}
  npx dt kv get app/db/host${where}
  npx dt cluster status${where}

Here, or as dt dev COMMAND from another terminal: stop 2, start 2, cut 1 3, add ... and help for all.

`;
}

function describeEnd(terminal: Terminal, node: ClusterNode, exit: NodeExit): string {
  const logFile = relative(terminal.cwd, node.logFile);
  return (
    `dt: node ${node.nodeId} ${describeExit(exit)}; the other nodes go on. See ${logFile}.\n` +
    `  To start it again: npx dt dev start ${node.nodeId}\n`
  );
}

/** Whether what is typed at the terminal of this process is for it: not when a shell runs it in the background. */
function isInForeground(): boolean {
  try {
    const groups = execFileSync("ps", ["-o", "pgid=,tpgid=", "-p", String(process.pid)], {
      encoding: "utf8",
      stdio: ["ignore", "pipe", "ignore"],
    });
    const [own, ofTerminal] = groups.trim().split(/\s+/u);
    return own !== undefined && own === ofTerminal;
  } catch {
    // Without ps nobody can tell: commands of other terminals are taken all the same.
    return false;
  }
}
