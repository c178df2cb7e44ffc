import { type ClusterSecurity, mayUse } from "@dt/cluster";
import { makeScramSecret, parseScramSecret, scramAuth, scramCredentials } from "@dt/rpc";
import { until } from "@dt/test-kit";
import { expect, test } from "vitest";
import * as z from "zod";
import { commandOf } from "../src/definition/description.ts";
import { defineService, reject } from "../src/index.ts";
import { Cluster, TIMEOUT } from "./cluster.kit.ts";
import { seatsInMemory, VARIANTS } from "./seats.kit.ts";

async function next<T>(results: AsyncGenerator<T, void>): Promise<T> {
  return (await results.next()).value as T;
}

for (const { state, seats } of VARIANTS) {
  test(`with state in ${state}, a live read yields only changes, and only the newest`, async () => {
    const Seats = seats({ shards: 2, shardBy: "seat" });
    const client = await (await Cluster.start(Seats, 1)).connect(Seats);
    const owners = client.owner.watch(1);
    const counts = client.count.watch(undefined, { shard: 1 });
    expect([await next(owners), await next(counts)]).toEqual([null, 0]);
    const owner = next(owners);
    await client.book({ seat: 2, user: "bob" });
    await client.book({ seat: 1, user: "ann" });
    expect(await owner).toBe("ann");
    await client.book({ seat: 3, user: "eve" });
    // This result follows the one of `counts` on the same connection.
    expect(await next(client.count.watch(undefined, { shard: 1 }))).toBe(3);
    expect(await next(counts)).toBe(3);
  });
}

test("a live read never goes backwards across failovers, and fails when its leader has lost the quorum", async () => {
  const Seats = seatsInMemory();
  const cluster = await Cluster.start(Seats, 3);
  const client = await cluster.connect(Seats);
  const seen: number[] = [];
  const ending = new AbortController();
  const watching = (async () => {
    for await (const count of client.count.watch(undefined, { signal: ending.signal })) {
      seen.push(count);
    }
  })().catch((error: unknown) => error);
  let count = 0;
  const book = async (): Promise<void> => {
    for (let step = 0; step < 5; step++) {
      count = await client.book({ seat: count, user: "ann" });
    }
    await until("the last result", () => seen.at(-1) === count);
  };
  // A deposed leader keeps its connections.
  for (const nodeId of [1, 2, 3]) {
    await cluster.lead(nodeId);
    await book();
  }
  await cluster.crash(3);
  await book();
  expect(seen).toEqual([...new Set(seen)].toSorted((a, b) => a - b));
  ending.abort();
  expect(await watching).toMatchObject({ code: "DT_RAFT_CANCELLED" });

  await cluster.lead(1);
  const counts = await until("a live read", async () => {
    const started = client.count.watch(undefined, { timeoutMs: 1000 });
    return next(started).then(
      () => ({ started }),
      () => null,
    );
  });
  await cluster.stop(2);
  await expect(counts.started.next()).rejects.toMatchObject({ code: "DT_RAFT_NO_LEADER" });
});

function inbox(runs: string[] = []) {
  return defineService({
    name: "inbox",
    state: () => new Map<string, string>(),
    methods: ({ write, read }) => ({
      put: write(z.string(), (texts, text, { caller }) => void texts.set(caller, text)),
      size: read(z.string().optional(), (texts) => (runs.push("size"), texts.size)),
      // It uses the caller only once there is a text.
      mine: read((texts, _, context) => {
        const text = texts.size === 0 ? "" : (texts.get(context.caller) ?? "none");
        if (text === "closed") {
          throw reject("CLOSED", "gone", { data: { by: context.caller } });
        }
        return text;
      }),
      large: read(z.int(), (_, length) => "x".repeat(length)),
    }),
  });
}

test("callers share an evaluation unless the read uses the caller", async () => {
  const runs: string[] = [];
  const Inbox = inbox(runs);
  const client = await (await Cluster.start(Inbox, 1)).connect(Inbox);
  const sizes = Array.from({ length: 50 }, (_, at) =>
    client.size.watch(undefined, { caller: `user:${at}` }),
  );
  const ann = client.mine.watch(undefined, { caller: "user:ann" });
  const bob = client.mine.watch(undefined, { caller: "user:bob" });
  expect(await Promise.all([next(ann), next(bob)])).toEqual(["", ""]);
  await Promise.all(sizes.map((each) => next(each)));
  runs.length = 0;
  await client.put("secret", { caller: "user:ann" });
  expect(new Set(await Promise.all(sizes.map((each) => next(each))))).toEqual(new Set([1]));
  expect(runs).toEqual(["size"]);
  expect([await next(ann), await next(bob)]).toEqual(["secret", "none"]);

  await client.put("closed", { caller: "user:ann" });
  await expect(ann.next()).rejects.toMatchObject({ code: "CLOSED", data: { by: "user:ann" } });
  await Promise.all(sizes.map((each) => each.return()));
  await client.put("open", { caller: "user:bob" });
  expect(await next(bob)).toBe("open");
  runs.length = 0;
  await client.put("again", { caller: "user:bob" });
  expect([await next(bob), runs]).toEqual(["again", []]);
});

test("a live read rejects a write, an invalid input, and what exceeds its limits", async () => {
  const Inbox = inbox();
  const client = await (await Cluster.start(Inbox, 1)).connect(Inbox);
  const LIMIT = { code: "DT_SERVICE_LIMIT" };
  // @ts-expect-error -- Only a read has `watch`.
  const ofWrite = (client.put.watch as typeof client.size.watch)("");
  await expect(ofWrite.next()).rejects.toMatchObject({ code: "DT_SERVICE_UNSUPPORTED" });
  await expect(client.large.watch(0.5).next()).rejects.toMatchObject({ code: "DT_SERVICE_INPUT" });
  expect(await next(client.large.watch((512 << 10) - 2))).toHaveLength((512 << 10) - 2);
  await expect(client.large.watch((512 << 10) - 1).next()).rejects.toMatchObject(LIMIT);
  await expect(client.size.watch("x".repeat(16 << 10)).next()).rejects.toMatchObject(LIMIT);
  const many = Array.from({ length: 9999 }, (_, at) => client.size.watch(String(at)));
  await Promise.all(many.map((each) => each.next()));
  await expect(client.size.watch("more").next()).rejects.toMatchObject(LIMIT);
  expect(await next(client.size.watch("0"))).toBe(0);
});

test("only a gateway names a caller, and a revoked permission ends a live read", async () => {
  const Inbox = inbox();
  const secret = parseScramSecret(await makeScramSecret("secret", { iterations: 4096 }));
  const trusted = { members: new Set(["scram:node"]), admins: new Set<string>() };
  const revoked = new Set<number>();
  const security: ClusterSecurity = {
    serverOptions: {
      auth: { mechanisms: [scramAuth(() => secret)] },
      authorize: (identity, command) => !revoked.has(command) && mayUse(identity, command, trusted),
    },
    clientOptions: { auth: scramCredentials("node", "secret") },
    isMember: ({ name }) => name === "node",
    isAdmin: () => false,
    hasAllPermissions: () => false,
  };
  const cluster = await Cluster.start(Inbox, 1, { security, gateways: ["scram:web"] });
  const web = await cluster.connect(Inbox, { user: "web", password: "secret" });
  const eve = await cluster.connect(Inbox, { user: "eve", password: "secret", ...TIMEOUT });
  const DENIED = { remoteCode: "DT_RPC_DENIED" };
  const asAnn = { caller: "scram:ann" };
  await web.put("secret", asAnn);
  expect(await web.mine(undefined, asAnn)).toBe("secret");
  await expect(eve.put("forged", asAnn)).rejects.toMatchObject({
    ...DENIED,
    mayHaveExecuted: false,
  });
  await expect(eve.mine(undefined, asAnn)).rejects.toMatchObject(DENIED);
  await expect(eve.mine.watch(undefined, asAnn).next()).rejects.toMatchObject(DENIED);

  const mine = eve.mine.watch();
  expect(await next(mine)).toBe("none");
  revoked.add(commandOf("inbox", "mine", Inbox.methods.mine));
  await eve.put("hello");
  await expect(mine.next()).rejects.toMatchObject(DENIED);
  await expect(eve.mine.watch().next()).rejects.toMatchObject(DENIED);
});
