import { spawn } from "node:child_process";
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { NEEDS_LINUX } from "@dt/test-kit";
import { expect, it, onTestFinished } from "vitest";
import { startWatchdog } from "./watchdog.ts";

function startCommand(detached: boolean) {
  const mark = `DT_COMMAND_${randomUUID().replaceAll("-", "")}`;
  const child = spawn("sleep", ["1000"], { env: { ...process.env, [mark]: "1" }, detached });
  onTestFinished(() => void child.kill("SIGKILL"));
  return { mark, child, exit: once(child, "exit") };
}

it.each([true, false])(
  "the watchdog kills only its command if it never receives the id (own group: %s)",
  NEEDS_LINUX,
  async (detached) => {
    const command = startCommand(detached);
    const other = startCommand(detached);
    const watchdog = startWatchdog(command.mark);
    watchdog.stdin?.end();
    await once(watchdog, "exit");
    command.child.kill("SIGTERM");
    other.child.kill("SIGTERM");
    expect(await command.exit).toEqual([null, "SIGKILL"]);
    expect(await other.exit).toEqual([null, "SIGTERM"]);
  },
);
