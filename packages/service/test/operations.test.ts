import { globSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { Readable } from "node:stream";
import { deserialize, serialize } from "node:v8";
import {
  ClusterAdmin,
  type ClusterSecurity,
  GroupAdmin,
  restoreBackup,
  saveBackup,
  mayUse,
} from "@dt/cluster";
import { RaftClient } from "@dt/raft";
import { freePorts } from "@dt/raft/testing/internal";
import {
  type AuthIdentity,
  makeScramSecret,
  parseScramSecret,
  scramAuth,
  scramCredentials,
} from "@dt/rpc";
import { QUICK, until } from "@dt/test-kit";
import { scratchDirectory } from "@dt/test-kit/scratch";
import { describe, expect, test } from "vitest";
import * as z from "zod";
import { defineService, serviceKind } from "../src/index.ts";
import { serviceStatus } from "../src/internal.ts";
import { loadSqlite } from "../src/sqlite/connection.ts";
import { Cluster, TIMEOUT } from "./cluster.kit.ts";
import { seatsInMemory, seatsInDatabase, VARIANTS } from "./seats.kit.ts";

const SMALL_LOG = {
  group: { ...QUICK, snapshotEveryEntries: 10, snapshotTailEntries: 0, tailBytes: 1 },
  storage: { segmentBytes: 32_768 },
};
const DIFFERS = "replica differs from the majority";

for (const { state, seats } of VARIANTS) {
  describe(`state in ${state}`, () => {
    const Seats = seats();

    test("a new node replaces a lost one, and receives the state as a snapshot", async () => {
      const cluster = await Cluster.start(Seats, 3, SMALL_LOG);
      const client = await cluster.connect(Seats);
      await until("a compacted log", async () => {
        await client.book({ seat: await client.count(), user: "x".repeat(2000) });
        const reads = [1, 2].map((nodeId) => cluster.group(nodeId)?.entries(1, 1));
        return (await Promise.allSettled(reads.map((read) => Promise.resolve(read)))).every(
          ({ status }) => status === "rejected",
        );
      });
      const count = await client.count();
      await cluster.replace(3, 4, Seats);
      await cluster.lead(4);
      expect(await client.book({ seat: -1, user: "ann" })).toBe(count + 1);
    });

    test("a service that began on one node gets a replica on each of two added nodes", async () => {
      const cluster = await Cluster.start(Seats, 1);
      const client = await cluster.connect(Seats);
      await client.book({ seat: 1, user: "ann" });
      await using raft = new RaftClient({ endpoints: cluster.endpoints });
      for (const [at, port] of (await freePorts(2)).entries()) {
        const nodeId = at + 2;
        await cluster.run(nodeId, Seats, { members: [], listen: `127.0.0.1:${port}` });
        await new ClusterAdmin(raft, TIMEOUT).addNode({ nodeId, host: "127.0.0.1", port });
      }
      await new ClusterAdmin(raft, TIMEOUT).widen();
      await cluster.lead(3);
      expect(cluster.group(3)?.configuration.voters).toEqual([1, 2, 3]);
      expect(await client.count()).toBe(1);
    });

    test.each(["running", "stopped"])("a backup of %s nodes restores every write", async (kind) => {
      const cluster = await Cluster.start(Seats, 1, SMALL_LOG);
      const client = await cluster.connect(Seats);
      for (let seat = 0; seat < 25; seat++) {
        await client.book({ seat, user: "ann" });
      }
      const file = join(scratchDirectory(), "backup");
      if (kind === "running") {
        await saveBackup(file, {
          endpoints: [{ host: "127.0.0.1", port: cluster.nodes.get(1)!.node.port }],
        });
      } else {
        await cluster.stopAll();
        await saveBackup(file, {
          dataDirs: [cluster.dataDir(1)],
          kinds: { seats: serviceKind(Seats) },
        });
      }
      const [port = 0] = await freePorts(1);
      const restored = new Cluster([port], {});
      const members = [{ nodeId: 1, host: "127.0.0.1", port }];
      await restoreBackup(file, {
        clusterId: "seats",
        nodeId: 1,
        members,
        dataDir: restored.dataDir(1),
      });
      await restored.run(1, Seats);
      expect(await (await restored.connect(Seats)).book({ seat: 99, user: "bob" })).toBe(26);
    });
  });
}

test("with logins, a method sees its caller, and only administrators change the cluster", async () => {
  const secret = parseScramSecret(await makeScramSecret("secret", { iterations: 4096 }));
  const trusted = { members: new Set(["scram:node"]), admins: new Set(["scram:admin"]) };
  const isMember = ({ name }: AuthIdentity) => name === "node";
  const security: ClusterSecurity = {
    serverOptions: {
      auth: { mechanisms: [scramAuth(() => secret)] },
      authorize: (identity, command) => mayUse(identity, command, trusted),
    },
    clientOptions: { auth: scramCredentials("node", "secret") },
    isMember,
    isAdmin: ({ name }) => name === "admin",
    hasAllPermissions: isMember,
  };
  const Seats = seatsInMemory();
  const cluster = await Cluster.start(Seats, 3, { security });
  const client = await cluster.connect(Seats, { user: "ann", password: "secret" });
  await client.book({ seat: 1, user: "" });
  expect(await client.owner(1)).toBe("scram:ann");
  await expect(cluster.connect(Seats)).rejects.toThrow("DT_RPC_UNAUTHENTICATED");
  await using raft = new RaftClient({
    endpoints: cluster.endpoints,
    rpc: { auth: scramCredentials("ann", "secret") },
  });
  await expect(new GroupAdmin(raft).remove(2)).rejects.toThrow("DT_RPC_DENIED");
});

test("the database is deleted with its group", async () => {
  const Seats = seatsInDatabase();
  const cluster = await Cluster.start(Seats, 1);
  await (await cluster.connect(Seats)).book({ seat: 1, user: "ann" });
  const files = () => globSync("**/state.db*", { cwd: cluster.directory });
  expect(files()).not.toEqual([]);
  await using raft = new RaftClient({ endpoints: cluster.endpoints });
  await new GroupAdmin(raft, TIMEOUT).remove(2);
  await expect.poll(files).toEqual([]);
});

test("a replica whose database was edited reports it once", async () => {
  const Seats = seatsInDatabase();
  const cluster = await Cluster.start(Seats, 3);
  const client = await cluster.connect(Seats);
  await client.book({ seat: 1, user: "ann" });
  await cluster.settled();
  const [path = ""] = globSync(join(cluster.dataDir(2), "**/state.db"));
  const db = new (loadSqlite().DatabaseSync)(path);
  db.exec("UPDATE seats SET user = 'eve'");
  db.close();
  await client.book({ seat: 2, user: "bob" });
  await until(() => cluster.group(2)?.status().divergedIndex !== 0);
  const reports = [1, 2, 3].map(
    (nodeId) => cluster.logs.get(nodeId)?.filter(({ message }) => message === DIFFERS).length,
  );
  expect(reports).toEqual([0, 1, 0]);

  await cluster.stop(3);
  await using raft = new RaftClient({ endpoints: cluster.endpoints });
  const status = await new ClusterAdmin(raft, TIMEOUT).status();
  const replicas = [
    { nodeId: 1, problem: "", report: { appliedMigrations: 1, pending: [], divergedIndex: 0 } },
    { nodeId: 2, problem: expect.stringContaining("differs from the majority") as unknown },
    { nodeId: 3, problem: "the node does not respond", report: null },
  ];
  expect(await serviceStatus(raft, status, TIMEOUT.timeoutMs)).toMatchObject([
    { name: "seats", shards: [{ shard: 0, groupId: 2, replicas }] },
  ]);
});

test("a write to state in memory that throws has changed nothing", async () => {
  const List = defineService({
    name: "list",
    state: () => [] as number[],
    methods: ({ write, read }) => ({
      half: write(z.int(), (list, value) => {
        list.push(value);
        throw new Error("too late");
      }),
      size: read((list) => list.length),
    }),
  });
  const cluster = await Cluster.start(List, 1);
  await cluster.nodes.get(1)?.ready(TIMEOUT);
  const client = await cluster.connect(List);
  await expect(client.half(1)).rejects.toMatchObject({
    code: "DT_SERVICE_FAILED",
    mayHaveExecuted: false,
  });
  expect(await client.size()).toBe(0);
});

test("a leader that is found to differ while its group is quiescent transfers leadership", async () => {
  const Line = defineService({
    name: "line",
    state: () => [] as string[],
    methods: ({ write, read }) => ({
      join: write(z.string(), (line, name) => void line.push(name)),
      first: read((line) => line[0] ?? ""),
    }),
  });
  const cluster = await Cluster.start(Line, 3);
  const client = await cluster.connect(Line);
  await client.join("ann");
  // The next comparison then follows ten seconds after the first one.
  await pause(2000);
  const { stateMachine } = [1, 2, 3].map((id) => cluster.group(id)!).find((g) => g.isLeader)!;
  const [progress] = deserialize(stateMachine.takeSnapshot!(7).next(4096)!) as [string];
  await stateMachine.restoreSnapshot!(Readable.from([serialize([progress, ["wrong"]])]), 7);
  await client.join("bob");
  await until(() =>
    [1, 2, 3].some((nodeId) => (cluster.group(nodeId)?.status().divergedIndex ?? 0) > 0),
  );
  expect(await client.first()).toBe("ann");
});
