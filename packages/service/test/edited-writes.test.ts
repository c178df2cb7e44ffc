import { randomUUID } from "node:crypto";
import { join } from "node:path";
import { createGroupClient, createStateMachine, RaftClient, RaftServer } from "@dt/raft";
import { DataDirectory } from "@dt/raft-log-file";
import { freePorts } from "@dt/raft/testing/internal";
import { addService, jsonService, ServiceError, Status, unary } from "@dt/rpc";
import { QUICK, seededIntegers, until } from "@dt/test-kit";
import { scratchDirectory } from "@dt/test-kit/scratch";
import { expect, onTestFinished, test } from "vitest";
import * as z from "zod";
import { defineService, reject } from "../src/index.ts";
import { Cluster, TIMEOUT } from "./cluster.kit.ts";

const IDS = [1, 2, 3];
const VERSIONS = 4;

type Row = { id: number; version: number; token: string; position: number };

/** Three nodes with their data on disk. */
interface Nodes {
  /** Without `isClean`, the node takes no snapshot. */
  stop(nodeId: number, isClean: boolean): Promise<void>;
  start(nodeId: number, version: number): Promise<void>;
  lead(nodeId: number): Promise<void>;
  add(id: number): Promise<Row>;
  /** Reads from the leader. */
  rows(): Promise<Row[]>;
}

/** Each version stores other values, and rejects other ids after it has stored them. */
function add(version: number, id: number, store: (row: Row) => void, count: number, error: Error) {
  const row = { id, version, token: randomUUID(), position: count };
  store(row);
  if (id % (version + 3) === 0) {
    throw error;
  }
  return row;
}

/** Each version also starts from another state. */
const initial = (version: number) => ({ rows: new Map<number, Row>(), [`field ${version}`]: 0 });
const addInMemory = (
  version: number,
  { rows }: { rows: Map<number, Row> },
  id: number,
  error: Error,
) => add(version, id, (row) => rows.set(id, row), rows.size, error);

const inMemory = (version: number) =>
  defineService({
    name: "rows",
    state: () => initial(version),
    methods: ({ write, read }) => ({
      add: write(z.int(), (state, id) => addInMemory(version, state, id, reject("NO"))),
      rows: read(({ rows }) => [...rows.values()]),
    }),
  });

const inDatabase = (version: number): ReturnType<typeof inMemory> =>
  defineService({
    name: "rows",
    database: "sqlite",
    migrations: ["CREATE TABLE rows (id, version, token, position)"],
    methods: ({ write, read }) => ({
      add: write(z.int(), (db, id) => {
        const store = (row: Row) =>
          db.run("INSERT INTO rows VALUES (?, ?, ?, ?)", ...Object.values(row));
        return add(version, id, store, db.all`SELECT 1 FROM rows`.length, reject("NO"));
      }),
      rows: read((db) => db.all<Row>`SELECT * FROM rows`),
    }),
  });

async function serviceNodes(define: typeof inMemory): Promise<Nodes> {
  const cluster = await Cluster.start(define(0), 3);
  const client = await cluster.connect(define(0));
  return {
    stop: (nodeId, isClean) => (isClean ? cluster.stop(nodeId) : cluster.crash(nodeId)),
    start: (nodeId, version) => cluster.run(nodeId, define(version)),
    lead: (nodeId) => cluster.lead(nodeId),
    add: (id) => client.add(id),
    rows: () => client.rows(),
  };
}

async function machineNodes(): Promise<Nodes> {
  const Rows = jsonService("Rows", { add: unary<number, Row>(), rows: unary<void, Row[]>() });
  const directory = scratchDirectory();
  const members = (await freePorts(3)).map((port, at) => ({
    nodeId: at + 1,
    host: "127.0.0.1",
    port,
  }));
  const running = new Map<number, { data: DataDirectory; server: RaftServer }>();
  const raft = new RaftClient({ endpoints: members, ...TIMEOUT });
  const client = createGroupClient(Rows, raft, { groupId: 1, session: true });
  const nodes: Nodes = {
    async stop(nodeId, isClean) {
      const node = running.get(nodeId);
      running.delete(nodeId);
      await (isClean ? null : node?.server.group(1)?.close());
      await node?.server.close();
      await node?.data.close();
    },
    async start(nodeId, version) {
      const identity = { clusterId: "rows", nodeId };
      const data = await DataDirectory.open({ ...identity, path: join(directory, String(nodeId)) });
      const server = new RaftServer({ ...identity, members }, { logger: null });
      running.set(nodeId, { data, server });
      const stateMachine = createStateMachine({
        state: initial(version),
        apply: (state, id: number) =>
          addInMemory(version, state, id, new ServiceError(Status.invalid, "NO", "rejected")),
      });
      const storage = { log: data.log(1), snapshots: data.snapshots(1) };
      await server.addGroup({ groupId: 1, stateMachine, options: QUICK, ...storage });
      addService(server.commands(1), Rows, {
        add: stateMachine.write,
        rows: () => stateMachine.read(({ rows }) => [...rows.values()]),
      });
      await server.listen();
    },
    async lead(nodeId) {
      await until(`node ${nodeId} to lead`, async () => {
        const groups = [...running.values()].map(({ server }) => server.group(1)!);
        await Promise.allSettled(groups.map((group) => group.transferLeadership(nodeId)));
        return running.get(nodeId)?.server.group(1)?.isLeader;
      });
    },
    add: (id) => client.add(id),
    rows: () => client.rows(),
  };
  onTestFinished(async () => {
    await raft.close();
    await Promise.all(IDS.map((nodeId) => nodes.stop(nodeId, true)));
  });
  await Promise.all(IDS.map((nodeId) => nodes.start(nodeId, 0)));
  return nodes;
}

test.for([
  ["createStateMachine", machineNodes],
  ["state in memory", () => serviceNodes(inMemory)],
  ["a database", () => serviceNodes(inDatabase)],
] as const)(
  "with %s, every replica keeps the acknowledged writes through edits, rollbacks, crashes and failovers",
  async ([, startNodes]) => {
    const below = seededIntegers();
    const nodes = await startNodes();
    const acknowledged: Row[] = [];
    let lastId = 0;
    const write = () =>
      nodes.add(++lastId).then(
        (row) => void (acknowledged[row.position] = row),
        (error: Error) => expect(error.message).toContain("NO"),
      );
    const restart = async (ids: number[], isClean: boolean) => {
      await Promise.all(ids.map((nodeId) => nodes.stop(nodeId, isClean)));
      await Promise.all(ids.map((nodeId) => nodes.start(nodeId, below(VERSIONS))));
    };
    const steps = [
      () => restart([1 + below(3)], true),
      () => restart([1 + below(3)], false),
      () => restart(IDS, false),
      () => nodes.lead(1 + below(3)),
    ];
    for (let round = 0; round < 12; round++) {
      await write();
      await Promise.all([write(), write(), write(), steps[round < 4 ? 3 - round : below(4)]!()]);
    }
    expect(new Set(acknowledged.map(({ version }) => version)).size).toBeGreaterThan(1);
    for (const nodeId of IDS) {
      await nodes.lead(nodeId);
      expect(await nodes.rows()).toEqual(acknowledged);
    }
  },
);
