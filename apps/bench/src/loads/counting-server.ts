// A server of `dt bench load rounds --counts`. It runs the unbundled modules of a build, so that it can count their calls.
import { createHook } from "node:async_hooks";
import { appendFileSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { getHeapStatistics } from "node:v8";

type Exports = Record<
  string,
  ((...args: unknown[]) => unknown) & { prototype: Record<string, (...args: unknown[]) => unknown> }
>;

const { root, file } = JSON.parse(process.env["BENCH_COUNTS"] ?? "") as {
  root: string;
  file: string;
};
const load = (workspace: string, module: string): Promise<Exports> =>
  import(pathToFileURL(join(root, workspace, "dist/src", module)).href) as Promise<Exports>;

(await load("apps/server", "prepare-process.js"))["prepareServerProcess"]?.();
const methods = [
  [
    "raftMessages",
    (await load("packages/raft", "transport/peers/rpc-transport.js"))["RpcTransport"],
    "send",
  ],
  ["groupTurns", (await load("packages/raft", "node/group-loop.js"))["GroupLoop"], "turn"],
  ["coreSteps", (await load("packages/raft", "core/raft-core.js"))["RaftCore"], "step"],
] as const;
const calls = { raftMessages: 0, groupTurns: 0, coreSteps: 0, threadPoolJobs: 0 };

function countCalls(): void {
  for (const [name, { prototype = {} } = {}, method] of methods) {
    const original = prototype[method];
    prototype[method] = function (this: unknown, ...args) {
      calls[name]++;
      return original?.apply(this, args);
    };
  }
  createHook({
    init: (_, type) => void (calls.threadPoolJobs += Number(type.startsWith("FSREQ"))),
  }).enable();
}

// Each signal appends the totals. Counting calls allocates memory, so it starts only after the second one.
let signals = 0;
process.on("SIGWINCH", () => {
  const io = readFileSync("/proc/self/io", "utf8").matchAll(/^sysc[rw]: (\d+)$/gmu);
  const readsAndWrites = Array.from(io).reduce((total, [, count]) => total + Number(count), 0);
  const { total_allocated_bytes: bytesAllocated } = getHeapStatistics() as {
    total_allocated_bytes?: number;
  };
  appendFileSync(
    file,
    `${JSON.stringify({ signal: ++signals, bytesAllocated, readsAndWrites, ...calls })}\n`,
  );
  if (signals === 2) {
    countCalls();
  }
});
const { runServer } = await load("apps/server", "run-server.js");
process.exitCode = (await runServer?.(process.argv.slice(2))) as number;
