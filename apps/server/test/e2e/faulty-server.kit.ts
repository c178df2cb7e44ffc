import { nodeFileSystem } from "@dt/raft-log-file";
import { FaultInjector, type InjectedFault } from "@dt/raft-log-file/testing";
import { runServer } from "../../src/index.ts";

/** A test's message to the process, with the faults to inject from now on. An empty list ends them. */
export interface FaultMessage {
  readonly faults: readonly InjectedFault[];
}

const injector = new FaultInjector(nodeFileSystem);
process.on("message", ({ faults }: FaultMessage) => {
  injector.clear();
  for (const fault of faults) {
    injector.inject(fault);
  }
});
process.exitCode = await runServer(process.argv.slice(2), { fileSystem: injector });
