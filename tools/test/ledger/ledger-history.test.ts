import { DatabaseSync } from "node:sqlite";
import { setTimeout as pause } from "node:timers/promises";
import { RaftAdmin, RaftClient } from "@dt/raft";
import { SimRandom } from "@dt/raft/testing";
import { until } from "@dt/test-kit";
import { expect, onTestFinished, test } from "vitest";
import { checkHistory } from "../../src/histories/check-history.ts";
import type { Operation } from "../../src/histories/operation.ts";
import { LedgerCluster } from "./ledger-cluster.ts";

const GROUP = 1;
const TRANSFER = 258;
const BALANCE = 259;
const ACCOUNTS = ["alice", "bank", "bob", "carol", "dave"];
const WAIT = { timeout: 180_000 };

const writeJson = (writer: { utf8(text: string): unknown }, value: unknown): void =>
  void writer.utf8(JSON.stringify(value));
const readJson = (body: Buffer, start: number, end: number): unknown =>
  JSON.parse(body.toString("utf8", start, end));

/** Each account is a register. A receipt has the new balances, so a transfer is a compare-and-swap on both accounts. */
async function callOnce(raft: RaftClient, client: number, random: SimRandom): Promise<Operation[]> {
  const from = random.pick(ACCOUNTS);
  const start = performance.now();
  const done = () => ({ client, start, end: performance.now(), outcome: "ok" }) as const;
  const get = (key: string, found: unknown): Operation => ({
    ...done(),
    key,
    op: "get",
    found: String(found),
  });
  const add = (key: string, change: number, after: number): Operation => ({
    ...done(),
    key,
    op: "cas",
    expected: String(after - change),
    value: String(after),
    swapped: true,
  });
  if (random.chance(0.3)) {
    return [
      get(from, await raft.call(BALANCE, GROUP, writeJson, from, readJson, { idempotent: true })),
    ];
  }
  const to = random.pick(ACCOUNTS.filter((name) => name !== from));
  const amount = random.int(1, 1e6);
  const receipt = (await raft.call(TRANSFER, GROUP, writeJson, { from, to, amount }, readJson, {
    session: true,
  })) as { ok: boolean; from: number; to: number };
  return receipt.ok
    ? [add(from, -amount, receipt.from), add(to, amount, receipt.to)]
    : [get(from, receipt.from), get(to, receipt.to)];
}

test("the guide's ledger is linearizable and transfers exactly once under kill -9, partitions and a replaced node", async () => {
  const cluster = new LedgerCluster();
  onTestFinished(() => cluster.close());
  await cluster.install();
  await Promise.all([1, 2, 3].map((id) => cluster.start(id)));
  const endpoints = [1, 2, 3].map((id) => cluster.member(id));
  const connect = (): RaftClient => new RaftClient({ endpoints, timeoutMs: WAIT.timeout });
  await using adminClient = connect();
  const admin = new RaftAdmin(adminClient, GROUP);
  const history = ACCOUNTS.map((key): Operation => ({
    client: 0,
    key,
    op: "put",
    value: "0",
    start: 0,
    end: 0,
    outcome: "ok",
  }));
  const stopping = new AbortController();
  onTestFinished(() => stopping.abort());
  const clients = [1, 2, 3, 4, 5].map(async (id) => {
    await using client = connect();
    const random = new SimRandom(id);
    while (!stopping.signal.aborted) {
      history.push(...(await callOnce(client, id, random)));
      await pause(random.int(0, 4));
    }
  });
  const progress = async (): Promise<void> => {
    const goal = history.length + 300;
    await until(() => history.length > goal);
  };
  const leader = (): Promise<number> => until(async () => (await admin.status()).leaderId || null);
  const strike = async (ids: readonly number[]): Promise<void> => {
    await progress();
    const killed = await leader();
    await cluster.kill(killed);
    await progress();
    await cluster.start(killed);
    const isolated = await leader();
    cluster.isolate(isolated);
    await progress();
    await until(async () => (await leader()) !== isolated);
    cluster.isolate(0);
    await progress();
    await Promise.all(ids.map((id) => cluster.kill(id)));
    await Promise.all(ids.map((id) => cluster.start(id)));
    await progress();
  };
  const faults = async (): Promise<void> => {
    await strike([1, 2, 3]);
    await cluster.kill(3);
    await cluster.start(4);
    const voters = [1, 2, 4].map((id) => cluster.member(id));
    await expect
      .poll(() => admin.changeMembers({ voters, observers: [] }).then(() => true))
      .toBe(true);
    await strike([1, 2, 4]);
    stopping.abort();
  };
  await Promise.all([faults(), ...clients]);

  expect(checkHistory(history)?.last).toBeUndefined();
  expect(cluster.output.get(4)).toContain("snapshot installed");
  const balances = ACCOUNTS.map((name) => ({
    name,
    balance: history.reduce(
      (sum, each) =>
        sum +
        (each.key === name && each.op === "cas" ? Number(each.value) - Number(each.expected) : 0),
      0,
    ),
  }));
  for (const id of [1, 2, 4]) {
    await expect
      .poll(() => {
        using db = new DatabaseSync(cluster.databaseOf(id), { readOnly: true });
        return db.prepare("SELECT * FROM accounts ORDER BY name").all();
      })
      .toEqual(balances);
  }
}, 600_000);
