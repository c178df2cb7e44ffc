import { type ChildProcess, fork } from "node:child_process";
import { once } from "node:events";
import { globSync } from "node:fs";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { setTimeout as pause } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { RaftAdmin, RaftClient } from "@dt/raft";
import { freePorts } from "@dt/raft/testing/internal";
import { connect, type Method, type Service } from "@dt/service";
import { until } from "@dt/test-kit";
import { scratchDirectory } from "@dt/test-kit/scratch";
import { expect, onTestFinished, test } from "vitest";
import type { BankOptions, Transfer } from "./bank-server.kit.ts";
import { buildReleased } from "./released-build.kit.ts";

type Bank = Service<{
  transfer: Method<Transfer, number>;
  last: Method<undefined, { position: number; extra: string | null }, "read">;
}>;

const PROGRAM = fileURLToPath(new URL("bank-server.kit.js", import.meta.url));
const CURRENT = fileURLToPath(
  new URL("../../../../packages/service/dist/src/index.js", import.meta.url),
);
const WAIT = { timeoutMs: 120_000 };
const IDS = [1, 2, 3];

test(
  "a loaded service of 0.6.0 switches to a database, and survives five deploys with killed leaders",
  { timeout: 900_000 },
  async ({ skip }) => {
    const directory = scratchDirectory();
    if ((await buildReleased("af74effd", join(directory, "release"))) === null) {
      skip("the history of the repository, with commit af74effd, is not here");
    }
    const released = join(directory, "release/packages/service/dist/src/index.js");
    const members = (await freePorts(3)).map((port) => `127.0.0.1:${port}`).join();
    const nodes = new Map<number, ChildProcess>();
    const errors: string[] = [];
    let hasSwitched = false;
    const stop = async (nodeId: number, signal: NodeJS.Signals) => {
      const node = nodes.get(nodeId);
      nodes.delete(nodeId);
      if (node?.kill(signal) === true) {
        await once(node, "exit");
      }
    };
    const start = async (nodeId: number, version: BankOptions["version"], library: string) => {
      const options: BankOptions = {
        library,
        version,
        members,
        nodeId,
        dataDir: join(directory, String(nodeId)),
      };
      const node = fork(PROGRAM, [JSON.stringify(options)], { execArgv: [] });
      nodes.set(nodeId, node);
      let isReady = false;
      node.on("message", (text: string) => {
        if (text === "ready") {
          isReady = true;
        } else if (text === "switched") {
          hasSwitched = true;
        } else {
          errors.push(text);
        }
      });
      await until(`node ${nodeId} to be ready with ${version}`, () => isReady).catch(
        (cause: unknown) => {
          throw new Error(errors.join("\n"), { cause });
        },
      );
    };
    let isRunning = true;
    onTestFinished(async () => {
      isRunning = false;
      await Promise.all(IDS.map((nodeId) => stop(nodeId, "SIGKILL")));
    });
    await Promise.all(IDS.map((nodeId) => start(nodeId, "inputs", released)));

    await using bank = await connect<Bank>("bank", members, WAIT);
    await using raft = new RaftClient({ endpoints: members, ...WAIT });
    /** The acknowledged transfers by their position in the table. */
    const history = new Map<number, Transfer>();
    let newest = 0;
    let nextId = 0;
    const callers = [0, 1, 2, 3, 4, 5].map(async (caller) => {
      while (isRunning) {
        const transfer = {
          id: ++nextId,
          payer: nextId % 5,
          payee: (nextId + 1 + (caller % 4)) % 5,
          amount: nextId % 97,
        };
        const before = newest;
        const position = await bank.transfer(transfer);
        // Writes and reads are linearizable: each follows everything that was acknowledged before it began.
        expect(position).toBeGreaterThan(before);
        expect(history.has(position)).toBe(false);
        history.set(position, transfer);
        const seen = (newest = Math.max(newest, position));
        expect(
          (await bank.last(undefined, { replica: caller % 2 === 0 })).position,
        ).toBeGreaterThanOrEqual(seen);
        await pause(10);
      }
    });
    const progress = async () => {
      const goal = history.size + 50;
      await until("more transfers", () => history.size > goal);
    };
    const leaderId = () =>
      until("a leader", async () => (await new RaftAdmin(raft, 2).status()).leaderId || null);
    /** Followers first. With `kills`, the leader is killed instead of stopped, and so is the next one. */
    const deploy = async (version: BankOptions["version"], kills: boolean) => {
      const last = await leaderId();
      for (const nodeId of [...IDS.filter((id) => id !== last), last]) {
        await stop(nodeId, kills && nodeId === last ? "SIGKILL" : "SIGTERM");
        await start(nodeId, version, CURRENT);
        await progress();
      }
      if (kills) {
        const next = await leaderId();
        await stop(next, "SIGKILL");
        await progress();
        await start(next, version, CURRENT);
      }
    };
    const isFilled = async () => (await bank.last()).extra !== null;
    const deploys = async () => {
      await progress();
      await deploy("switched", false);
      // The methods may change only after the leader has logged the switch.
      await until("the switch to effects", () => hasSwitched);
      await progress();
      await deploy("receipts", true);
      await until("the receipts", isFilled);
      await deploy("switched", true);
      await deploy("rebuilt", true);
      await deploy("failing", true);
      await deploy("renamed", true);
      await until("the vouchers", isFilled);
      isRunning = false;
    };
    await Promise.all([deploys(), ...callers]).catch((cause: unknown) => {
      throw new Error(`the nodes logged:\n${errors.join("\n")}`, { cause });
    });

    const tablesOf = (nodeId: number) => {
      using db = new DatabaseSync(globSync(join(directory, String(nodeId), "**/state.db"))[0]!, {
        readOnly: true,
      });
      return ["transfers", "accounts"].map((table) => db.prepare(`SELECT * FROM ${table}`).all());
    };
    await until("the replicas to catch up", () =>
      IDS.every((nodeId) => tablesOf(nodeId)[0]?.length === history.size),
    );
    const [transfers = [], accounts = []] = tablesOf(1);
    expect([tablesOf(2), tablesOf(3)]).toEqual([
      [transfers, accounts],
      [transfers, accounts],
    ]);
    const balances = [0, 0, 0, 0, 0];
    for (const row of transfers) {
      const transfer = history.get(Number(row["position"]))!;
      balances[transfer.payee]! += transfer.amount;
      balances[transfer.payer]! -= transfer.amount;
      expect(row).toMatchObject({ ...transfer, balance: balances[transfer.payer] });
    }
    expect(accounts.map(({ balance }) => balance)).toEqual(balances);
    const expected =
      /^migration failed|^method failed: .*(?:quick_check|UNIQUE)|^no available voter has all applied migrations/u;
    expect(errors.filter((text) => !expected.test(text))).toEqual([]);
  },
);
