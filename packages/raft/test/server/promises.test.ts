import { AsyncLocalStorage } from "node:async_hooks";
import { Readable } from "node:stream";
import { deserialize, serialize } from "node:v8";
import {
  addService,
  createClient,
  jsonService,
  serverStream,
  ServiceError,
  Status,
  unary,
} from "@dt/rpc";
import { TIMEOUT_MS, until } from "@dt/test-kit";
import { expect, onTestFinished, test } from "vitest";
import { createGroupClient, createStateMachine, MemoryLog, RaftClient } from "../../src/index.ts";
import { simulateStateMachine } from "../../testing/index.ts";
import { startServers, Sum } from "./server.kit.ts";
import { CHECKED_RETRIES_LEVEL } from "../../src/entry/session-prefix.ts";

const Stock = jsonService("Stock", {
  add: unary<number, number>(),
  addQueued: unary<number, number>(),
  addTwice: unary<number, number>(),
  get: unary<void, [number, string]>(),
  count: serverStream<number, string>(),
});
const BUG = 13;
const outsideHandlers = AsyncLocalStorage.snapshot();

function createStock() {
  return createStateMachine({
    state: new Map([["a", 0]]),
    apply(stock, amount: number) {
      const next = stock.get("a")! + amount;
      if (next < 0) {
        throw new ServiceError(Status.invalid, "EMPTY", "not enough");
      }
      stock.set("a", next);
      if (amount === BUG) {
        throw new TypeError(`bug ${Math.random()}`);
      }
      return next;
    },
  });
}

/** Only a transfer changes the leader, which is node 1 at first. */
async function start() {
  const { servers, members } = await startServers(3);
  const options = { electionTimeoutMinMs: 3_600_000, electionTimeoutMaxMs: 3_700_000 };
  const steps: { beforeWrite?: () => Promise<unknown>; afterWrite?: () => Promise<unknown> } = {};
  const once = async (name: keyof typeof steps) => {
    const step = steps[name];
    delete steps[name];
    await step?.();
  };
  const machines = servers.map(() => Object.assign(createStock(), { replicaDigestEveryMs: 100 }));
  const groups = await Promise.all(
    machines.map((stock, at) =>
      servers[at]!.addGroup({
        groupId: 1,
        stateMachine: stock,
        log: new MemoryLog(),
        options: at === 0 ? { checkQuorum: false } : options,
        firstLeader: 1,
        commands: (commands, group) =>
          addService(commands, Stock, {
            async add(amount) {
              await once("beforeWrite");
              if (amount === 100 && stock.state.get("a")! > 0) {
                throw new ServiceError(Status.invalid, "EXISTS", "added before");
              }
              const total = await stock.write(amount);
              await once("afterWrite");
              await group.readBarrier();
              return total;
            },
            async addQueued(amount) {
              await once("beforeWrite");
              const total = await outsideHandlers(() => stock.write(amount));
              await once("afterWrite");
              return stock.read(() => total);
            },
            addTwice: async (amount) => (await stock.write(amount), stock.write(amount)),
            get: (_, { metadata }) =>
              stock.read((state) => [state.get("a")!, `${metadata?.["tenant"]}`]),
            async *count(from, { metadata }) {
              for (let next = from; ; next++) {
                await group.readBarrier();
                yield `${next} ${metadata?.["tenant"]}`;
              }
            },
          }),
      }),
    ),
  );
  await Promise.all(groups.map((group) => group.waitForLeader()));
  await machines[0]!.write(0);
  const client = new RaftClient({ endpoints: members, timeoutMs: TIMEOUT_MS });
  onTestFinished(() => client.close());
  const stock = createGroupClient(Stock, client, {
    groupId: 1,
    session: true,
    metadata: { tenant: "t" },
  });
  const transfer = () =>
    until(() =>
      groups[0]!.transferLeadership(2).then(
        () => true,
        () => groups[0]!.leader()?.nodeId === 2,
      ),
    );
  return { servers, groups, members, machines, client, stock, steps, transfer };
}

test("one node waits for its election, writes bytes and reads", async () => {
  const { servers } = await startServers(1);
  const sum = new Sum();
  const group = await servers[0]!.addGroup({ groupId: 1, stateMachine: sum, log: new MemoryLog() });
  expect(await group.waitForLeader()).toMatchObject({ nodeId: 1 });
  expect(await group.write(Uint8Array.of(9, 0, 0, 0, 7).subarray(1))).toBe(7);
  expect(await group.readBarrier(() => sum.value)).toBe(7);
  await expect(group.write("7" as never)).rejects.toMatchObject({ code: "DT_RAFT_OPTIONS" });
});

test("the wait for a leader ends at its timeout, or when the group stops", async () => {
  const { servers } = await startServers(2);
  const served = { groupId: 1, stateMachine: createStock(), log: new MemoryLog() };
  const group = await servers[0]!.addGroup(served);
  await expect(servers[1]!.addGroup({ ...served, log: new MemoryLog() })).rejects.toThrow(
    "belongs to another replica",
  );
  await expect(group.waitForLeader({ timeoutMs: 20 })).rejects.toMatchObject({
    code: "DT_RAFT_NO_LEADER",
  });
  const [error] = await Promise.all([
    group.waitForLeader().catch((thrown: unknown) => thrown),
    group.close(),
  ]);
  expect(error).toMatchObject({ code: "DT_RAFT_GROUP_STOPPED" });
});

test.for([
  ["beforeWrite", false, 5],
  ["beforeWrite", true, 5],
  ["afterWrite", true, 5],
  ["afterWrite", false, "DT_RAFT_OUTCOME_UNKNOWN"],
] as const)(
  "a transfer %s with session %s gives %s, and applies the write once",
  async ([step, session, outcome]) => {
    const { stock, steps, transfer } = await start();
    steps[step] = transfer;
    expect(await stock.add(5, { session }).catch(({ code }) => code)).toBe(outcome);
    expect(await stock.get()).toEqual([5, "t"]);
  },
);

test.for([
  ["beforeWrite", false, 5],
  ["afterWrite", false, true],
  ["afterWrite", true, true],
] as const)(
  "a write from a callback queue is applied once after a transfer %s with session %s",
  async ([step, session, outcome]) => {
    const { stock, steps, transfer } = await start();
    steps[step] = transfer;
    expect(
      await stock.addQueued(5, { session }).catch(({ mayHaveExecuted }) => mayHaveExecuted),
    ).toBe(outcome);
    expect(await stock.get()).toEqual([5, "t"]);
  },
);

test("a slow call that other writes have overlapped continues after a transfer", async () => {
  const { stock, steps, transfer, machines } = await start();
  steps.beforeWrite = async () => {
    await stock.add(1);
    await transfer();
  };
  expect(await stock.add(5)).toBe(6);
  await expect.poll(() => machines[2]!.state.get("a")).toBe(6);
});

test("the next leader does not retry a call whose write has left its context", async () => {
  const { stock, steps, transfer, groups, servers } = await start();
  await until(() => groups[0]!.appliedLevel >= CHECKED_RETRIES_LEVEL);
  const [resumed, hasMoved] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  steps.afterWrite = async () => {
    await transfer();
    hasMoved.resolve();
    await resumed.promise;
  };
  const outcome = stock.addQueued(5).catch((error: unknown) => error);
  await hasMoved.promise;
  await servers[0]!.close(0);
  expect(await outcome).toMatchObject({ fault: { remoteCode: "DT_RAFT_RETRY_UNSAFE" } });
  resumed.resolve();
  expect(await stock.get()).toEqual([5, "t"]);
});

test("an idempotent call is retried although another write has overlapped it", async () => {
  const { stock, machines, steps, transfer } = await start();
  steps.beforeWrite = () => outsideHandlers(() => machines[0]!.write(2)).then(transfer);
  expect(await stock.add(0, { idempotent: true })).toBe(2);
});

test("a handler's own rejection of a retry does not hide the first attempt", async () => {
  const { stock, steps, transfer } = await start();
  steps.afterWrite = () => transfer().then(() => stock.get());
  await expect(stock.add(100)).rejects.toMatchObject({ mayHaveExecuted: true });
});

test("a follower redirects, and reads only with anyMember", async () => {
  const { client, members, machines } = await start();
  const follower = createClient(Stock, await client.connectTo(members[2]!), { groupId: 1 });
  await expect(follower.get()).rejects.toMatchObject({
    status: Status.notLeader,
    mayHaveExecuted: false,
  });
  await machines[0]!.write(4);
  expect(await machines[2]!.read((state) => state.get("a"), { anyMember: true })).toBe(4);
});

test("a session call cannot write twice, and a rejected second write reports the first", async () => {
  const { stock } = await start();
  await expect(stock.addTwice(1)).rejects.toMatchObject({ mayHaveExecuted: true });
  expect(await stock.addTwice(1, { session: false })).toBe(3);
  await expect(stock.addTwice(-2, { session: false })).rejects.toMatchObject({
    mayHaveExecuted: true,
  });
});

test("an apply that throws fails only its command, and changes nothing", async () => {
  const { stock, machines } = await start();
  await expect(stock.add(-1)).rejects.toMatchObject({
    remoteCode: "EMPTY",
    detail: Buffer.alloc(0),
    mayHaveExecuted: false,
  });
  await expect(machines[0]!.write(BUG)).rejects.toMatchObject({
    code: "DT_RAFT_COMMAND_FAILED",
    mayHaveExecuted: false,
    cause: expect.any(TypeError),
  });
  expect(await stock.add(1)).toBe(1);
  await expect.poll(() => machines.map(({ state }) => state.get("a"))).toEqual([1, 1, 1]);
  expect(new Set(machines.map((machine) => machine.replicaDigest?.())).size).toBe(1);
});

test("a stream resumes on the next leader only if its request says where", async () => {
  const { stock, transfer } = await start();
  let hasResumed = false;
  await using plain = stock.count(0);
  await using resuming = stock.count((last) => {
    hasResumed = last !== null;
    return last === null ? 0 : Number.parseInt(last, 10) + 1;
  });
  await Promise.all([plain.next(), resuming.next()]);
  await transfer();
  let next = 1;
  for await (const message of resuming) {
    expect(message).toBe(`${next++} t`);
    if (hasResumed) {
      break;
    }
  }
  await expect(Readable.from(plain).toArray()).rejects.toMatchObject({
    code: "DT_RAFT_STREAM_INTERRUPTED",
  });
});

test("snapshot format 1 opens, and an initial state that it cannot hold is rejected", async () => {
  const stock = createStock();
  await stock.restoreSnapshot!(
    Readable.from([Buffer.from("ff0f41044902490e3b220161490a3a024100240000240004", "hex")]),
    6,
  );
  expect([stock.state, stock.replicaDigest!()]).toEqual([new Map([["a", 5]]), "7"]);
  expect(() => createStateMachine({ state: new Sum(), apply() {} })).toThrow("an instance of Sum");
});

test("a restored state gets the fields of a new version, but no deleted one", async () => {
  const after = createStateMachine({ state: { deleted: 1, kept: 1, added: 1 }, apply() {} });
  const snapshot = serialize([1, 0, { kept: 2 }, ["deleted", "kept"]]);
  await after.restoreSnapshot!(Readable.from([snapshot]), 6);
  expect(after.state).toEqual({ kept: 2, added: 1 });
});

test("a replica with another state stops serving linearizable reads", async () => {
  const { machines } = await start();
  const read = () =>
    machines[2]!.read((state) => state.get("a"), { anyMember: true }).catch(({ code }) => code);
  await expect.poll(read).toBe(0);
  const saved = deserialize(machines[2]!.takeSnapshot!(7).next(4096)!) as unknown[];
  await machines[2]!.restoreSnapshot!(
    Readable.from([serialize(saved.with(2, new Map([["a", 0]]).set("b", 1)))]),
    7,
  );
  await expect.poll(() => machines[0]!.write(1).then(read)).toBe("DT_RAFT_NOT_LEADER");
});

test("replicas agree through crashes and snapshots", async () => {
  await expect(
    simulateStateMachine(1, {
      create: createStock,
      command: (random) => ({ payload: Buffer.from(String(random.int(-20, BUG))) }),
      state: (stock) => [...stock.state, stock.replicaDigest?.()],
    }),
  ).resolves.not.toBeNull();
});
