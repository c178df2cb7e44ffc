import { execFile } from "node:child_process";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { until } from "@dt/test-kit";
import { expect, onTestFinished, test } from "vitest";
import { ECHO, FAIL, readText, writeText } from "./support/bodies.ts";
import { failureOf } from "./support/failure.ts";
import { startClient, startServer } from "./support/pair.ts";

test("a listener that throws closes its connection with DT_RPC_LISTENER, and is logged", async () => {
  const script = fileURLToPath(new URL("support/throwing-listener.js", import.meta.url));
  const { stdout } = await promisify(execFile)(process.execPath, [script]);
  const lines = stdout.trim().split("\n").sort();
  expect(lines).toEqual([
    "call: DT_RPC_CONNECTION_LOST",
    "closed: DT_RPC_LISTENER",
    "heard of the end",
    "last call: DT_RPC_CLOSED",
    "logged: a bug at the end",
    "logged: a bug in a listener",
    "logged: a bug in a stream",
    "timers left: 0",
  ]);
});

test("a failing logger stops nothing, is counted, and causes a process warning", async () => {
  const warnings: Error[] = [];
  const onWarning = (warning: Error): void => void warnings.push(warning);
  process.on("warning", onWarning);
  onTestFinished(() => void process.off("warning", onWarning));
  const failures: (() => unknown)[] = [
    () => {
      throw new Error("no space left");
    },
    () => Promise.reject(new Error("no space left")),
  ];
  for (const fail of failures) {
    const logger = { debug: fail, info: fail, warn: fail, error: fail };
    const { server, address } = await startServer({}, { logger });
    server.commands.on(FAIL, fail);
    const client = await startClient({ address }, { logger });
    const error = await failureOf(client.call(FAIL, 0, 5000, writeText, "", readText));
    expect(error.remoteCode).toBe("DT_RPC_HANDLER_FAILED");
    expect(await client.call(ECHO, 0, 5000, writeText, "x", readText)).toBe("x");
    await until("the count", () => server.counters.callbackErrors > 0);
  }
  await until("the warnings", () => warnings.length >= 2);
  expect(warnings.map(({ message }) => message)).toContain("the logger passed to @dt/rpc failed");
});
