// An application with its own state machines: a counter in memory, one in a file, and one in SQLite.
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import {
  failRequest,
  RaftClient,
  type EntryCursor,
  type Member,
  type StateMachine,
  type StateStore,
} from "@dt/raft";
import { freePorts } from "@dt/raft/testing/internal";
import type { ByteWriter } from "@dt/rpc";
import { QUICK, TIMEOUT_MS } from "@dt/test-kit";
import { onTestFinished } from "vitest";
import {
  ClusterAdmin,
  startNode,
  type GroupKind,
  type GroupParts,
  type NodeOptions,
  type OfflineKind,
  type RunningNode,
} from "../src/index.ts";

const INCREMENT = 256;

/** Takes no snapshots. An increment counts only at a feature level above 0, so a restore must keep the level. */
export class Counter implements StateMachine<number> {
  value = 0;

  applyBatch(entries: EntryCursor, results: number[]): void {
    while (entries.next()) {
      results.push(entries.level > 0 ? ++this.value : this.value);
    }
  }

  encodeResult = (value: number): Buffer => Buffer.from(String(value));
  decodeResult = (bytes: Buffer): number => Number(bytes.toString());
}

/** Writes its file only on `sync`, so a stopped replica's store lacks the latest entries. */
class StoredCounter extends Counter {
  readonly appliesAsync = true;
  readonly store: StateStore;

  constructor(file: string) {
    super();
    const [value, saved] = readStore(file);
    const records = new Map(saved);
    this.value = value;
    this.store = {
      load: () => Array.from(records, ([key, hex]) => [key, Buffer.from(hex, "hex")] as const),
      commit: (changes) =>
        changes.forEach((bytes, key) =>
          bytes === null ? records.delete(key) : records.set(key, bytes.toString("hex")),
        ),
      sync: () => writeFileSync(file, JSON.stringify([this.value, [...records]])),
    };
  }

  *streamSnapshot(): Generator<Buffer> {
    yield this.encodeResult(this.value);
  }

  async restoreSnapshot(chunks: AsyncIterable<Buffer>): Promise<void> {
    for await (const chunk of chunks) {
      this.value = this.decodeResult(chunk);
    }
  }
}

/** An open transaction holds the write lock, so a second instance fails until the first is closed. */
export class SqliteCounter extends Counter {
  readonly appliesAsync = true;
  readonly db: DatabaseSync;
  /** The next commit throws it. */
  failure: Error | null = null;

  constructor(directory: string) {
    super();
    this.db = new DatabaseSync(join(directory, "counter.db"));
    this.db.exec(`PRAGMA journal_mode = WAL;
      CREATE TABLE IF NOT EXISTS raft (key TEXT PRIMARY KEY, value BLOB)`);
    this.value = Number(this.db.prepare("PRAGMA user_version").get()?.["user_version"]);
  }

  readonly store: StateStore = {
    load: () =>
      this.db
        .prepare("SELECT * FROM raft")
        .all()
        .map(({ key, value }) => [key as string, value as Uint8Array] as const),
    begin: () => this.db.exec("BEGIN IMMEDIATE"),
    commit: (changes) => {
      if (this.failure !== null) {
        throw this.failure;
      }
      changes.forEach((value, key) =>
        this.db.prepare("REPLACE INTO raft VALUES (?, ?)").run(key, value),
      );
      this.db.exec(
        `DELETE FROM raft WHERE value IS NULL; PRAGMA user_version = ${this.value}; COMMIT`,
      );
    },
    sync: () => {},
  };

  *streamSnapshot(): Generator<Buffer> {
    yield this.encodeResult(this.value);
  }

  async restoreSnapshot(chunks: AsyncIterable<Buffer>): Promise<void> {
    for await (const chunk of chunks) {
      this.value = this.decodeResult(chunk);
    }
  }
}

export const sqlite: GroupKind<number> = (_groupId, _entry, { directory }) => {
  const counter = new SqliteCounter(directory);
  return { ...partsOf(counter), onReplicaClosed: () => counter.db.close() };
};

export function storeFile(dataDir: string, groupId: number): string {
  return `${dataDir}-${groupId}.json`;
}

export function readStore(file: string): [value: number, records: [string, string][]] {
  return existsSync(file) ? JSON.parse(readFileSync(file, "utf8")) : [0, []];
}

export function partsOf(stateMachine: Counter): GroupParts<number> {
  return {
    stateMachine,
    commands: (table, group) =>
      table.on(INCREMENT, (request, body, start, end) =>
        group.propose(0, body, start, end, {
          succeed: (value) => request.replyBytes(stateMachine.encodeResult(value)),
          fail: (error) => failRequest(request, error),
        }),
      ),
  };
}

export const stored: OfflineKind = (groupId, _entry, { dataDir }) => ({
  stateMachine: new StoredCounter(storeFile(dataDir, groupId)),
});

export async function newMembers(count: number): Promise<Member[]> {
  return (await freePorts(count)).map((port, at) => ({ nodeId: at + 1, host: "127.0.0.1", port }));
}

export interface Application {
  readonly admin: ClusterAdmin;
  readonly nodes: readonly RunningNode[];
  /** Adds one in a session, and resolves with the new value. */
  increment(groupId: number): Promise<number>;
  stop(): Promise<void>;
}

/** Starts the `running` nodes on the data directories `PREFIX-ID`. */
export async function startApplication(
  prefix: string,
  members: readonly Member[],
  running: readonly Member[] = members,
  kinds: Readonly<Record<string, GroupKind>> = {},
  options: Pick<NodeOptions, "deleteMovedReplicas" | "recovery"> = {},
): Promise<Application> {
  const start = ({ nodeId }: Member): Promise<RunningNode> => {
    const dataDir = `${prefix}-${nodeId}`;
    return startNode({
      clusterId: "shop",
      nodeId,
      members,
      dataDir,
      ...options,
      group: QUICK,
      storage: { segmentBytes: 8192 },
      kinds: {
        memory: () => partsOf(new Counter()),
        stored: (groupId) => partsOf(new StoredCounter(storeFile(dataDir, groupId))),
        sqlite,
        ...kinds,
      },
    });
  };
  const nodes = await Promise.all(running.map(start));
  const client = new RaftClient({ endpoints: running, timeoutMs: TIMEOUT_MS });
  const stop = async (): Promise<void> => {
    await client.close();
    await Promise.all(nodes.map((node) => node.close()));
  };
  onTestFinished(stop);
  // Only whole segments of a log are deleted, so the entries have to fill several.
  const pad = (writer: ByteWriter): void => writer.utf8("x".repeat(1000));
  const decode = (body: Buffer, from: number, to: number): number =>
    Number(body.toString("utf8", from, to));
  return {
    admin: new ClusterAdmin(client, { timeoutMs: TIMEOUT_MS }),
    nodes,
    increment: (groupId) => client.call(INCREMENT, groupId, pad, null, decode, { session: true }),
    stop,
  };
}
