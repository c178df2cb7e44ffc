import { setTimeout as sleep } from "node:timers/promises";
import { CONFIG_GROUP_ID } from "@dt/cluster";
import { connectToNode, errorCode, MONITOR_COMMANDS } from "@dt/cluster/internal";
import { settled } from "@dt/codec/internal";
import { RaftAdmin, type Member, type RaftClient } from "@dt/raft";
import { createClient } from "@dt/rpc";
import { Option, type Command } from "commander";
import { MonitorDefinition } from "@dt/server/internal";
import type { CliContext } from "../cli-context.ts";
import { withConnectOptions, type ConnectOptions, withCluster } from "../client/connect.ts";
import { printOutput } from "../output.ts";
import { printableLines } from "../terminal.ts";
import { parseMetrics } from "./parse-metrics.ts";
import { compare, type NodeScrape } from "./sample.ts";
import { formatSample } from "./view.ts";
import { positiveInteger } from "../arguments.ts";

interface TopOptions extends ConnectOptions {
  readonly interval: number;
  readonly output: "table" | "json";
}

const DEFAULT_INTERVAL_MS = 2000;
const RESPONSE_TIMEOUT_MS = 2000;
const MEASURES_NOTHING = "it measures nothing: http.listen is not set";
/** Escape sequences: move to the top left, clear the rest of the line, clear the rest of the screen. */
const HOME = "\u001B[H";
const CLEAR_LINE = "\u001B[K";
const CLEAR = "\u001B[J";

export function registerTopCommand(program: Command, context: CliContext): void {
  withConnectOptions(program.command("top"))
    .description("show the live load of nodes and groups until Ctrl-C")
    .option("--interval <ms>", "refresh interval", positiveInteger, DEFAULT_INTERVAL_MS)
    .addOption(
      new Option("-o, --output <format>", "output format; json prints one sample and exits")
        .choices(["table", "json"])
        .default("table"),
    )
    .action((options: TopOptions) => showLoad(context, options));
}

/** Prints a single sample if stdout is not a terminal. */
async function showLoad(context: CliContext, options: TopOptions): Promise<void> {
  const { stdout } = context.terminal;
  const { interval, output } = options;
  await withCluster(context, options, true, async (raft, _endpoints, time) => {
    let nodes = await findNodes(raft, time.leftMs());
    let before = await scrapeAll(raft, nodes);
    for (;;) {
      await sleep(interval);
      const after = await scrapeAll(raft, nodes);
      const sample = compare(before, after);
      if (output === "json" || stdout.isTTY !== true) {
        await printOutput(context, options, sample, () => formatSample(sample));
        return;
      }
      const lines = printableLines(formatSample(sample)).replaceAll("\n", `${CLEAR_LINE}\n`);
      // `print` would escape the cursor movements.
      await settled((done) => stdout.write(`${HOME}${lines}${CLEAR}`, done));
      before = after;
      // Without a leader, continue with the known nodes.
      nodes = await findNodes(raft, RESPONSE_TIMEOUT_MS).catch(() => nodes);
    }
  });
}

async function findNodes(raft: RaftClient, timeoutMs: number): Promise<readonly Member[]> {
  const { configuration } = await new RaftAdmin(raft, CONFIG_GROUP_ID).status({ timeoutMs });
  return configuration?.members ?? [];
}

function scrapeAll(raft: RaftClient, nodes: readonly Member[]): Promise<NodeScrape[]> {
  return Promise.all(
    nodes.map(async (node) => {
      try {
        const channel = await connectToNode(raft, node, RESPONSE_TIMEOUT_MS);
        const options = { commands: MONITOR_COMMANDS, timeoutMs: RESPONSE_TIMEOUT_MS };
        const monitor = createClient(MonitorDefinition, channel, options);
        const { text } = await monitor.metrics({});
        const scrape = { atMs: performance.now(), metrics: parseMetrics(text) };
        return { node, scrape, reason: "" };
      } catch (error) {
        const code = errorCode(error);
        const reason = code === "DT_RPC_UNKNOWN_COMMAND" ? MEASURES_NOTHING : code;
        return { node, scrape: null, reason };
      }
    }),
  );
}
