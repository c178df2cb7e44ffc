import type { RunningCommand } from "../running-command.ts";

/** Services give these their own meaning, such as reopening a log. `RunningCommand` forwards the signals that stop a process. */
const RELAYED = ["SIGUSR1", "SIGUSR2"] as const;

/** Passes signals to the first process of the latest command. Without this, SIGUSR1 starts Node's debugger and SIGUSR2 ends dt. */
export class SignalRelay {
  #command: RunningCommand | null = null;

  constructor() {
    RELAYED.forEach((signal) => process.on(signal, this.#relay));
  }

  to(command: RunningCommand): RunningCommand {
    this.#command = command;
    return command;
  }

  close(): void {
    RELAYED.forEach((signal) => process.off(signal, this.#relay));
  }

  readonly #relay = (signal: NodeJS.Signals): void => this.#command?.signal(signal);
}
