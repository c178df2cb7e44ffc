import { globSync, rmSync } from "node:fs";
import { dirname, join } from "node:path";
import { ClusterAdmin, restoreBackup, saveBackup } from "@dt/cluster";
import { RaftClient } from "@dt/raft";
import { freePorts } from "@dt/raft/testing/internal";
import { QUICK, until } from "@dt/test-kit";
import { scratchDirectory } from "@dt/test-kit/scratch";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import * as z from "zod";
import { commandOf } from "../src/definition/description.ts";
import {
  defineService,
  type Method,
  reject,
  serviceKind,
  type StateBuilders,
} from "../src/index.ts";
import { EFFECTS } from "../src/replica/capabilities.ts";
import { encodeJson, EntryKind } from "../src/replica/entries.ts";
import { InputLog } from "../src/replica/input-log.ts";
import { InputWriter } from "../src/shard/input-writer.ts";
import { ShardContext } from "../src/shard/shard-context.ts";
import { Cluster, LEVEL_6, loggingInputs, TIMEOUT } from "./cluster.kit.ts";
import { addSame, addUnique, addWithToken, COLUMN, notes, TABLE } from "./notes.kit.ts";
import { openReplica } from "./replica.kit.ts";

type Wallet = { balance: number };
type Write = StateBuilders<Wallet>["write"];
const payWith = (fee: number) => (state: Wallet, price: number) => (state.balance -= price + fee);

function wallet(
  pay: (write: Write) => Method<number, number>,
  options: {
    migrations?: ((state: Wallet) => void)[];
    ignoreDivergence?: boolean | undefined;
  } = {},
) {
  return defineService({
    name: "wallet",
    state: (): Wallet => ({ balance: 100 }),
    ...options,
    methods: ({ write, read }) => ({ pay: pay(write), balance: read(({ balance }) => balance) }),
  });
}
const withFee = (fee: number, options?: Parameters<typeof wallet>[1]) =>
  wallet((write) => write(z.int(), payWith(fee)), options);

/** A version whose write has changed, and rejects until its migration has run. */
function withClosedWallet() {
  const guarded = (state: Wallet, price: number) => {
    if (!("isOpen" in state)) {
      throw reject("CLOSED");
    }
    return (state.balance -= price);
  };
  return wallet((write) => write(z.int(), guarded), {
    migrations: [(state) => void Object.assign(state, { isOpen: true })],
  });
}

/** Waits until the log ends with a check of the last write, which the leader adds by itself. */
const untilChecked = (cluster: Cluster, nodeId: number) =>
  until("a check entry", async () => {
    const group = cluster.group(nodeId)!;
    const { entries } = await group.entries(group.status().commitIndex - 2, 1 << 20);
    const write = entries.findLast(({ bizType }) => bizType !== EntryKind.check);
    const last = entries.at(-1);
    // A check that was proposed before the write was applied follows it, but does not cover it.
    return last !== write && String(last?.payload).includes(`,[${write?.index},`);
  });

describe("logged inputs of state in memory", () => {
  test.each([Error, TypeError])(
    "keeps its quorum when an edited write throws as on the leader (%#)",
    async (Thrown) => {
      const before = (state: Wallet, price: number) => {
        if (price > state.balance) {
          throw new Thrown("too expensive");
        }
        return (state.balance -= price);
      };
      const after = (state: Wallet, price: number) => {
        if (price > state.balance) {
          throw new Thrown(`${price} is too expensive`);
        }
        return (state.balance -= price);
      };
      const V1 = wallet((write) => write(z.int(), before));
      const V2 = wallet((write) => write(z.int(), after), {
        migrations: [(state) => void (state.balance += 0)],
      });
      const cluster = await Cluster.start(V1, 3, LEVEL_6);
      const client = await cluster.connect(V1);
      await client.pay(1);
      await cluster.run(3, V2);
      await cluster.lead(1);
      await expect(client.pay(1000)).rejects.toMatchObject({ code: "DT_SERVICE_FAILED" });
      expect(await client.pay(1)).toBe(98);
      await cluster.settled();
      await untilChecked(cluster, 1);
      await cluster.settled();
      expect(cluster.logOf(2) + cluster.logOf(3)).not.toContain("DT_SERVICE_DIVERGED");
    },
  );

  test("stops a replica whose changed write lacks a field of its migration", async () => {
    type Audited = Wallet & { prices: number[] };
    const V1 = withFee(0);
    const audit = (state: Wallet, price: number) => (state as Audited).prices.push(price);
    const V2 = wallet((write) => write(z.int(), audit), {
      migrations: [(state) => void Object.assign(state, { prices: [] })],
    });
    const cluster = await Cluster.start(V1, 3, LEVEL_6);
    const client = await cluster.connect(V1);
    await client.pay(1);
    await cluster.run(3, V2);
    await cluster.lead(1);
    await client.pay(1);
    await expect.poll(() => cluster.logOf(3)).toContain("DT_RAFT_APPLY_FAILED");
    expect(cluster.logOf(3)).toContain("pay has changed, and fails before the migrations");
  });

  test("keeps an acknowledged write whose leader has crashed before its check", async () => {
    const V1 = withFee(0);
    const audit = (state: Wallet, price: number) =>
      (state as Wallet & { prices: number[] }).prices.push(price);
    const V2 = wallet((write) => write(z.int(), audit), {
      migrations: [(state) => void Object.assign(state, { prices: [] })],
    });
    const cluster = await Cluster.start(V1, 1, LEVEL_6);
    const client = await cluster.connect(V1);
    await client.balance();
    const check = vi.spyOn(InputLog.prototype, "encodeCheck").mockReturnValue(encodeJson([]));
    onTestFinished(() => check.mockRestore());
    await client.pay(1);
    await cluster.crash(1);
    check.mockRestore();
    await cluster.run(1, V2);
    await expect.poll(() => cluster.logOf(1)).toContain("no result, and pay has changed");
    await cluster.deploy(V1);
    expect(await client.balance()).toBe(99);
  });

  test("stops a replica whose changed write rejects before its migration, and loses nothing", async () => {
    const V1 = withFee(0);
    const V2 = withClosedWallet();
    const cluster = await Cluster.start(V1, 3, LEVEL_6);
    const client = await cluster.connect(V1);
    await client.pay(1);
    await cluster.run(3, V2);
    await cluster.lead(1);
    await client.pay(1);
    await expect.poll(() => cluster.logOf(3)).toContain("DT_SERVICE_DIVERGED");
    expect(cluster.logOf(3)).not.toContain("ignoring a divergence");
    await cluster.deploy(V1, [3]);
    await cluster.lead(3);
    expect(await client.balance()).toBe(98);
  });

  test.each([
    ["needs its migration", withClosedWallet()],
    ["has another result", wallet((write) => write(z.int(), (state) => (state.balance = 0)))],
  ])("a leader whose changed write %s transfers leadership to the majority", async (_, V2) => {
    const V1 = withFee(0);
    const cluster = await Cluster.start(V1, 3, LEVEL_6);
    const client = await cluster.connect(V1);
    await client.pay(1);
    await cluster.deploy(V2, [3]);
    await cluster.lead(1);
    await cluster.settled();
    await cluster.group(1)!.transferLeadership(3);
    await until("node 2 to lead", () => cluster.group(2)?.isLeader);
    expect(await client.pay(1)).toBe(98);
    await expect.poll(() => cluster.logOf(3)).toContain("DT_SERVICE_DIVERGED");
    await cluster.deploy(V1, [3]);
    expect(await client.pay(1)).toBe(97);
    expect(cluster.logOf(1) + cluster.logOf(2)).not.toContain("DT_SERVICE_DIVERGED");
  });

  test.each([
    ["rejects before its migration", withClosedWallet()],
    ["has another result", wallet((write) => write(z.int(), (state) => (state.balance = 0)))],
  ])("a follower whose changed write %s serves no read before the check", async (_, V2) => {
    const V1 = withFee(0);
    const cluster = await Cluster.start(V1, 3, LEVEL_6);
    const client = await cluster.connect(V1);
    await client.pay(1);
    await cluster.deploy(V2, [3]);
    await cluster.lead(1);
    const readAll = () =>
      Promise.all([1, 2, 3, 4, 5, 6].map(() => client.balance(undefined, { replica: true })));
    await readAll();
    await client.pay(1);
    expect(new Set(await readAll())).toEqual(new Set([98]));
  });

  test("a digest between a changed write and its check does not outlast the rollback", async () => {
    const V1 = withFee(0);
    const cluster = await Cluster.start(V1, 3, LEVEL_6);
    const client = await cluster.connect(V1);
    await client.pay(1);
    const check = vi.spyOn(InputWriter.prototype, "check").mockReturnValue();
    onTestFinished(() => check.mockRestore());
    await cluster.settled();
    await cluster.deploy(withFee(5), [3]);
    await cluster.deploy(V1, [1]);
    Object.assign(cluster.group(1)!.stateMachine, { replicaDigestEveryMs: 1 });
    await cluster.lead(1);
    await client.pay(1);
    const digest = vi.spyOn(cluster.group(3)!.stateMachine, "replicaDigest");
    await until(
      "three comparisons",
      async () => (await client.pay(0), digest.mock.calls.length > 3),
    );
    expect(cluster.group(3)!.status().divergedIndex).toBe(0);
    check.mockRestore();
    await client.pay(1);
    await expect.poll(() => cluster.logOf(3)).toContain("DT_SERVICE_DIVERGED");
    await cluster.deploy(V1, [3]);
    await cluster.lead(3);
    expect(await client.balance()).toBe(97);
  });

  test("runs a migration once on the leader", async () => {
    let runs = 0;
    const Migrated = withFee(0, { migrations: [(state) => void (state.balance += ++runs)] });
    const cluster = await Cluster.start(Migrated, 1, LEVEL_6);
    expect(await (await cluster.connect(Migrated)).pay(0)).toBe(101);
    expect(runs).toBe(1);
  });

  test("a leader with a changed write counts the code of a voter that has crashed", async () => {
    const V1 = withFee(0);
    const V2 = wallet((write) => write(z.int(), (state) => (state.balance = 0)));
    const cluster = await Cluster.start(V1, 5, LEVEL_6);
    const client = await cluster.connect(V1);
    await client.pay(1);
    await cluster.settled();
    const asked = vi.spyOn(ShardContext.prototype, "askMembers");
    onTestFinished(() => asked.mockRestore());
    await cluster.deploy(V2, [3]);
    await until("node 3 to know the code of all members", () =>
      (asked.mock.contexts as ShardContext[]).some(
        ({ group, lastCode }) => group === cluster.group(3) && lastCode.size === 5,
      ),
    );
    await cluster.lead(1);
    await Promise.all([cluster.crash(4), cluster.crash(5)]);
    await cluster.settled();
    await cluster.group(1)!.transferLeadership(3);
    await until("node 2 to lead", () => cluster.group(2)?.isLeader);
    await cluster.deploy(V1, [3]);
    expect(await client.pay(1)).toBe(98);
  });

  test("restores every write from the leader after its changed constant has stopped the majority", async () => {
    const cluster = await Cluster.start(withFee(1), 3, LEVEL_6);
    const client = await cluster.connect(withFee(1));
    await client.pay(9);
    await cluster.deploy(withFee(5), [3]);
    await cluster.lead(3);
    expect(await client.pay(9)).toBe(76);
    for (const nodeId of [1, 2]) {
      await expect.poll(() => cluster.logOf(nodeId)).toContain("DT_SERVICE_DIVERGED");
    }
    await cluster.stopAll();
    const file = join(scratchDirectory(), "backup");
    const kinds = { wallet: serviceKind(withFee(5)) };
    await saveBackup(file, { dataDirs: [cluster.dataDir(3)], kinds, allowIncomplete: true });
    const [port = 0] = await freePorts(1);
    const restored = new Cluster([port], {});
    const members = [{ nodeId: 1, host: "127.0.0.1", port }];
    const dataDir = restored.dataDir(1);
    await restoreBackup(file, { clusterId: "wallet", nodeId: 1, members, dataDir });
    await restored.run(1, withFee(1));
    expect(await (await restored.connect(withFee(1))).pay(9)).toBe(66);
  });

  test("stops a replica with another result", async () => {
    const Versioned = defineService({
      name: "versioned",
      state: () => ({}),
      methods: ({ write }) => ({ draw: write(() => Math.random()) }),
    });
    const cluster = await Cluster.start(Versioned, 3, LEVEL_6);
    await (await cluster.connect(Versioned)).draw();
    await expect
      .poll(() => [1, 2, 3].map((id) => cluster.logOf(id)).join())
      .toContain("group stopped");
  });

  test("keeps its past when a write changes across a clean restart", async () => {
    const cluster = await Cluster.start(withFee(1), 1, LEVEL_6);
    const client = await cluster.connect(withFee(1));
    await client.pay(9);
    await cluster.group(1)?.takeSnapshot();
    await client.pay(9);
    await cluster.run(1, withFee(5));
    expect(await client.pay(9)).toBe(66);
  });

  test("stops when a replay after a crash gives other results, and starts again in two ways", async () => {
    const cluster = await Cluster.start(withFee(1), 1, LEVEL_6);
    const client = await cluster.connect(withFee(1));
    await client.pay(9);
    await cluster.group(1)?.takeSnapshot();
    await client.pay(9);
    await untilChecked(cluster, 1);
    await cluster.crash(1);
    await cluster.run(1, withFee(5));
    await expect
      .poll(() => cluster.logOf(1))
      .toMatch(/DT_SERVICE_DIVERGED.*Start the version that wrote the log/u);
    await cluster.run(1, withFee(1));
    expect(await client.balance()).toBe(80);

    await cluster.crash(1);
    await cluster.run(1, withFee(5, { ignoreDivergence: true }));
    expect(await client.balance()).toBe(76);
    expect(cluster.logOf(1)).toContain("ignoring a divergence");
    await cluster.run(1, withFee(5));
    expect(await client.pay(1)).toBe(70);
  });

  describe("with the numbered versions of 0.6.0", () => {
    const PAY = commandOf("wallet", "pay", withFee(5).methods.pay);
    const enable = (...names: string[]) => [EntryKind.upgrade, encodeJson(names)] as const;
    const pay = (v: number) => [PAY, encodeJson({ c: "", v, f: 0, s: "", i: 9 })] as const;

    test("runs and logs the newest version", async () => {
      const { apply, replica } = await openReplica(withFee(5));
      apply(...enable("checked inputs", "write pay", "version 2 of write pay"));
      expect(apply(...pay(2))).toBe(86);
      expect(String(replica.inputs.encodeWrite(PAY, "", "9", ""))).toContain('"v":2');
      expect(() => apply(...pay(1))).toThrow("needs version 1 of write pay");
    });

    test("stops if it has run in place of an earlier version", async () => {
      const { apply } = await openReplica(withFee(5));
      apply(...enable("checked inputs", "write pay"));
      apply(...pay(1));
      expect(() => apply(...enable("version 2 of write pay"))).toThrow("Start dt 0.6.0");
    });
  });

  test("logs no failed migration, so neither a rollback nor a correction meets it", async () => {
    const fail = (state: Wallet) => {
      state.balance = 0;
      throw new Error("a typing error");
    };
    const cluster = await Cluster.start(withFee(1), 1, LEVEL_6);
    const client = await cluster.connect(withFee(1));
    await client.pay(9);
    await cluster.run(1, withFee(1, { migrations: [fail] }));
    expect(await client.pay(9)).toBe(80);
    expect(cluster.logOf(1)).toContain("migration failed");
    await cluster.crash(1);
    await cluster.run(1, withFee(1));
    expect(await client.balance()).toBe(80);
    await cluster.crash(1);
    await cluster.run(1, withFee(1, { migrations: [(state) => void (state.balance *= 2)] }));
    await expect.poll(() => client.balance()).toBe(160);
  });

  test("runs a corrected migration function only when every member has its text", async () => {
    const Failing = withFee(1, { migrations: [() => JSON.parse("{") as void] });
    const Corrected = withFee(1, { migrations: [(state) => void (state.balance *= 2)] });
    const cluster = await Cluster.start(withFee(1), 2, LEVEL_6);
    const client = await cluster.connect(Failing);
    await client.pay(9);
    await cluster.run(2, Failing);
    await cluster.deploy(Corrected, [1]);
    await cluster.lead(1);
    expect(await client.pay(9)).toBe(80);
    await cluster.deploy(Corrected, [2]);
    await expect.poll(() => client.balance()).toBe(160);
  });

  test("stops if a migration that failed in the log of 0.3.0 now succeeds", async () => {
    const { apply } = await openReplica(withFee(1, { migrations: [() => {}] }));
    apply(EntryKind.upgrade, encodeJson(["migration 1"]));
    expect(() => apply(EntryKind.upgrade, encodeJson(["migration 1"]))).toThrow(
      "Start the version in which it failed",
    );
  });

  test("saves and restores a state of 1,200 levels, as 0.3.0 did", async () => {
    const Chain = defineService({
      name: "chain",
      state: () => ({
        last: Array.from({ length: 1200 }).reduce((previous) => ({ previous }), null),
        count: 0,
      }),
      methods: ({ write }) => ({ add: write((state) => ++state.count) }),
    });
    const cluster = await Cluster.start(Chain, 1, LEVEL_6);
    const client = await cluster.connect(Chain);
    await client.add();
    await cluster.group(1)!.takeSnapshot();
    await cluster.deploy(Chain, [1]);
    expect(await client.add()).toBe(2);
  });

  type Odd = { value: unknown; count: number };
  test.each<[string, (state: Odd) => unknown]>([
    [
      "the getter total",
      (state) => ({
        get total() {
          return state.count;
        },
      }),
    ],
    ["1000 deep", () => Array.from({ length: 3000 }).reduce((previous) => ({ previous }), null)],
    [
      "an instance of Seat",
      () => [
        ...Array.from({ length: 300_000 }, () => 0),
        new (class Seat {
          readonly number = 1;
        })(),
      ],
    ],
  ])("reports %s, keeps the log, and gives it to a new member", async (problem, create) => {
    const Service = defineService({
      name: "odd",
      state: (): Odd => ({ value: null, count: 0 }),
      methods: ({ write }) => ({
        add: write((state) => ((state.value ??= create(state)), ++state.count)),
      }),
    });
    const cluster = await Cluster.start(Service, 3, LEVEL_6);
    const client = await cluster.connect(Service);
    await client.add();
    await cluster.settled();
    await expect(cluster.group(1)?.takeSnapshot()).rejects.toThrow("DT_RAFT_SNAPSHOT_FAILED");
    expect(cluster.logOf(1)).toMatch(problem);
    await cluster.deploy(Service, [1]);
    await cluster.replace(3, 4, Service);
    await cluster.lead(4);
    expect(await client.add()).toBe(2);
  });

  test("switches to changes only once a snapshot can hold the state", async () => {
    const Service = defineService({
      name: "odd",
      state: () => ({ value: null as unknown }),
      methods: ({ write }) => ({
        set: write(z.boolean(), (state, isPlain) => void (state.value = isPlain || new Error())),
      }),
    });
    const cluster = await Cluster.start(Service, 1, LEVEL_6);
    const client = await cluster.connect(Service);
    await client.set(false);
    await cluster.run(1, Service, { group: QUICK });
    await until("level 7", () => cluster.group(1)?.appliedLevel === 7);
    await cluster.run(1, Service, { group: QUICK });
    await client.set(true);
    await cluster.nodes.get(1)?.ready({ ...TIMEOUT, upgraded: true });
    // A crash now replays no input.
    expect(cluster.group(1)?.wouldReplayOldEntries).toBe(false);
    await expect(client.set(false)).rejects.toMatchObject({ code: "DT_SERVICE_VALUE" });
  });

  test("that differs from the majority neither leads nor serves, also after a restart, and the status names it", async () => {
    let runs = 0;
    const Line = defineService({
      name: "line",
      state: () => [] as string[],
      methods: ({ write, read }) => ({
        // The mistake: the first replica that runs it stores another value.
        join: write(z.string(), (line, name) => line.push(runs++ === 0 ? "wrong" : name)),
        first: read((line) => line[0]),
      }),
    });
    const cluster = await Cluster.start(Line, 3, LEVEL_6);
    const client = await cluster.connect(Line);
    await client.join("z");
    await client.join("a");
    await cluster.settled();
    const hasWrong = (nodeId: number) =>
      String(cluster.group(nodeId)!.stateMachine.takeSnapshot!(6).next(4096)).includes("wrong");
    const wrong = [1, 2, 3].find(hasWrong)!;
    await until(
      "the report",
      async () => (await client.join("b"), (cluster.group(wrong)?.status().divergedIndex ?? 0) > 0),
    );
    for (const restarts of [false, true]) {
      if (restarts) {
        await cluster.run(wrong, Line);
      }
      for (const options of [
        {},
        { replica: true },
        { replica: true },
        { replica: true },
        { stale: true },
      ]) {
        expect(await client.first(undefined, options)).toBe("z");
      }
      await expect
        .poll(() => cluster.nodes.get(wrong)?.ready({ timeoutMs: 0 }).catch(String))
        .toContain("differs");
      await until("the leader to reject a transfer", () =>
        [1, 2, 3].some((id) => cluster.group(id)?.successors().length === 1),
      );
    }
    await using raft = new RaftClient({ endpoints: cluster.endpoints });
    const { groups } = await new ClusterAdmin(raft).status();
    expect(groups[1]?.problems).toMatchObject([
      { nodeId: wrong, reason: expect.stringContaining("differs") as unknown },
    ]);
  });
});

describe("logged inputs of a database", () => {
  const V1 = notes("inputs", [TABLE], addSame);

  test("stops a replica before it stores the failure of a write that needs its migration", async () => {
    const cluster = await Cluster.start(V1, 3, LEVEL_6);
    const client = await cluster.connect(V1);
    await client.add(1);
    await cluster.settled();
    await cluster.lead(1);
    const V2 = notes("inputs", [TABLE, COLUMN], addWithToken);
    const check = vi.spyOn(InputWriter.prototype, "check").mockReturnValue();
    onTestFinished(() => check.mockRestore());
    await cluster.deploy(V2, [3]);
    await client.add(2);
    await until("the failure before its check", () => cluster.logOf(3).includes("method failed"));
    const writers = new Set(check.mock.contexts as InputWriter[]);
    check.mockRestore();
    writers.forEach((writer) => writer.check());
    await expect
      .poll(() => cluster.logOf(3))
      .toContain("add has changed, and fails before the migrations");
    expect(cluster.logOf(3)).not.toContain("ignoring a divergence");
    await cluster.deploy(V1, [3]);
    await cluster.lead(3);
    expect(await client.count()).toBe(2);
  });

  test("applies each write once while the SQL of an edited write fails as on the leader", async () => {
    const add: typeof addSame = (db, id) =>
      id % 2 === 0 ? addSame(db, id) : db.run`DELETE FROM missing`.changes;
    const Before = notes("inputs", [TABLE], add);
    const Edited = notes("inputs", [TABLE, COLUMN], (db, id) => add(db, id));
    const cluster = await Cluster.start(Before, 3, LEVEL_6);
    const client = await cluster.connect(Before);
    await client.add(0);
    await cluster.deploy(Edited, [3]);
    await cluster.lead(1);
    const goal = cluster.group(1)!.status().lastIndex + 20;
    let count = 1;
    while (cluster.group(3)!.status().appliedIndex < goal) {
      await expect(client.add(1)).rejects.toMatchObject({ code: "DT_SERVICE_FAILED" });
      await client.add(2 * count++);
      await cluster.settled();
      expect(cluster.group(3)!.stopped).toBeNull();
    }
    await cluster.deploy(Edited, [2, 1]);
    await cluster.lead(3);
    expect(await client.count()).toBe(count);
    expect(cluster.logOf(3)).not.toContain("DT_SERVICE_DIVERGED");
  });

  test("does not store a failure whose check is beyond its batch", async () => {
    const Bulky = (
      migrations: string[],
      add: (db: Parameters<typeof addSame>[0], input: [number, string]) => number,
    ) =>
      loggingInputs(
        defineService({
          name: "bulky",
          database: "sqlite",
          migrations,
          methods: ({ write, read }) => ({
            add: write(z.tuple([z.int(), z.string()]), add),
            count: read((db) => db.all("SELECT 1 FROM notes").length),
          }),
        }),
      );
    const Before = Bulky([TABLE], (db, [id]) => addSame(db, id));
    const After = Bulky([TABLE, COLUMN], (db, [id]) => addWithToken(db, id));
    const cluster = await Cluster.start(Before, 3, LEVEL_6);
    const client = await cluster.connect(Before);
    await client.add([0, ""]);
    await cluster.settled();
    await cluster.stop(3);
    const check = vi.spyOn(InputWriter.prototype, "check").mockReturnValue();
    onTestFinished(() => check.mockRestore());
    for (let id = 1; id <= 40; id++) {
      await client.add([id, "x".repeat(100_000)]);
    }
    check.mockRestore();
    await client.add([41, ""]);
    await cluster.run(3, After);
    await expect.poll(() => cluster.logOf(3)).toContain("add has changed");
    await cluster.deploy(Before, [3]);
    await cluster.lead(3);
    expect(await client.count()).toBe(42);
  });

  test("does not store a failure whose check does not arrive", async () => {
    const cluster = await Cluster.start(V1, 3, LEVEL_6);
    const client = await cluster.connect(V1);
    await client.add(1);
    const check = vi.spyOn(InputWriter.prototype, "check").mockReturnValue();
    onTestFinished(() => check.mockRestore());
    await cluster.settled();
    await cluster.deploy(notes("inputs", [TABLE, COLUMN], addWithToken), [3]);
    await cluster.lead(1);
    await client.add(2);
    await expect.poll(() => cluster.logOf(3)).toContain("no result, and add has changed");
    check.mockRestore();
    await cluster.deploy(V1, [3]);
    await cluster.lead(3);
    expect(await client.count()).toBe(2);
  });

  test("keeps a replica stopped that has stored the rejection of an acknowledged write", async () => {
    const V2 = notes("inputs", [TABLE, COLUMN], () => {
      throw reject("CLOSED");
    });
    const leader = await openReplica(V1);
    const follower = await openReplica(V2);
    const applyBoth = (bizType: number, payload: Buffer) =>
      [leader, follower].map(({ apply }) => apply(bizType, payload));
    applyBoth(
      EntryKind.upgrade,
      encodeJson(leader.replica.progress.pending().filter((each) => each !== EFFECTS)),
    );
    const command = commandOf(V1.name, "add", V1.methods.add);
    const write = leader.replica.inputs.encodeWrite(command, "", "1", "seed");
    expect(applyBoth(command, write)).toEqual([1, expect.stringContaining("CLOSED")]);
    follower.replica.close();

    const rolledBack = await openReplica(V1, follower.directory);
    expect(() => rolledBack.apply(EntryKind.check, leader.replica.inputs.encodeCheck())).toThrow(
      "DT_SERVICE_DIVERGED",
    );
  });

  test("stops a replica whose changed write stores other values, and rebuilds it as the error says", async () => {
    const cluster = await Cluster.start(V1, 3, LEVEL_6);
    const client = await cluster.connect(V1);
    await client.add(1);
    await cluster.settled();
    await cluster.lead(1);
    await cluster.run(3, notes("inputs", [TABLE], addUnique));
    await client.add(2);
    const directory = dirname(globSync(join(cluster.dataDir(3), "**/state.db"))[0]!);
    await expect.poll(() => cluster.logOf(3)).toContain(`delete ${directory}`);
    await cluster.stop(3);
    rmSync(directory, { recursive: true });
    await cluster.deploy(V1, [3]);
    await cluster.lead(3);
    expect(await client.add(3)).toBe(1);
    expect(await client.count()).toBe(3);
  });
});

test.each(["inputs", "effects"])(
  "with logged %s, shards draw different random values",
  async (log) => {
    const Ids = defineService({
      name: "ids",
      database: "sqlite",
      shards: 4,
      methods: ({ write }) => ({
        draw: write((db) => db.get`SELECT hex(randomblob(16)) AS id`?.["id"]),
      }),
    });
    const client = await (
      await Cluster.start(log === "inputs" ? loggingInputs(Ids) : Ids, 1, LEVEL_6)
    ).connect(Ids);
    const ids = [];
    for (let round = 0; round < 50; round++) {
      ids.push(
        ...(await Promise.all([0, 1, 2, 3].map((shard) => client.draw(undefined, { shard })))),
      );
    }
    expect(new Set(ids).size).toBe(200);
  },
);
