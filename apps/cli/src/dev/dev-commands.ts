import { describeExit, formatAddress } from "@dt/cluster/internal";
import type { Cluster, ClusterNode } from "@dt/server";
import { usageError } from "../cli-error.ts";
import { parseNodeId } from "../arguments.ts";
import { formatTable } from "../output.ts";

interface DevCommand {
  /** Names of the arguments. ID is a node id. Those in brackets are optional. */
  readonly usage: string;
  readonly purpose: string;
  run(
    cluster: Cluster,
    nodes: readonly ClusterNode[],
    words: readonly string[],
  ): Promise<string> | string;
}

const STOP_MS = 15_000;

const COMMANDS: Readonly<Record<string, DevCommand>> = {
  status: {
    usage: "",
    purpose: "list the processes and the cut links",
    run: describeNodes,
  },
  stop: {
    usage: "ID",
    purpose: "stop a node gracefully",
    run: async (_, [node]) => `node ${node?.nodeId} ${describeEnd(await node?.stop(STOP_MS))}`,
  },
  kill: {
    usage: "ID",
    purpose: "kill a node's process",
    run: async (_, [node]) => `node ${node?.nodeId} ${describeEnd(await node?.kill())}`,
  },
  start: {
    usage: "ID",
    purpose: "start a stopped node",
    run: async (_, [node]) => {
      await node?.start();
      return `node ${node?.nodeId} is listening, pid ${node?.pid}`;
    },
  },
  restart: {
    usage: "ID",
    purpose: "stop a node and start it again",
    run: async (_, [node]) => {
      await node?.restart();
      return `node ${node?.nodeId} is listening, pid ${node?.pid}`;
    },
  },
  pause: {
    usage: "ID",
    purpose: "suspend a node's process",
    run: (_, [node]) => {
      node?.pause();
      return `node ${node?.nodeId} is paused`;
    },
  },
  resume: {
    usage: "ID",
    purpose: "resume a paused node",
    run: (_, [node]) => {
      node?.resume();
      return `node ${node?.nodeId} is resumed`;
    },
  },
  add: {
    usage: "",
    purpose: "start a new node and add it to the cluster",
    run: async (cluster) => {
      const node = await cluster.addNode();
      return `node ${node.nodeId} is added at ${formatAddress(node)}`;
    },
  },
  remove: {
    usage: "ID",
    purpose: "move a node's groups to the other nodes and remove it permanently",
    run: async (cluster, [node]) => {
      await cluster.removeNode(node?.nodeId ?? 0);
      return `node ${node?.nodeId} is removed`;
    },
  },
  cut: {
    usage: "ID ID",
    purpose: "block all traffic between two nodes",
    run: (cluster, [one, other]) => {
      cluster.cut(one?.nodeId ?? 0, other?.nodeId ?? 0);
      return `nodes ${one?.nodeId} and ${other?.nodeId} are cut off from each other`;
    },
  },
  isolate: {
    usage: "ZONE",
    purpose: "block all traffic between a zone and the other zones",
    run: (cluster, _, [zone = ""]) => {
      cluster.cutZone(zone);
      return `zone ${zone} is cut off`;
    },
  },
  delay: {
    usage: "MS",
    purpose: "set the round-trip time between zones; 0 removes the delay",
    run: (cluster, _, [text = ""]) => {
      if (!/^\d+(?:ms)?$/u.test(text)) {
        throw usageError(`${text} is not a number of milliseconds`);
      }
      if (cluster.nodes.every(({ zone }) => zone === null)) {
        throw usageError("the cluster has no zones; start it with --zones");
      }
      cluster.delayZones(Number.parseInt(text, 10));
      return describeDelay(cluster);
    },
  },
  heal: {
    usage: "[ID] [ID]",
    purpose: "restore cut links; without ids, all of them",
    run: (cluster, [one, other]) => {
      cluster.heal(one?.nodeId, other?.nodeId);
      const left = cluster.cuts.map((pair) => pair.join("-")).join(", ");
      return left === "" ? "no link is cut" : `still cut: ${left}`;
    },
  },
};

/** Runs the interactive commands of a local cluster. */
export class DevCommands {
  readonly #cluster: Cluster;
  /** Nodes that a command is stopping on purpose. */
  readonly #ending = new Set<ClusterNode>();

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
  }

  isEnding(node: ClusterNode): boolean {
    return this.#ending.has(node);
  }

  /** Resolves with the output. Rejects with DT_CLI_USAGE, DT_SERVER_NO_NODE or the command's error. */
  async run([name = "help", ...words]: readonly string[]): Promise<string> {
    const command = Object.hasOwn(COMMANDS, name) ? COMMANDS[name] : undefined;
    if (command === undefined) {
      if (name === "help") {
        return DEV_HELP;
      }
      throw usageError(
        `unknown command ${name}; the commands are ${Object.keys(COMMANDS).join(", ")}`,
      );
    }
    const wanted = command.usage.split(" ").filter((each) => each !== "");
    const least = wanted.filter((each) => !each.startsWith("[")).length;
    if (words.length < least || words.length > wanted.length) {
      throw usageError(`${[name, ...wanted].join(" ")}: ${command.purpose}`);
    }
    const ids = command.usage.includes("ID") ? words : [];
    const nodes = ids.map((word) => this.#cluster.node(parseNodeId(word)));
    const isEnd = ["stop", "kill", "restart", "remove"].includes(name);
    const ending = isEnd ? nodes : [];
    ending.forEach((node) => this.#ending.add(node));
    try {
      return `${await command.run(this.#cluster, nodes, words)}\n`;
    } finally {
      // The process's exit has been reported by then.
      setImmediate(() => ending.forEach((node) => this.#ending.delete(node)));
    }
  }
}

export const DEV_HELP: string = Object.entries(COMMANDS)
  .map(([name, { usage, purpose }]) => `  ${`${name} ${usage}`.padEnd(18)}${purpose}\n`)
  .join("");

async function describeNodes(cluster: Cluster): Promise<string> {
  const leader = await cluster.leader();
  const rows = cluster.nodes.map((node) => [
    node.nodeId,
    formatAddress(node),
    ...(node.isRunning ? [node.pid, node.isPaused ? "paused" : "runs"] : ["-", "stopped"]),
    node === leader ? "*" : "",
    ...(node.zone === null ? [] : [node.zone]),
  ]);
  const cuts = cluster.cuts.map(([one, other]) => `\ncut: ${one}-${other}`);
  const zone = cluster.nodes.some((node) => node.zone !== null) ? ["zone"] : [];
  const table = formatTable(["node", "address", "pid", "state", "leader", ...zone], rows);
  const delay = cluster.zoneDelayMs > 0 ? `\n${describeDelay(cluster)}` : "";
  return table.trimEnd() + cuts.join("") + delay;
}

function describeDelay({ zoneDelayMs }: Cluster): string {
  return `a round trip between zones takes ${zoneDelayMs} ms longer`;
}

function describeEnd(exit: Awaited<ReturnType<ClusterNode["kill"]>> | undefined): string {
  return exit === null || exit === undefined ? "was never started" : describeExit(exit);
}
