import { resolve } from "node:path";
import { InvalidArgumentError, type Command } from "commander";
import type { CliContext } from "../cli-context.ts";
import { CliExit } from "../exit-code.ts";
import { print } from "../terminal.ts";
import { DEFAULT_BASE_PORT, DEFAULT_DATA_DIR } from "../client/endpoints.ts";
import { sendCommand } from "./control-port.ts";
import { DEV_HELP } from "./dev-commands.ts";
import { runDev, type DevOptions } from "./run-dev.ts";
import { positiveInteger } from "../arguments.ts";

const MAX_NODES = 9;
const MAX_PORT = 65_535;

export function registerDevCommand(program: Command, context: CliContext): void {
  program
    .command("dev")
    .description("run a cluster of real server processes on this machine, until Ctrl-C")
    .argument("[command...]", "for one that runs, such as stop 2; dt dev help lists them")
    .option("--nodes <n>", "how many (default: as many as the data has, else 3)", nodeCount)
    .option("--data <dir>", "where the data is kept", DEFAULT_DATA_DIR)
    .option(
      "--port <base>",
      `first port; taken ones are skipped (default: those of the last time, else ${DEFAULT_BASE_PORT})`,
      port,
    )
    .action((words: readonly string[], options: DevOptions) =>
      words.length === 0 ? runDev(context, options) : tellDev(context, words, options),
    );
}

/** Has the `dt dev` of another terminal carry out a command. */
async function tellDev(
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

function nodeCount(text: string): number {
  const count = positiveInteger(text);
  if (count > MAX_NODES) {
    throw new InvalidArgumentError(`At most ${MAX_NODES}.`);
  }
  return count;
}

function port(text: string): number {
  const value = positiveInteger(text);
  if (value > MAX_PORT) {
    throw new InvalidArgumentError(`At most ${MAX_PORT}.`);
  }
  return value;
}
