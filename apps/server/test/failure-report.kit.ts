// Vitest runs this file before each test file of the tiers that start nodes. After a failed test, it prints the state and
// the log of every node and child process. The test's own cleanup runs later.
import type { ChildProcess } from "node:child_process";
import { subscribe } from "node:diagnostics_channel";
import type { Server } from "node:net";
import { afterEach, beforeEach } from "vitest";
import { describeNodes, forgetEnded, trackProcess, trackServer } from "./tracked-nodes.ts";

subscribe("child_process", (message) =>
  trackProcess((message as { process: ChildProcess }).process),
);
subscribe("tracing:net.server.listen:asyncEnd", (message) =>
  trackServer((message as { server: Server }).server),
);

beforeEach(forgetEnded);
afterEach(async ({ task }) => {
  if (task.result?.state === "fail") {
    process.stderr.write(
      `\n==== nodes after the failure of "${task.name}"\n${await describeNodes()}\n====\n`,
    );
  }
});
