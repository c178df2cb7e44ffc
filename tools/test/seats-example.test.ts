import { spawn } from "node:child_process";
import { cpSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { RaftAdmin, RaftClient } from "@dt/raft";
import { freePorts } from "@dt/raft/testing/internal";
import { findProgram, needsPrograms, TIMEOUT_MS, until } from "@dt/test-kit";
import { chromium, type Page } from "playwright-core";
import { expect, onTestFinished, test } from "vitest";
import { createProject } from "./guides/project.ts";
import { root } from "./guides/sources.ts";

const HOLD_MS = 8000;

test(
  "the example's seats update in two browsers, and a reservation expires after the leader was killed",
  { ...needsPrograms("chromium"), timeout: 300_000 },
  async () => {
    const scratch = mkdtempSync(join(tmpdir(), "dt-seats-"));
    const cwd = join(scratch, "project");
    const [port, ...ports] = await freePorts(4);
    const members = ports.map((each) => `127.0.0.1:${each}`).join();
    const env = {
      ...createProject(cwd, scratch),
      MEMBERS: members,
      PORT: String(port),
      HOLD_MS: String(HOLD_MS),
    };
    const filter = (path: string): boolean => !["node_modules", "data"].includes(basename(path));
    cpSync(join(root, "examples/replicated-service"), cwd, { recursive: true, filter });
    const example = spawn(process.execPath, ["main.ts"], { cwd, env, detached: true });
    onTestFinished(() => {
      process.kill(-example.pid!, "SIGKILL");
      rmSync(scratch, { recursive: true, force: true, maxRetries: 10 });
    });
    let output = "";
    for (const stream of [example.stdout, example.stderr]) {
      stream.on("data", (text: Buffer) => (output += String(text)));
    }
    await using browser = await chromium.launch({
      executablePath: findProgram("chromium")!,
      args: ["--no-sandbox"],
    });
    await until(
      () => `the page: ${output}`,
      () => output.includes("open http:"),
    );
    // Each page has its own cookies.
    const [ann, bob] = (await Promise.all([browser.newPage(), browser.newPage()])) as [Page, Page];
    for (const page of [ann, bob]) {
      page.setDefaultTimeout(TIMEOUT_MS);
      await page.goto(`http://127.0.0.1:${port}/`);
    }
    const seat = (page: Page, number: number, state: string) =>
      page.getByRole("button", { name: `${number} ${state}`, exact: true });
    await using raft = new RaftClient({ endpoints: members, timeoutMs: TIMEOUT_MS });
    const { leaderId } = await new RaftAdmin(raft, 2).status();

    await seat(ann, 1, "free").click();
    await seat(bob, 1, "taken").waitFor();
    process.kill(
      Number(new RegExp(`node ${leaderId} is process (\\d+)`, "u").exec(output)?.[1]),
      "SIGKILL",
    );
    await Promise.all([seat(ann, 1, "free").waitFor(), seat(bob, 1, "free").waitFor()]);

    await seat(bob, 2, "free").click();
    await seat(bob, 2, "reserved").click();
    await Promise.all([seat(bob, 2, "booked").waitFor(), seat(ann, 2, "taken").waitFor()]);
    expect((await new RaftAdmin(raft, 2).status()).leaderId).not.toBe(leaderId);
  },
);
