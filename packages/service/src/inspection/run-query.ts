import { spawn } from "node:child_process";
import { once } from "node:events";
import { buffer } from "node:stream/consumers";
import { fileURLToPath } from "node:url";
import { ignore } from "@dt/codec/internal";
import { LIMIT, Rejection, SQL } from "../errors.ts";
import { failureOf } from "../replica/entries.ts";

let isRunning = false;

/**
 * Runs a read-only query on a database file, and resolves with a `QueryResult` as JSON. It uses another process, so that it cannot
 * block or exhaust the node. Rejects with DT_SERVICE_SQL or DT_SERVICE_LIMIT.
 */
export async function runQuery(path: string, sql: string): Promise<Buffer> {
  if (isRunning) {
    throw new Rejection(LIMIT, "a node runs one query at a time");
  }
  isRunning = true;
  try {
    const program = fileURLToPath(new URL("./query-process.js", import.meta.url));
    const child = spawn(process.execPath, ["--no-warnings", program], {
      stdio: ["pipe", "pipe", "inherit"],
      env: { ...process.env, NODE_OPTIONS: "" },
    });
    // The exit status explains a process that has not read its input.
    child.stdin.on("error", ignore).end(JSON.stringify([path, sql]));
    const [output] = await Promise.all([buffer(child.stdout), once(child, "exit")]);
    if (output.at(-1) !== "\n".codePointAt(0)) {
      throw child.signalCode === "SIGKILL"
        ? new Rejection(LIMIT, "the query exceeds 5 seconds or 512 MiB of memory")
        : new Rejection(SQL, "the query's process failed; see the node's standard error");
    }
    const failure = failureOf(output);
    if (failure !== null) {
      throw new Rejection(failure[0], failure[1]);
    }
    return output;
  } finally {
    isRunning = false;
  }
}
