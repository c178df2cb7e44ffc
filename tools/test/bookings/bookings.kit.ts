import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { RaftAdmin, RaftClient } from "@dt/raft";
import { SimRandom } from "@dt/raft/testing";
import { freePorts } from "@dt/raft/testing/internal";
import { connect, type Method, MethodError, type Service, type ServiceClient } from "@dt/service";
import { until } from "@dt/test-kit";
import { expect, onTestFinished } from "vitest";
import { checkHistory } from "../../src/histories/check-history.ts";
import type { Operation } from "../../src/histories/operation.ts";
import { root } from "../guides/sources.ts";
import { stepsOf } from "../guides/steps.ts";
import { untilPrinted } from "../start-server.kit.ts";

type Bookings = Service<{
  book: Method<{ seat: number; user: string }, void>;
  transfer: Method<{ seat: number; from: string; to: string }, boolean>;
  owner: Method<number, string | null>;
  ticket: Method<number, string | null>;
}>;

const WAIT = { timeoutMs: 120_000 };

/** Each seat is a register. A write that is applied twice fails the second time, which the history check notices. */
async function useSeat(
  bookings: ServiceClient<Bookings>,
  client: number,
  seat: number,
  user: string,
  history: Operation[],
) {
  const record = async (call: () => Promise<object>) => {
    const start = performance.now();
    const fields = await call();
    history.push({
      client,
      key: String(seat),
      start,
      end: performance.now(),
      outcome: "ok",
      ...fields,
    } as Operation);
  };
  let expected: string | null = null;
  await record(async () => ({
    op: "get",
    found: (expected = await bookings.owner(seat, { replica: client % 2 === 0 })),
  }));
  const isTaken = (error: unknown) =>
    error instanceof MethodError && error.code === "TAKEN" ? false : Promise.reject(error as Error);
  await record(async () => ({
    op: "cas",
    expected,
    value: user,
    swapped: await (expected === null
      ? bookings.book({ seat, user }).then(() => true, isTaken)
      : bookings.transfer({ seat, from: expected, to: user })),
  }));
}

/** Runs the guide's booking service on three processes in a project that has dt. Kills its leaders, and upgrades it, under load. */
export async function expectBookingsSurvive(cwd: string, env: NodeJS.ProcessEnv): Promise<void> {
  for (const step of stepsOf(
    readFileSync(join(root, "docs/guides/replicated-service.md"), "utf8"),
  )) {
    if (step.kind === "save") {
      writeFileSync(join(cwd, step.file), step.text);
    }
  }
  const endpoints = (await freePorts(3)).map((port) => `127.0.0.1:${port}`).join();
  const nodes = new Map<number, ChildProcess>();
  let errors = "";
  const stop = async (id: number, signal: NodeJS.Signals) => {
    const node = nodes.get(id);
    nodes.delete(id);
    if (node?.kill(signal) === true) {
      await once(node, "exit");
    }
  };
  const start = async (id: number, file: string) => {
    const node = spawn(process.execPath, ["server.ts", String(id), file], {
      cwd,
      env: { ...env, MEMBERS: endpoints },
    });
    nodes.set(id, node);
    node.stderr.on("data", (text: Buffer) => (errors += String(text)));
    await untilPrinted("is ready", node.stdout);
  };
  const stopping = new AbortController();
  const end = async () => {
    stopping.abort();
    await Promise.all([1, 2, 3].map((id) => stop(id, "SIGKILL")));
  };
  onTestFinished(end);
  await Promise.all([1, 2, 3].map((id) => start(id, "bookings.ts")));

  await using bookings = await connect<Bookings>("bookings", endpoints, WAIT);
  await using raft = new RaftClient({ endpoints, ...WAIT });
  const history: Operation[] = [];
  const clients = [1, 2, 3, 4, 5].map(async (client) => {
    const random = new SimRandom(client);
    for (let round = 0; !stopping.signal.aborted; round++) {
      const seat = Math.floor(history.length / 40) + random.int(0, 2);
      await useSeat(bookings, client, seat, `user ${client}.${round}`, history);
      await pause(random.int(0, 4));
    }
  });
  const progress = async () => {
    const goal = history.length + 200;
    await until(() => history.length > goal);
  };
  const killLeader = async (file: string) => {
    await progress();
    const id = await until(async () => (await new RaftAdmin(raft, 2).status()).leaderId || null);
    await stop(id, "SIGKILL");
    await progress();
    await start(id, file);
  };
  const faults = async () => {
    await killLeader("bookings.ts");
    await killLeader("bookings.ts");
    for (const id of [1, 2, 3]) {
      await expect(bookings.ticket(-1)).rejects.toMatchObject({
        code: "DT_SERVICE_UNSUPPORTED",
        mayHaveExecuted: false,
      });
      await stop(id, "SIGTERM");
      await start(id, "bookings-2.ts");
      await progress();
    }
    await bookings.book({ seat: -1, user: "ann" });
    const ticket = await bookings.ticket(-1);
    expect(ticket).toHaveLength(36);
    await killLeader("bookings-2.ts");
    await Promise.all([1, 2, 3].map((id) => stop(id, "SIGKILL")));
    await Promise.all([1, 2, 3].map((id) => start(id, "bookings-2.ts")));
    await progress();
    expect(await bookings.ticket(-1)).toBe(ticket);
    stopping.abort();
  };
  await Promise.all([faults(), ...clients]);
  await end();
  expect(checkHistory(history)?.last).toBeUndefined();
  expect(errors).not.toMatch(
    /dt: (?:method failed|migration failed|group stopped|replica differs)/u,
  );
}
