import { usageError } from "../cli-error.ts";
import { ask, canAsk } from "../prompt.ts";
import type { Terminal } from "../terminal.ts";

/** States what a command does, and asks for the name of its topic or queue. Throws a usage error without it, or without a terminal. */
export async function confirmName(
  terminal: Terminal,
  warning: string,
  kind: "topic" | "queue",
  name: string,
): Promise<void> {
  const question = `dt: ${warning}. Type the ${kind} name to confirm: `;
  if (!canAsk(terminal) || (await ask(terminal, question)).trim() !== name) {
    throw usageError(`${warning}; nothing was changed. Pass --yes to confirm`);
  }
}
