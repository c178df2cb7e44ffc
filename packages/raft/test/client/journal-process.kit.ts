// Runs a journal node in a child process. Arguments: the node id, then the ports of all nodes. Prints "ready".
import { JournalNode } from "./journal.kit.ts";

const [id = "", ...ports] = process.argv.slice(2);
const members = ports.map((port, i) => ({ nodeId: i + 1, host: "127.0.0.1", port: Number(port) }));
const own = members.find(({ nodeId }) => nodeId === Number(id));
if (own === undefined) {
  throw new Error("no such node");
}
// Exit when the test process does.
process.stdin.on("end", () => process.kill(process.pid, "SIGKILL")).resume();
await JournalNode.start(own, members);
process.stdout.write("ready\n");
