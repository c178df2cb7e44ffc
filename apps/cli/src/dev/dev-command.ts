import { resolve } from "node:path";
import { InvalidArgumentError, type Command } from "commander";
import type { CliContext } from "../cli-context.ts";
import { CliExit } from "../exit-code.ts";
import { print } from "../terminal.ts";
import { DEFAULT_BASE_PORT, DEFAULT_DATA_DIR } from "../client/local-endpoints.ts";
import { sendCommand } from "./control-port.ts";
import { DEV_HELP } from "./dev-commands.ts";
import { runDev, type DevOptions } from "./run-dev.ts";
import { positiveInteger } from "../arguments.ts";
import { notes } from "../help-notes.ts";

const MAX_NODES = 9;
const MAX_PORT = 65_535;

export function registerDevCommand(program: Command, context: CliContext): void {
  program
    .command("dev")
    .description("run a local cluster of server processes until Ctrl-C")
    .addHelpText(
      "after",
      notes(
        "A later start reuses the data. A node that exits is reported, but not restarted. A second Ctrl-C " +
          "exits without waiting for the nodes.",
        "`cut` and `isolate` do not affect clients. `delay` applies to raft messages between zones, and half " +
          "of it to a forwarded request.",
        "While the cluster runs, type these commands in its terminal, or run `dt dev COMMAND` in another:",
      ),
    )
    .addHelpText("after", `\n${DEV_HELP}`)
    .argument(
      "[command...]",
      "a command for the running cluster, such as stop 2; dt dev help lists them",
    )
    .option(
      "--nodes <n>",
      "number of nodes (default: as in the existing data, otherwise 3)",
      atMost(MAX_NODES),
    )
    .option("--data <dir>", "data directory", DEFAULT_DATA_DIR)
    .option(
      "--port <base>",
      `first port; ports in use are skipped (default: the previous ports, otherwise ${DEFAULT_BASE_PORT})`,
      atMost(MAX_PORT),
    )
    .option(
      "--zones <n>",
      "spread the nodes over zones a, b, c and so on (default: as in the existing data)",
      atMost(MAX_NODES),
    )
    .option("--kafka", "open a Kafka port on every node, from 9092")
    .option("--kafka-port <base>", "open the Kafka ports from this one", atMost(MAX_PORT))
    .option("--etcd", "open an etcd port on every node, from 2379")
    .option("--etcd-port <base>", "open the etcd ports from this one", atMost(MAX_PORT))
    .action((words: readonly string[], options: DevOptions) =>
      words.length === 0 ? runDev(context, options) : sendToDev(context, words, options),
    );
}

/** Sends a command to the `dt dev` that runs in another terminal. */
async function sendToDev(
  context: CliContext,
  words: readonly string[],
  { data }: DevOptions,
): Promise<void> {
  const { cwd, stdout, stderr } = context.terminal;
  if (words[0] === "help") {
    await print(stdout, DEV_HELP);
    return;
  }
  const { exitCode, text } = await sendCommand(resolve(cwd, data), words);
  await print(exitCode === CliExit.ok ? stdout : stderr, text);
  context.exitCode = exitCode;
}

function atMost(max: number): (text: string) => number {
  return (text) => {
    const value = positiveInteger(text);
    if (value > max) {
      throw new InvalidArgumentError(`At most ${max}.`);
    }
    return value;
  };
}
