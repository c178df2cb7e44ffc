// Tries to open the given data directory, and again for each line of input. Prints "owned", or the error code and the owner's process id.
import { writeSync } from "node:fs";
import { createInterface } from "node:readline";
import { DataDirectory } from "../src/directory/data-directory.ts";
import { LogError } from "../src/log-error.ts";

const [path = ""] = process.argv.slice(2);
let directory: DataDirectory | null = null;

async function attempt(): Promise<void> {
  try {
    directory = await DataDirectory.open({ path, clusterId: "lock", nodeId: 1 });
    writeSync(1, "owned\n");
  } catch (error) {
    if (!(error instanceof LogError)) {
      throw error;
    }
    const { fault } = error;
    writeSync(1, `${error.code} ${"pid" in fault ? fault.pid : ""}\n`);
  }
}

await attempt();
// Hold the directory until the input closes.
for await (const _line of createInterface(process.stdin)) {
  await attempt();
}
await (directory as DataDirectory | null)?.close();
