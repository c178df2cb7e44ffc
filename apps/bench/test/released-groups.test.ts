import { type ChildProcess, fork } from "node:child_process";
import { once } from "node:events";
import { copyFileSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { RaftClient } from "@dt/raft";
import { freePorts } from "@dt/raft/testing";
import { expect, onTestFinished, test } from "vitest";
import type { CountersOptions } from "./counters-server.kit.ts";
import { buildReleased, RELEASED } from "./released-build.kit.ts";

/** Enough for a crowd on every node. */
const GROUPS = 100;
const ADD = 256;
const PATIENCE_MS = 60_000;
const PROGRAM = fileURLToPath(new URL("counters-server.kit.js", import.meta.url));

async function start(program: string, options: CountersOptions): Promise<ChildProcess> {
  const server = fork(program, [JSON.stringify(options)], { execArgv: [] });
  onTestFinished(() => kill(server));
  await once(server, "message");
  return server;
}

async function kill(server: ChildProcess): Promise<void> {
  if (server.kill("SIGKILL")) {
    await once(server, "exit");
  }
}

async function ask(server: ChildProcess, question: "counts" | "cruising"): Promise<unknown> {
  server.send(question);
  const [answer] = (await once(server, "message")) as [unknown];
  return answer;
}

/** Keeps one call under way in each group until `stop`. Each answer has to be the count before it plus one. */
function countUp(client: RaftClient): { counts: number[]; stop(): Promise<unknown> } {
  const counts = Array.from({ length: GROUPS }, () => 0);
  let isOver = false;
  const done = Promise.all(
    counts.map(async (_, i) => {
      for (let next = 1; !isOver; next++) {
        const count = await client.call(
          ADD,
          i + 1,
          (writer, value: number) => writer.u32(value),
          next,
          (body, at) => body.readUInt32BE(at),
          { session: true },
        );
        expect(count).toBe(next);
        counts[i] = count;
      }
    }),
  );
  done.catch(() => {}); // Whoever stops it hears.
  return {
    counts,
    stop: () => {
      isOver = true;
      return done;
    },
  };
}

test("many busy groups of the released version are killed and upgraded node by node, and all at once when they cruise: each write counts once, on every node", async ({
  skip,
}) => {
  const directory = mkdtempSync(join(tmpdir(), "dt-released-"));
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
  const dt = await buildReleased(RELEASED, join(directory, "build"));
  if (dt === null) {
    skip(`the history of the repository, with commit ${RELEASED.slice(0, 7)}, is not here`);
    return;
  }
  // There it finds the packages of that version.
  const released = join(dirname(dt), "..", "..", "bench", "counters-server.mjs");
  copyFileSync(PROGRAM, released);
  const ports = await freePorts(3);
  const members = ports.map((port, i) => ({ nodeId: i + 1, host: "127.0.0.1", port }));
  const optionsOf = (nodeId: number): CountersOptions => {
    return { nodeId, members, path: join(directory, String(nodeId)), groups: GROUPS, command: ADD };
  };
  const servers = await Promise.all(
    members.map(({ nodeId }) => start(released, optionsOf(nodeId))),
  );
  const client = new RaftClient({ endpoints: members, timeoutMs: PATIENCE_MS });
  onTestFinished(() => client.close());

  const load = countUp(client);
  const allWrite = async (): Promise<void> => {
    const wanted = load.counts.map((count) => count + 50);
    const late = (): number => load.counts.filter((count, i) => count < (wanted[i] ?? 0)).length;
    await expect.poll(late, { timeout: PATIENCE_MS }).toBe(0);
  };
  try {
    await allWrite();
    for (const [i, server] of servers.entries()) {
      await kill(server);
      servers[i] = await start(PROGRAM, optionsOf(i + 1));
      await allWrite();
    }
    const cruising = (): Promise<unknown> => ask(servers[0] as ChildProcess, "cruising");
    await expect.poll(cruising, { timeout: PATIENCE_MS }).toBeGreaterThan(GROUPS / 2);
    await Promise.all(servers.map(kill));
    const started = members.map(({ nodeId }) => start(PROGRAM, optionsOf(nodeId)));
    servers.splice(0, Infinity, ...(await Promise.all(started)));
    await allWrite();
  } finally {
    await load.stop();
  }
  for (const server of servers) {
    await expect.poll(() => ask(server, "counts"), { timeout: PATIENCE_MS }).toEqual(load.counts);
  }
}, 300_000);
