import { ADMIN_COMMAND, OPEN_SESSION_COMMAND } from "./commands.ts";

const NAMES = new Map<number, string>([
  [ADMIN_COMMAND, "raft.admin"],
  [OPEN_SESSION_COMMAND, "raft.openSession"],
]);

/** Registers the names of a package's reserved commands, such as "kv.put", for error messages. */
export function nameCommands(owner: string, commands: Readonly<Record<string, number>>): void {
  for (const [name, command] of Object.entries(commands)) {
    NAMES.set(command, `${owner}.${name}`);
  }
}

/** Returns null for an application's command. */
export function nameOfCommand(command: number): string | null {
  return NAMES.get(command) ?? null;
}
