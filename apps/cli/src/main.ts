import { errorCodeOf, isError } from "@dt/codec/internal";
import { CommanderError, InvalidArgumentError } from "commander";
import { CliContext } from "./cli-context.ts";
import { CliExit } from "./exit-code.ts";
import { describeFailure } from "./failure.ts";
import { createProgram } from "./program.ts";
import { printable, processTerminal, warn, type Terminal } from "./terminal.ts";

/** Runs the command that `argv` names and resolves to the exit status. */
export async function main(
  argv: readonly string[],
  terminal: Terminal = processTerminal(),
): Promise<number> {
  const context = new CliContext(terminal);
  try {
    const program = await createProgram(argv, context);
    await program.parseAsync([...argv], { from: "user" });
    if (context.exitCode !== CliExit.ok && context.advice !== null) {
      warn(terminal.stderr, `  ${context.advice}\n`);
    }
    return context.exitCode;
  } catch (error) {
    // Commander has already printed its own errors, but not an InvalidArgumentError thrown by an action.
    if (error instanceof CommanderError && !(error instanceof InvalidArgumentError)) {
      return error.exitCode === 0 ? CliExit.ok : CliExit.usage;
    }
    if (isClosedPipe(error)) {
      return CliExit.ok;
    }
    const { exitCode, text } = describeFailure(error, context.advice, argv[0] === "kv");
    const named = text.replaceAll(/(?<=dt config \w+ )NAMESPACE\b/gu, (placeholder) =>
      printable(context.namespace ?? placeholder),
    );
    warn(terminal.stderr, `dt: ${named}\n`);
    if (terminal.env["DT_DEBUG"] && isError(error)) {
      warn(terminal.stderr, `${traceOf(error)}\n`);
    }
    return exitCode;
  }
}

/** The reader of the output, such as `head`, has exited. */
function isClosedPipe(error: unknown): boolean {
  return errorCodeOf(error) === "EPIPE";
}

function traceOf(error: Error): string {
  const own = error.stack ?? error.message;
  return isError(error.cause) ? `${own}\ncaused by ${traceOf(error.cause)}` : own;
}
