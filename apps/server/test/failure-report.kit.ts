// Vitest runs this file before each test file of the tiers that start nodes. After a failed test, it prints the state and
// the log of every node and child process. The test's own cleanup runs later.
import type { ChildProcess } from "node:child_process";
import { subscribe, unsubscribe } from "node:diagnostics_channel";
import type { Server } from "node:net";
import { afterAll, afterEach, beforeEach } from "vitest";
import { describeNodes, forgetEnded, trackProcess, trackServer } from "./tracked-nodes.ts";

const listeners = {
  child_process: (message: unknown) => trackProcess((message as { process: ChildProcess }).process),
  "tracing:net.server.listen:asyncEnd": (message: unknown) =>
    trackServer((message as { server: Server }).server),
};
for (const [channel, listener] of Object.entries(listeners)) {
  subscribe(channel, listener);
  afterAll(() => void unsubscribe(channel, listener));
}

beforeEach(forgetEnded);
afterEach(async ({ task }) => {
  if (task.result?.state === "fail") {
    process.stderr.write(
      `\n==== nodes after the failure of "${task.name}"\n${await describeNodes()}\n====\n`,
    );
  }
});
