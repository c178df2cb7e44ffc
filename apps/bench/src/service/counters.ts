// One application, in three styles: with dt/service, with the typed API of dt/rpc and dt/raft, and by hand. All validate the same JSON with zod.
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import {
  createStateMachine,
  type EntryCursor,
  failRequest,
  type Member,
  RaftServer,
  type StateStore,
} from "@dt/raft";
import { DataDirectory } from "@dt/raft-log-file";
import {
  addService,
  type ByteWriter,
  type JsonMethod,
  jsonService,
  RpcServer,
  unary,
} from "@dt/rpc";
import { defineService, serve } from "@dt/service";
import * as z from "zod";
import { sqliteStore } from "../raft/sqlite-rows.ts";

export type State = "none" | "memory" | "sqlite";

export interface Input {
  readonly key: string;
  readonly amount: number;
}

export interface CountersOptions {
  readonly state: State;
  readonly style: "service" | "typed" | "handWritten";
  readonly nodeId: number;
  readonly members: readonly Member[];
  readonly directory: string;
  /** Several shards have one replica each. Default 1. */
  readonly shards?: number | undefined;
}

export const ADD = 256;
export const GET = 257;
export const GROUP = 2;
export const TABLE = "CREATE TABLE counters (key TEXT PRIMARY KEY, value INTEGER) WITHOUT ROWID";
export const UPSERT =
  "INSERT INTO counters VALUES (?, ?) ON CONFLICT DO UPDATE SET value = value + excluded.value RETURNING value";
const INPUT = z.object({ key: z.string(), amount: z.int() });
const name = "counters";

type Counting = JsonMethod<Input, Input, number, false, false>;
const counting: Counting = unary(INPUT).returns<number>();
export const COUNTERS: ReturnType<typeof jsonService<Record<"add" | "get", Counting>>> =
  jsonService(name, { add: counting, get: counting });

export function writeJson(writer: ByteWriter, value: unknown): void {
  writer.utf8(JSON.stringify(value));
}

export function readJson(body: Buffer, start: number, end: number): unknown {
  return JSON.parse(body.toString("utf8", start, end));
}

function addTo(counters: Map<string, number>, { key, amount }: z.infer<typeof INPUT>): number {
  const value = (counters.get(key) ?? 0) + amount;
  counters.set(key, value);
  return value;
}

export async function serveWithLayer({
  state,
  nodeId,
  members,
  directory,
  shards = 1,
}: CountersOptions): Promise<void> {
  const node = { nodeId, members, dataDir: join(directory, String(nodeId)) };
  if (state === "none") {
    const service = defineService({
      name,
      methods: ({ call }) => ({ add: call(INPUT, ({ amount }) => amount) }),
    });
    const { host, port } = members[0] as Member;
    await serve(service, { listen: { host, port } });
  } else if (state === "memory") {
    const service = defineService({
      name,
      state: () => new Map<string, number>(),
      methods: ({ write, read }) => ({
        add: write(INPUT, addTo),
        get: read(INPUT, (counters, { key }) => counters.get(key) ?? 0),
      }),
    });
    await serve(service, node);
  } else {
    const service = defineService({
      name,
      database: state,
      migrations: [TABLE],
      shards,
      shardBy: "key",
      methods: ({ write }) => ({
        add: write(INPUT, (db, { key, amount }) => db.get(UPSERT, key, amount)?.["value"]),
      }),
    });
    await serve(service, { ...node, replicas: shards > 1 ? 1 : undefined });
  }
}

async function openNode({
  nodeId,
  members,
  directory,
}: CountersOptions): Promise<{ data: DataDirectory; server: RaftServer }> {
  const node = { clusterId: name, nodeId };
  const data = await DataDirectory.open({ ...node, path: join(directory, String(nodeId)) });
  const server = new RaftServer({ ...node, members });
  return { data, server };
}

export async function serveTyped(options: CountersOptions): Promise<void> {
  const { state, members } = options;
  if (state === "none") {
    const server = new RpcServer();
    server.addService(COUNTERS, { add: ({ amount }) => amount, get: () => 0 });
    const { host, port } = members[0] as Member;
    await server.listen({ host, port });
    return;
  }
  const { data, server } = await openNode(options);
  const stateMachine = createStateMachine({ state: new Map(), apply: addTo });
  await server.addGroup({ groupId: GROUP, log: data.log(GROUP), stateMachine });
  addService(server.commands(GROUP), COUNTERS, {
    add: stateMachine.write,
    get: ({ key }) => stateMachine.read((counters) => counters.get(key) ?? 0),
  });
  await server.listen();
}

export async function serveByHand(options: CountersOptions): Promise<void> {
  const { state, members } = options;
  if (state === "none") {
    const server = new RpcServer();
    server.commands.on(ADD, (request, body, start, end) =>
      request.reply(writeJson, INPUT.parse(readJson(body, start, end)).amount),
    );
    const { host, port } = members[0] as Member;
    await server.listen({ host, port });
    return;
  }
  const counters = new Map<string, number>();
  let add = (input: z.infer<typeof INPUT>): number => addTo(counters, input);
  let storage: { appliesAsync: true; store: StateStore } | null = null;
  if (state === "sqlite") {
    const db = new DatabaseSync(join(options.directory, `${options.nodeId}.db`));
    storage = { appliesAsync: true, store: sqliteStore(db) };
    db.exec(TABLE);
    const upsert = db.prepare(UPSERT);
    add = ({ key, amount }) => upsert.get(key, amount)?.["value"] as number;
  }
  const { data, server } = await openNode(options);
  await server.addGroup<number>({
    groupId: GROUP,
    log: data.log(GROUP),
    stateMachine: {
      ...storage,
      applyBatch(entries: EntryCursor, results: number[]) {
        while (entries.next()) {
          results.push(
            add(readJson(entries.buf, entries.start, entries.end) as z.infer<typeof INPUT>),
          );
        }
      },
      encodeResult: (value) => Buffer.from(String(value)),
      decodeResult: (bytes) => Number(String(bytes)),
    },
    commands(commands, group) {
      commands.on(ADD, (request, body, start, end) => {
        INPUT.parse(readJson(body, start, end));
        group.propose(0, body, start, end, {
          succeed: (value) => request.reply(writeJson, value),
          fail: (error) => failRequest(request, error),
        });
      });
      commands.on(GET, (request, body, start, end) => {
        const { key } = INPUT.parse(readJson(body, start, end));
        group.read({
          ready: () => request.reply(writeJson, counters.get(key) ?? 0),
          fail: (error) => failRequest(request, error),
        });
      });
    },
  });
  await server.listen();
}
