import { existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { KvClient, KvStateMachine, addKvCommands } from "@dt/kv";
import { connect, type TopicQueue } from "@dt/mq";
import {
  MemoryLog,
  RaftClient,
  RaftServer,
  type Member,
  type RaftGroup,
  type RaftLog,
  type SnapshotStore,
} from "@dt/raft";
import { RECORD_HEADER_BYTES, recordLength, storedBytes } from "@dt/raft/internal";
import { adoptCopy, DataDirectory, nodeFileSystem } from "@dt/raft-log-file";
import { readIdentity } from "@dt/raft-log-file/internal";
import { freePorts } from "@dt/raft/testing/internal";
import { RecordingReader } from "@dt/rpc/internal";
import type { Cluster } from "@dt/server";
import { prepareCluster } from "@dt/server/internal";
import { scratchDirectory } from "@dt/test-kit/scratch";
import { beforeEach, describe, expect, onTestFinished, test, vi } from "vitest";
import { membersOf, restore } from "../restored.kit.ts";
import { dt } from "../run-dt.kit.ts";
import { listPhotos } from "./kept-albums.ts";
import { type Hold, listHolds, serveHolds } from "./kept-holds.ts";
import { searchNotes } from "./kept-notes.ts";
import { book, serveSeats, STATES } from "./kept-seats.ts";
import { readServices, SERVICE_SETTINGS } from "./kept-services.ts";
import { readTree } from "./kept-tree.ts";
import { readLevel3, ROUNDS } from "./level-3.ts";
import { readLevel4 } from "./level-4.ts";
import { readLevel5 } from "./level-5.ts";
import { readLevel6 } from "./level-6.ts";
import { drawTickets, readLevel7 } from "./level-7.ts";
import { LOW_LEVELS, readLowLevel } from "./low-levels.ts";
import { unpackDirectory } from "./packed-directory.ts";
import { SummingMachine } from "./summing-machine.ts";

/** A folder for each version of the stored formats, named by the release or commit that wrote it: see make-data.ts. */
const RELEASED = fileURLToPath(new URL("../../../test/released/", import.meta.url));
const versions = readdirSync(RELEASED, { withFileTypes: true }).filter((each) =>
  each.isDirectory(),
);

describe.each(versions.map(({ name }) => name))("what %s stored", (version) => {
  const stored = (name: string): string => join(RELEASED, version, name);
  const expectedTree = (): unknown => JSON.parse(readFileSync(stored("tree.json"), "utf8"));

  test("a node's directory opens whole", async () => {
    const directory = await unpacked(stored("node.gz"));
    expect(await treeIn(directory)).toEqual(expectedTree());
  });

  test("the logs of many groups open with what is in their journal only", async () => {
    const directory = await unpacked(stored("groups.gz"));
    const { sums } = JSON.parse(readFileSync(stored("groups.json"), "utf8")) as { sums: number[] };
    const { server, data } = await openServer(directory);
    const machines = sums.map(() => new SummingMachine());
    for (const [index, stateMachine] of machines.entries()) {
      const groupId = index + 1;
      const log = data.log(groupId, { segmentBytes: 16_384 });
      await untilReadable(await server.addGroup({ groupId, stateMachine, log }));
    }
    expect(data.recovered).not.toBeNull();
    expect(machines.map(({ sum }) => sum)).toEqual(sums);
  });

  test.each(["export.yaml", "export.json"])("%s is imported with the same values", async (name) => {
    const { kv, endpoints } = await serveTree(new MemoryLog(), undefined);
    const args = ["kv", "import", stored(name), "--endpoints", endpoints];
    expect(await dt(args)).toMatchObject({ code: 0 });
    expect(await valuesIn(kv)).toEqual({
      "app/counter": "200",
      "app/db/host": "10.0.0.5",
      "app/db/port": "5433",
      "app/flags/a": "true",
      "app/names/Grüße 你好": "📦",
      "app/once": "2",
      "app/texts/empty": "",
      "app/texts/lines": "first\nsecond\n",
      "app/texts/zeros": "007",
    });
  });

  test("a recording has its calls and responses", async () => {
    const reader = await RecordingReader.open(stored("calls.recording"));
    const bodies: string[] = [];
    for (let next = await reader.next(); next !== null; next = await reader.next()) {
      bodies.push(next.body.toString());
    }
    await reader.close();
    expect([bodies, reader.unreadBytes]).toEqual([
      ["one", "one!", "two", "two!", "three", "three!"],
      0,
    ]);
  });
});

const BEFORE_1_0 = versions.map(({ name }) => name).filter((name) => !/^[1-9]\d*\./u.test(name));

test.each(BEFORE_1_0)("a snapshot file of %s restores a cluster", async (version) => {
  const cluster = await prepareNode();
  await restore(
    join(RELEASED, version, "snapshot.file"),
    cluster,
    cluster.clusterId,
    cluster.directory,
  );
  await cluster.start();
  await cluster.waitUntilServing();
  const read = await dt(["kv", "get", "app/db/host", "--endpoints", cluster.endpoints]);
  expect(read.stdout).toContain("10.0.0.5");
});

describe.each(["a21dfb20", "2cc2ba62", "0.3.0", "b04252e8", "0.4.0", "0.5.0", "0.6.0", "1.0.0"])(
  "the services of %s",
  (version) => {
    const stored = (name: string): string => join(RELEASED, version, name);
    const expected = JSON.parse(readFileSync(stored("services.json"), "utf8")) as Record<
      string,
      unknown
    >;
    const level3 = existsSync(stored("level-3.json"))
      ? (JSON.parse(readFileSync(stored("level-3.json"), "utf8")) as {
          madeMs: number;
          state: object;
        })
      : undefined;

    // Results, retry delays and audit records expire, so the node's clock continues where the data ends.
    beforeEach(() => {
      if (level3 !== undefined) {
        const shift = `const{now}=Date,start=now();Date.now=()=>now()-start+${level3.madeMs}`;
        vi.stubEnv("NODE_OPTIONS", `--import=data:text/javascript,${shift}`);
      }
      return () => void vi.unstubAllEnvs();
    });

    async function expectLevel3(cluster: Cluster): Promise<void> {
      if (level3 !== undefined) {
        expect(await readLevel3(cluster)).toMatchObject(level3.state);
        for (const round of ROUNDS) {
          await expectJobsToContinue(cluster, `jobs-${round}`, level3.madeMs);
        }
      }
    }

    async function expectLevel4(cluster: Cluster): Promise<void> {
      if (existsSync(stored("level-4.json"))) {
        const state = JSON.parse(readFileSync(stored("level-4.json"), "utf8")) as object;
        expect(await readLevel4(cluster)).toMatchObject(state);
        await using mq = await connect(cluster.endpoints, { timeoutMs: 60_000 });
        for (const round of ROUNDS) {
          const queue = mq.topic<string>(`history-${round}`).queue("index");
          expect(await runJobs(queue, 2)).toEqual(["promoted", "last edit"]);
        }
      }
    }

    test("a node with history, leases, releases, permissions, topics and queues opens whole", async () => {
      const cluster = await startPacked(stored("services.gz"));
      expect(await readServices(cluster)).toMatchObject(expected);
      await expectLevel3(cluster);
      await expectLevel4(cluster);
    });

    test("a backup is verified and restored", async () => {
      const file = stored("services.backup");
      expect(await dt(["backup", "verify", file])).toMatchObject({ code: 0 });
      const cluster = await prepareNode();
      const identity = ["--data", cluster.node(1).dataDir, "--node", "1"];
      const members = ["--cluster", cluster.clusterId, "--members", membersOf(cluster)];
      expect(await dt(["backup", "restore", file, ...identity, ...members])).toMatchObject({
        code: 0,
      });
      await cluster.start();
      await cluster.waitUntilServing();
      // A restore gives keys new revisions, and keeps no history.
      const { history: _, ...restored } = expected;
      expect(await readServices(cluster)).toMatchObject(restored);
      await expectLevel3(cluster);
      await expectLevel4(cluster);
    });
  },
);

describe.each(["0.3.0", "b04252e8", "0.4.0", "0.5.0", "0.6.0", "1.0.0"])(
  "the replicated services of %s",
  (version) => {
    async function expectBookings(
      state: (typeof STATES)[number],
      directory: string,
    ): Promise<void> {
      const json = readFileSync(join(RELEASED, version, `seats-${state}.json`), "utf8");
      await using replica = await serveSeats(state, directory);
      expect(await book(replica, "cleo")).toEqual([
        ...(JSON.parse(json) as string[]),
        expect.stringMatching(/^3 cleo /u),
      ]);
    }

    test.each(STATES)("a state in %s opens and accepts writes", async (state) => {
      await expectBookings(state, await unpacked(join(RELEASED, version, `seats-${state}.gz`)));
    });

    test("a lost database is rebuilt with the same times and random values", async () => {
      const directory = await unpacked(join(RELEASED, version, "seats-sqlite.gz"));
      rmSync(join(directory, "2", "state"), { recursive: true });
      await expectBookings("sqlite", directory);
    });
  },
);

describe.each(["0.4.0", "0.5.0", "0.6.0", "1.0.0"])("the logged effects of %s", (version) => {
  const stored = (name: string): string => join(RELEASED, version, name);

  test.each(["kept", "lost"])(
    "open with a %s database, and the overdue timer runs",
    async (database) => {
      const holds = JSON.parse(readFileSync(stored("holds.json"), "utf8")) as Hold[];
      expect(holds.map(({ expiredBy }) => expiredBy)).toEqual(["timer:", null]);
      const directory = await unpacked(stored("holds.gz"));
      if (database === "lost") {
        rmSync(join(directory, "2", "state"), { recursive: true });
      }
      await using replica = await serveHolds(directory);
      await expect
        .poll(() => listHolds(replica))
        .toEqual(holds.map((hold) => ({ ...hold, expiredBy: "timer:" })));
      // An upgrade, a migration, effects and their parts.
      const { entries } = await replica.node.raft.group(2)!.entries(1, 1 << 20);
      expect(new Set(entries.map(({ bizType }) => bizType))).toEqual(new Set([0, 1, 3, 4]));
    },
  );
});

describe.each(["0.5.0", "0.6.0", "1.0.0"])("feature level 5 of %s", (version) => {
  const stored = (name: string): string => join(RELEASED, version, name);
  const expected = (name: string): object => JSON.parse(readFileSync(stored(name), "utf8"));

  test.each(["logs", "snapshots"])("a recovered node opens from its %s", async (source) => {
    const cluster = await startPacked(stored(`level-5-${source}.gz`));
    expect(await readLevel5(cluster)).toMatchObject(expected("level-5.json"));
  });

  test("a lost database is rebuilt from the segments of a migration", async () => {
    const directory = await unpacked(stored("albums.gz"));
    rmSync(join(directory, "2", "state"), { recursive: true });
    expect(await listPhotos(directory)).toEqual(expected("albums.json"));
  });
});

describe.each(["0.6.0", "1.0.0"])("feature level 6 of %s", (version) => {
  const stored = (name: string): string => join(RELEASED, version, name);

  test.each(["logs", "snapshots"])("a recovered node opens from its %s", async (source) => {
    const cluster = await startPacked(stored(`level-6-${source}.gz`));
    expect(await readLevel6(cluster)).toMatchObject(
      JSON.parse(readFileSync(stored("level-6.json"), "utf8")),
    );
  });

  test("a lost database is rebuilt from an import, without its file", async () => {
    const directory = await unpacked(stored("notes.gz"));
    rmSync(join(directory, "2", "state"), { recursive: true });
    expect(await searchNotes(directory)).toEqual([{ name: "fruit" }]);
  });

  test("a recording has its metadata", async () => {
    const reader = await RecordingReader.open(stored("calls.recording"));
    onTestFinished(() => reader.close());
    expect(await reader.next()).toMatchObject({ metadata: { text: "one" } });
  });
});

describe("feature level 7 of 1.0.0", () => {
  const stored = (name: string): string => join(RELEASED, "1.0.0", name);
  const expected = (name: string): object => JSON.parse(readFileSync(stored(name), "utf8"));

  test.each(["logs", "snapshots"])("a node opens from its %s", async (source) => {
    const cluster = await startPacked(stored(`level-7-${source}.gz`));
    expect(await readLevel7(cluster)).toMatchObject(expected("level-7.json"));
  });

  test("a state machine has the random values that its writes have logged", async () => {
    expect(await drawTickets(await unpacked(stored("tickets.gz")), ["cleo"])).toEqual({
      ...expected("tickets.json"),
      cleo: expect.any(Number),
    });
  });
});

test("a single node of 0.6.0 refuses to start without members, and then opens with them", async () => {
  const path = await unpacked(join(RELEASED, "0.6.0", "node.gz"));
  const { clusterId, nodeId } = (await readIdentity(nodeFileSystem, path))!;
  {
    await using data = await DataDirectory.open({ path, clusterId, nodeId });
    const listen = { host: "127.0.0.1", port: 1 };
    await using server = new RaftServer({ clusterId, nodeId, members: [], listen });
    const storage = { log: data.log(1), snapshots: data.snapshots(1) };
    await expect(
      server.addGroup({ groupId: 1, stateMachine: new KvStateMachine(), ...storage }),
    ).rejects.toThrow("start this release once with the earlier list");
  }
  const tree = JSON.parse(readFileSync(join(RELEASED, "0.6.0", "tree.json"), "utf8"));
  expect(await treeIn(path)).toEqual(tree);
});

test.each(LOW_LEVELS)("a node that maxLevel held at %i opens, and its jobs run", async (level) => {
  const stored = join(RELEASED, "0.6.0", `max-level-${level}`);
  const cluster = await startPacked(`${stored}.gz`);
  expect(await readLowLevel(cluster)).toEqual(JSON.parse(readFileSync(`${stored}.json`, "utf8")));
  await using mq = await connect(cluster.endpoints, { timeoutMs: 60_000 });
  const queue = mq.topic<string>("jobs").queue("mail");
  await Promise.all([0, 1].map((offset) => queue.runNow({ partition: 0, offset })));
  expect((await runJobs(queue, 2)).toSorted()).toEqual(["delayed", "postponed"]);
});

describe("the bundles of a21dfb20", () => {
  const stored = (name: string): string => join(RELEASED, "a21dfb20", name);

  test("the logs of many groups open with the entries that are in bundles only", async () => {
    const path = await unpacked(stored("bundles.gz"));
    const { sums } = JSON.parse(readFileSync(stored("bundles.json"), "utf8")) as { sums: number[] };
    expect(readdirSync(path)).toContain("bundles");
    await using data = await DataDirectory.open({ path, clusterId: "bundles", nodeId: 1 });
    const found: number[] = [];
    for (const at of sums.keys()) {
      const log = data.log(at + 1, { segmentBytes: 65_536 });
      found.push(await sumOf(log));
      await log.close();
    }
    expect(found).toEqual(sums);
    expect(readdirSync(path)).not.toContain("bundles");
  });
});

/** The stored unique id, priorities and key limit decide which jobs run next. */
async function expectJobsToContinue(
  cluster: Cluster,
  topic: string,
  timestampMs: number,
): Promise<void> {
  await using mq = await connect(cluster.endpoints, { timeoutMs: 60_000 });
  const queue = mq.topic<string>(topic).queue("render");
  const { outcome } = await queue.send("again", { id: "report", unique: "ignore", timestampMs });
  await queue.resume();
  expect([outcome, await runJobs(queue, 3)]).toEqual(["ignored", ["urgent", "normal", "low"]]);
}

async function runJobs(queue: TopicQueue<string, string>, count: number): Promise<string[]> {
  const order: string[] = [];
  await using worker = queue.worker();
  await worker.run(({ value }) => {
    if (order.push(value) === count) {
      void worker.close();
    }
  });
  return order;
}

/** Starts a node on a packed data directory. */
async function startPacked(file: string): Promise<Cluster> {
  const cluster = await prepareNode();
  const { dataDir } = cluster.node(1);
  unpackDirectory(readFileSync(file), dataDir);
  await adoptCopy(dataDir);
  const clusterId = (await readIdentity(nodeFileSystem, dataDir))?.clusterId ?? "";
  writeFileSync(
    join(cluster.directory, "cluster.json"),
    JSON.stringify({
      clusterId,
      nodes: [{ nodeId: 1, host: "127.0.0.1", port: cluster.node(1).port }],
    }),
  );
  const renamed = await prepareNode(cluster.directory);
  await renamed.start();
  await renamed.waitUntilServing();
  return renamed;
}

async function prepareNode(directory = scratchDirectory()): Promise<Cluster> {
  const cluster = await prepareCluster({ directory, nodeCount: 1, settings: SERVICE_SETTINGS });
  onTestFinished(() => cluster.close());
  return cluster;
}

async function sumOf(log: RaftLog): Promise<number> {
  const { firstIndex, lastIndex } = await log.open();
  const machine = new SummingMachine();
  for (let index = firstIndex; index <= lastIndex;) {
    for (const { bytes, lastIndex: last } of await log.read(index, lastIndex, 1 << 20)) {
      for (let at = 0; at < bytes.length; at += storedBytes(recordLength(bytes, at))) {
        if (recordLength(bytes, at) === RECORD_HEADER_BYTES + 4) {
          machine.add(bytes.readInt32BE(at + RECORD_HEADER_BYTES));
        }
      }
      index = last + 1;
    }
  }
  return machine.sum;
}

/** Unpacked is copied, and a copy has to be adopted. */
async function unpacked(file: string): Promise<string> {
  const directory = scratchDirectory();
  unpackDirectory(readFileSync(file), directory);
  await adoptCopy(directory);
  return directory;
}

async function openServer(
  path: string,
): Promise<{ server: RaftServer; data: DataDirectory; member: Member }> {
  const identity = await readIdentity(nodeFileSystem, path);
  const { clusterId = "", nodeId = 0 } = identity ?? {};
  const data = await DataDirectory.open({ path, clusterId, nodeId });
  onTestFinished(() => data.close());
  return { ...(await startServer(clusterId, nodeId)), data };
}

async function startServer(
  clusterId: string,
  nodeId: number,
): Promise<{ server: RaftServer; member: Member }> {
  const [port = 0] = await freePorts(1);
  const member = { nodeId, host: "127.0.0.1", port };
  const server = new RaftServer({ clusterId, nodeId, members: [member], listen: member });
  onTestFinished(() => server.close());
  return { server, member };
}

async function treeIn(directory: string): Promise<object[]> {
  const { server, data, member } = await openServer(directory);
  const { kv } = await serve(server, member, data.log(1), data.snapshots(1));
  return readTree(kv);
}

async function serveTree(
  log: RaftLog,
  snapshots: SnapshotStore | undefined,
): Promise<{ kv: KvClient; endpoints: string }> {
  const { server, member } = await startServer("empty", 1);
  return serve(server, member, log, snapshots);
}

async function serve(
  server: RaftServer,
  member: Member,
  log: RaftLog,
  snapshots: SnapshotStore | undefined,
): Promise<{ kv: KvClient; endpoints: string }> {
  const stateMachine = new KvStateMachine();
  const group = await server.addGroup({ groupId: 1, stateMachine, log, snapshots });
  addKvCommands(server.commands(1), group, stateMachine);
  await server.listen();
  const raft = new RaftClient({ endpoints: [member] });
  onTestFinished(() => raft.close());
  return { kv: new KvClient(raft, { groupId: 1 }), endpoints: `${member.host}:${member.port}` };
}

async function valuesIn(kv: KvClient): Promise<Record<string, string>> {
  const { entries } = await kv.list("", { recursive: true });
  const values = entries.flatMap(({ key, node }) =>
    node.kind === "value" ? [[key, node.value.toString()] as const] : [],
  );
  return Object.fromEntries(values);
}

function untilReadable(group: RaftGroup<number>): Promise<void> {
  return new Promise((ready) => {
    const ask = (): void => group.read({ ready, fail: () => setTimeout(ask, 10) });
    ask();
  });
}
