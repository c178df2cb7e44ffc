// A server with a kind of group that dt does not know.
import { addKvCommands, KvStateMachine } from "@dt/kv";
import { registerGroupKind, runServer } from "@dt/server";

registerGroupKind("own", () => {
  const stateMachine = new KvStateMachine();
  return { stateMachine, commands: (table, group) => addKvCommands(table, group, stateMachine) };
});

process.exitCode = await runServer(process.argv.slice(2));
