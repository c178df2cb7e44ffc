// The recoveries in the guides of services and queues, and the other tools on a service's database.
import {
  cpSync,
  globSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { ClusterAdmin, startNode, type RunningNode } from "@dt/cluster";
import { KvClient } from "@dt/kv";
import { connect as connectQueue } from "@dt/mq";
import { addBroker, startBroker } from "@dt/mq/broker";
import { RaftClient } from "@dt/raft";
import { freePorts } from "@dt/raft/testing/internal";
import { connect, defineService, serve } from "@dt/service";
import { compactLogs, moveAndElect, QUICK, TIMEOUT_MS, until } from "@dt/test-kit";
import { scratchDirectory } from "@dt/test-kit/scratch";
import { expect, onTestFinished, test } from "vitest";
import { dt as run, DtProcess } from "./run-dt.kit.ts";

const PATIENT = { timeoutMs: TIMEOUT_MS };
const NOTE = "x".repeat(1000);
const Shop = defineService({
  name: "shop",
  database: "sqlite",
  migrations: ["CREATE TABLE orders (id INTEGER PRIMARY KEY, note TEXT)"],
  methods: ({ write }) => ({
    add: write((db) =>
      Number(db.run(`INSERT INTO orders (note) VALUES ('${NOTE}')`).lastInsertRowid),
    ),
  }),
});

/** Three nodes, whose data directories are named by their ids. */
async function site(clusterId: string) {
  const cwd = scratchDirectory();
  const members = (await freePorts(3)).map((port, at) => ({
    nodeId: at + 1,
    host: "127.0.0.1",
    port,
  }));
  const named = members.map(({ nodeId, host, port }) => `${nodeId}=${host}:${port}`);
  const attempt = (line: string, ...more: string[]) => run([...line.split(" "), ...more], { cwd });
  const dt = async (line: string, ...more: string[]): Promise<string> => {
    const { code, stdout, stderr } = await attempt(line, ...more);
    expect(code === 0 ? "" : `${line}: ${stdout}${stderr}`).toBe("");
    return stdout;
  };
  const confirmed = async (line: string): Promise<string> =>
    dt(line, "--confirm", /--confirm "(.*)"/u.exec((await attempt(line)).stdout)?.[1] ?? "");
  return {
    cwd,
    endpoints: members.map(({ host, port }) => `${host}:${port}`).join(),
    named,
    attempt,
    dt,
    confirmed,
    options: (nodeId: number, name = String(nodeId)) => ({
      clusterId,
      nodeId,
      members,
      dataDir: join(cwd, name),
      logger: { debug() {}, info() {}, warn() {}, error() {} },
      group: { ...QUICK, snapshotEveryEntries: 20, snapshotTailEntries: 10 },
      storage: { segmentBytes: 8192 },
    }),
    restore: async (file: string): Promise<void> => {
      const line = `backup restore ${file} --cluster ${clusterId} --members ${named.join()} -o json`;
      const { history } = JSON.parse(await dt(`${line} --node 1 --data 1`));
      await dt(`${line} --node 2 --data 2 --history ${history}`);
      await dt(`${line} --node 3 --data 3 --history ${history}`);
    },
    recover: () => confirmed(`log recover 1 --keep ${named[0]} --start ${named.join(" --start ")}`),
  };
}

function replicated(nodes: readonly RunningNode<unknown>[], id: number): Promise<unknown> {
  const applied = () => nodes.map(({ raft }) => raft.group(id)?.status().appliedIndex);
  return until("the replication", () => new Set(applied()).size === 1);
}

function overwrite(file: string, at: number): void {
  writeFileSync(file, readFileSync(file).fill(0xff, at, at + 64));
}

test("the tools save, verify, recover and repair a service whose rows are only in its database", async () => {
  const { cwd, endpoints, options, attempt, dt, confirmed, restore, recover } = await site("shop");
  let count = 0;
  /** Starts the nodes, and adds one row. */
  const start = async (ids: readonly number[], prefix: string, durability: "fsync" | "os") => {
    const served = await Promise.all(
      ids
        .map((id) => options(id, prefix + id))
        .map((each) => serve(Shop, { ...each, storage: { ...each.storage, durability } })),
    );
    const nodes = served.map(({ node }) => node);
    const shop = await connect(Shop, endpoints, PATIENT);
    const close = async () =>
      void (await Promise.all([shop, ...served].map((each) => each[Symbol.asyncDispose]())));
    onTestFinished(close);
    const add = async (): Promise<void> => {
      expect(await shop.add()).toBe(++count);
      await replicated(nodes, 2);
    };
    await add();
    return { nodes, add, close };
  };
  /** Adds rows until each log has compacted all that it had at the start. */
  const age = async (ids: readonly number[], prefix = ""): Promise<void> => {
    // A tool that appends entries may create a segment of the default size, which these rows never fill.
    // A change of durability ends that segment.
    await (await start(ids, prefix, "os")).close();
    const { nodes, add, close } = await start(ids, prefix, "fsync");
    const index = (nodes[0]?.raft.group(2)?.status().lastIndex ?? 0) + 20;
    const isCompacted = async ({ raft }: RunningNode<unknown>) =>
      raft
        .group(2)
        ?.entries(index, 1)
        .then(
          (read) => read.release(),
          ({ code }) => code === "DT_RAFT_COMPACTED",
        );
    // These rows have no time limit, because each waits for the disks.
    for (let row = 0; row < 60; row++) {
      await add();
    }
    // Compacted entries stay readable until they expire from memory.
    await until("the compaction", async () => {
      await add();
      return (await Promise.all(nodes.map(isCompacted))).every(Boolean);
    });
    await close();
  };
  await age([1, 2, 3], "old");
  const state = (name: string, file = ""): string => {
    const parent = join(cwd, name, "2/state");
    return join(parent, readdirSync(parent)[0] ?? "", file);
  };
  await dt("log verify old1 old2 old3");
  overwrite(state("old1", "state.db"), 8 * 4096);
  writeFileSync(state("old2", "outvoted"), "7");
  expect(await attempt("log verify old1 old2 old3")).toMatchObject({
    code: 1,
    stdout: expect.stringMatching(
      /old1\/2 .*is corrupt.*\n.*old2\/2 .*differs.*\n.*old3\/2 .*good/u,
    ),
  });
  expect(await attempt("backup save bad.backup --data old1 --data old2")).toMatchObject({
    code: 1,
  });
  overwrite(state("old1", "state.db"), 0);
  expect((await attempt("log verify old1")).stdout).toContain("not a database");
  await dt("backup save shop.backup --data old1 --data old2 --data old3");
  expect(readdirSync(state("old3"))).toEqual(["state.db"]);

  await restore("shop.backup");
  await age([1, 2, 3]);
  expect(await recover()).not.toContain("empty");
  cpSync(state("1", "state.db"), join(cwd, "stale.db"));
  await age([1]);

  // The database covers a corrupt entry, so no row is lost.
  const log = join(cwd, "1/2/log");
  const segments = readdirSync(log)
    .filter((name) => name.endsWith(".log"))
    .toSorted();
  const segment = join(log, segments.at(-2) ?? "");
  overwrite(segment, readFileSync(segment).indexOf(NOTE));
  expect(await dt("log verify 1")).toContain("no longer needed");
  await confirmed("log repair 1 --keep-whole");
  {
    await using node = await serve(Shop, options(1));
    await using shop = await connect(Shop, node.endpoint, PATIENT);
    expect(await shop.add()).toBe(count + 1);
    expect(await dt("log verify 1")).not.toContain("database");
  }

  cpSync(join(cwd, "stale.db"), state("1", "state.db"));
  expect((await attempt("log verify 1")).stdout).toContain("the database lacks entries");
  readdirSync(state("1")).forEach((file) => rmSync(state("1", file)));
  expect(await dt("log verify 1")).toContain("no snapshot or database");
  expect(await recover()).toContain("unusable here");
});

test("a backup takes a group from its whole log if state.db is corrupt, unreadable or no database", async () => {
  const { cwd, endpoints, options, dt, restore } = await site("shop");
  const add = async (prefix: string): Promise<number> => {
    const served = await Promise.all([1, 2, 3].map((id) => serve(Shop, options(id, prefix + id))));
    await using shop = await connect(Shop, endpoints, PATIENT);
    const id = await shop.add();
    await replicated(
      served.map(({ node }) => node),
      2,
    );
    await Promise.all(served.map((each) => each.close()));
    return id;
  };
  await add("old");
  const [file = ""] = globSync(join(cwd, "old1/2/state/*/state.db"));
  overwrite(file, readFileSync(file).indexOf(NOTE) & ~4095);
  await dt("backup save shop.backup --data old1 --allow-incomplete");
  const other = file.replace("old1", "old2");
  const changes = [
    () => mkdirSync(`${other}-wal`),
    () => (rmSync(`${other}-wal`, { recursive: true }), writeFileSync(other, NOTE)),
    () => (rmSync(other), mkdirSync(other)),
  ];
  for (const [at, change] of changes.entries()) {
    change();
    expect((await dt("log verify old2")).includes("cannot read")).toBe(at === 0);
    await dt(`backup save ${at}.backup --data old2 --allow-incomplete`);
  }
  await restore("shop.backup");
  expect(await add("")).toBe(2);
});

test("an embedded broker keeps its jobs through a restore and a recovery", async () => {
  const { cwd, endpoints, named, options, dt, restore, recover } = await site("embedded");
  /** Finishes the oldest job, and adds another. */
  const work = async (address: string, expected: number): Promise<void> => {
    await using mq = await connectQueue(address, PATIENT);
    const queue = mq.topic<number>("jobs").queue("q");
    const worker = queue.worker();
    const values: number[] = [];
    await worker.run(({ value }) => (values.push(value), void worker.close()));
    expect(values).toEqual([expected]);
    await queue.send(expected + 1);
  };
  {
    await using broker = await startBroker({ temporary: true });
    await using mq = await connectQueue(broker.endpoints, PATIENT);
    await mq.createTopic("jobs");
    await mq.topic<number>("jobs").queue("q").send(1);
    await dt(`backup save dt.backup --messages all --endpoints ${broker.endpoints}`);
  }
  await dt(`backup restore dt.backup --data one --cluster embedded --node 1 --members ${named[0]}`);
  {
    await using broker = await startBroker({ dataDir: join(cwd, "one") });
    await work(broker.endpoints, 1);
  }

  await restore("dt.backup");
  const start = async (nodeId: number) => {
    const storage = { segmentBytes: 8192, dropDelayMs: 0 };
    const node = await startNode({ ...options(nodeId), storage, setup: addBroker });
    onTestFinished(() => node.close());
    return node;
  };
  const nodes = await Promise.all([1, 2, 3].map(start));
  for (let job = 1; job < 10; job++) {
    await work(endpoints, job);
  }
  await using raft = new RaftClient({ endpoints, ...PATIENT });
  const admin = new ClusterAdmin(raft, PATIENT);
  await Promise.all(
    nodes[0]!.raft
      .groups()
      .map(({ groupId }) => groupId)
      .filter((id) => id > 1)
      .map((id) => moveAndElect(admin, id)),
  );
  await moveAndElect(admin, 1);
  await compactLogs(new KvClient(raft, { groupId: 1, session: true }), 1, [options(1).dataDir]);
  await Promise.all(nodes[0]!.raft.groups().map(({ groupId }) => replicated(nodes, groupId)));
  await Promise.all(nodes.map((node) => node.close()));
  await recover();
  await start(1);
  await work(endpoints, 10);
});

test("a recovery does not take a node without data for a survivor", async () => {
  const { cwd, endpoints, options, attempt } = await site("new");
  const members = options(1).members.map(({ nodeId: id, ...address }) => ({ id, ...address }));
  const advertise = { host: "127.0.0.1", port: members[0]?.port };
  const config = { cluster: { id: "new", members }, node: { id: "auto" }, advertise, dataDir: "1" };
  writeFileSync(join(cwd, "server.yaml"), JSON.stringify(config));
  const server = new DtProcess(["server", "--config", "server.yaml"], { cwd });
  await expect
    .poll(() => server.stdout + server.stderr)
    .toContain("waiting for all initial members");
  const { stderr } = await attempt(`cluster recover --endpoints ${endpoints} --timeout 1s`);
  expect(stderr).toContain("no node with data responds");
});
