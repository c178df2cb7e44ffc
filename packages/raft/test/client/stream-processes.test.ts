import assert from "node:assert/strict";
import { spawn, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { fileURLToPath } from "node:url";
import { until } from "@dt/test-kit";
import { onTestFinished, test } from "vitest";
import type { Member, RaftClient } from "../../src/index.ts";
import { freePorts } from "../../testing/free-ports.ts";
import {
  GROUP,
  Journal,
  journalClient,
  take,
  write,
  type Line,
  type WatchRequest,
} from "./journal.kit.ts";

const WATCH = { service: Journal, method: "watch" } as const;
/** The limit for opening a stream. It also applies to each reopening, so it must allow for a failover. */
const OPEN_MS = 8000;
const PROGRAM = fileURLToPath(new URL("./journal-process.kit.js", import.meta.url));

/** Starts each node in a child process. Returns the processes by node id. */
async function startProcesses(
  count: number,
): Promise<[readonly Member[], ReadonlyMap<number, ChildProcess>]> {
  const ports = await freePorts(count);
  const members = ports.map((port, i) => ({ nodeId: i + 1, host: "127.0.0.1", port }));
  const children = new Map<number, ChildProcess>();
  const started: Promise<unknown>[] = [];
  for (const { nodeId } of members) {
    const child = spawn(process.execPath, [PROGRAM, String(nodeId), ...ports.map(String)], {
      stdio: ["pipe", "pipe", "inherit"],
    });
    onTestFinished(() => void child.kill("SIGKILL"));
    children.set(nodeId, child);
    started.push(once(child.stdout, "data"));
  }
  await Promise.all(started);
  return [members, children];
}

function leaderId(client: RaftClient, members: readonly Member[]): Promise<number> {
  return until("a leader", async () => {
    const replies = await Promise.allSettled(members.map((member) => client.status(member, 1000)));
    const groups = replies.flatMap((reply) =>
      reply.status === "fulfilled" ? reply.value.groups : [],
    );
    return groups.find(({ role }) => role === 3)?.nodeId;
  });
}

for (const signal of ["SIGKILL", "SIGSTOP"] as const) {
  test(`a watch delivers every line exactly once when the leader's process gets ${signal}`, async () => {
    const [members, children] = await startProcesses(3);
    const [client, writer] = [journalClient(members), journalClient(members)];
    onTestFinished(async () => {
      await client.close();
      await writer.close();
    });
    const before = await write(writer, 20);
    const lines = client.stream(WATCH, GROUP, (last) => ({
      from: last === null ? 0 : last.index + 1,
    }));
    await take(lines, before);
    // This stream stays silent until after its open timeout.
    const openedMs = performance.now();
    const end = (last: Line | null): WatchRequest => ({
      from: last === null ? before : last.index + 1,
    });
    const quiet = client.stream(WATCH, GROUP, end, { timeoutMs: OPEN_MS });
    await until(() => performance.now() > openedMs + OPEN_MS);
    const leader = await leaderId(client, members);
    children.get(leader)?.kill(signal);
    // The stream must detect the failure without any traffic.
    const added = (await write(writer, 20)) - before;
    await take(quiet, added, before);
    const rest = await take(lines, added, before);
    assert.equal(rest.at(-1)?.value, 20);
    assert.notEqual(
      await leaderId(
        client,
        members.filter((one) => one.nodeId !== leader),
      ),
      leader,
    );
  });
}

test("opening a silent stream at a hung node fails at its deadline", async () => {
  const [members, children] = await startProcesses(1);
  const client = journalClient(members);
  onTestFinished(() => client.close());
  await write(client, 1);
  children.get(1)?.kill("SIGSTOP");
  const lines = client.stream(WATCH, GROUP, () => ({ from: 1 }), {
    timeoutMs: 300,
  });
  await assert.rejects(lines.next(), { code: "DT_RAFT_NO_LEADER" });
});
