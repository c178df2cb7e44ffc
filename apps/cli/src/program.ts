import { readFileSync } from "node:fs";
import { Command } from "commander";
import { registerAuditCommand } from "./auth/audit-command.ts";
import { registerAuthCommands } from "./auth/auth-commands.ts";
import { registerBackupCommands } from "./backup/backup-commands.ts";
import type { CliContext } from "./cli-context.ts";
import { registerClusterCommands } from "./cluster/cluster-commands.ts";
import { registerCompletionCommand } from "./completion/completion-command.ts";
import { registerConfigCommands } from "./config/config-commands.ts";
import { registerDevCommand } from "./dev/dev-command.ts";
import { registerKvCommands } from "./kv/kv-commands.ts";
import { registerMqCommands } from "./mq/mq-commands.ts";
import { registerLogCommands } from "./log/log-commands.ts";
import { registerRpcCommands } from "./rpc/rpc-commands.ts";
import { registerServiceCommands } from "./service/service-commands.ts";
import { registerSnapshotCommands } from "./snapshot/snapshot-commands.ts";
import { runServer } from "@dt/server";
import { rejectRepeats } from "./repeated-options.ts";
import { notes } from "./help-notes.ts";

const EXIT_CODES =
  `\nExit codes: 0 success, 1 failed or rejected, 2 invalid arguments or input, 3 not found, 4 compare failed,\n` +
  `5 no leader or no connection, 6 the write may have been applied.\n` +
  `DT_DEBUG=1 adds stack traces to errors.`;

/** Creates the program with the commands that `argv` may need, without running any. */
export async function createProgram(
  argv: readonly string[],
  context: CliContext,
): Promise<Command> {
  const program = new Command("dt")
    .description("run and manage dt: a replicated config center and message queue on multi-raft")
    .addHelpText(
      "after",
      notes(
        "In a terminal, destructive commands ask for confirmation unless you pass `--yes`, and control " +
          "characters are printed as escapes. Raw output to a pipe or file is exact. Most commands print JSON " +
          "with `-o json`.",
        "An option may be given once, unless its help says that it can be repeated.",
      ),
    )
    .version(versionOfPackage(), "-V, --version", "print the version")
    .showHelpAfterError("(add --help for usage)")
    .addHelpText("after", EXIT_CODES);
  registerDevCommand(program, context);
  registerServerCommand(program, context);
  registerKvCommands(program, context);
  registerConfigCommands(program, context);
  registerMqCommands(program, context);
  registerServiceCommands(program, context);
  registerClusterCommands(program, context);
  registerLogCommands(program, context);
  registerBackupCommands(program, context);
  registerSnapshotCommands(program, context);
  registerRpcCommands(program, context);
  registerAuthCommands(program, context);
  registerAuditCommand(program, context);
  registerCompletionCommand(program, context);
  if (mayMean("bench", argv)) {
    const { registerBenchCommands } = await import("@dt/bench");
    registerBenchCommands(program);
  }
  if (mayMean("sim", argv)) {
    const { registerSimCommand } = await import("./sim/sim-command.ts");
    registerSimCommand(program, context);
  }
  adopt(program, context);
  return program;
}

function versionOfPackage(): string {
  const file = new URL("../../package.json", import.meta.url);
  return (JSON.parse(readFileSync(file, "utf8")) as { readonly version: string }).version;
}

/** The benchmarks and the simulator are large, so they are loaded only for their own commands, help and completion. */
function mayMean(command: string, [first]: readonly string[]): boolean {
  return first === undefined || [command, "help", "-h", "--help", "completion"].includes(first);
}

/** Makes every command, including those of other packages, use the terminal, throw instead of exiting, and reject repeated options. */
function adopt(command: Command, context: CliContext): void {
  const { stdout, stderr } = context.terminal;
  command.exitOverride().configureOutput({
    writeOut: (text) => void stdout.write(text),
    writeErr: (text) => void stderr.write(text),
    outputError: (text, write) => write(text.replace(/^error: /u, "dt: ")),
  });
  rejectRepeats(command);
  for (const child of command.commands) {
    adopt(child, context);
  }
}

function registerServerCommand(program: Command, context: CliContext): void {
  program
    .command("server")
    .description("run one node from its configuration file (see dt server --help)")
    .argument("[arguments...]")
    .helpOption(false)
    .allowUnknownOption()
    .action(async (argv: string[]) => {
      context.exitCode = await runServer(argv);
    });
}
