import type { Terminal } from "./terminal.ts";

/** State shared by the commands of one invocation. */
export class CliContext {
  readonly terminal: Terminal;
  /** The exit code if the command does not throw. */
  exitCode = 0;
  /** A hint to print after a failure, if the command knows more than the error does. */
  advice: string | null = null;
  /** The namespace that the command is working on. It replaces the placeholder in a hint. */
  namespace: string | null = null;

  constructor(terminal: Terminal) {
    this.terminal = terminal;
  }
}
