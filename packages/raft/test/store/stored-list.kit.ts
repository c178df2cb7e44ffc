import { type FiberGen, sleep } from "@dt/fiber";
import type { EntryCursor, GroupOptions, StateStore } from "../../src/index.ts";
import { withChanges } from "../../testing/group/register-store.ts";
import { GroupCluster, ListMachine } from "../node/group-cluster.ts";

interface Contents {
  readonly items: readonly string[];
  readonly records: ReadonlyMap<string, Buffer>;
}

/** A database that outlives its state machines. */
export class ListDatabase {
  committed: Contents = { items: [], records: new Map() };
  synced: Contents = this.committed;
  calls: string[] = [];
  /** How long `applyBatch` takes. */
  applyMs = 1;
  rollsBack = true;
  /** Runs before each call, and may delay or fail it. */
  before: (call: string) => unknown = () => {};

  async call(name: string): Promise<void> {
    this.calls.push(name);
    await this.before(name);
  }

  /** Blocks the calls of this name until the returned function is called. */
  block(name: string): () => void {
    const { promise, resolve } = Promise.withResolvers<void>();
    this.before = (call) => (call === name ? promise : null);
    return resolve;
  }
}

/** Applies in a fiber. */
class StoredList extends ListMachine {
  readonly appliesAsync = true;
  readonly store: StateStore;
  readonly #db: ListDatabase;

  constructor(db: ListDatabase) {
    super();
    this.#db = db;
    this.items = [...db.committed.items];
    this.store = {
      load: () => db.committed.records,
      commit: async (changes) => {
        await db.call("commit");
        db.committed = {
          items: [...this.items],
          records: withChanges(db.committed.records, changes),
        };
      },
      ...(db.rollsBack && { rollback: () => void (this.items = [...db.committed.items]) }),
      sync: async () => {
        await db.call("sync");
        db.synced = db.committed;
      },
    };
  }

  override *applyBatch(entries: EntryCursor, results: number[]): FiberGen<void> {
    yield* sleep(this.#db.applyMs);
    super.applyBatch(entries, results);
  }

  async *streamSnapshot(): AsyncGenerator<Buffer> {
    try {
      for (const item of this.#db.committed.items) {
        yield Buffer.from(item);
        await this.#db.call("read");
      }
    } finally {
      this.#db.calls.push("snapshot end");
    }
  }

  override async restoreSnapshot(chunks: AsyncIterable<Buffer>): Promise<void> {
    this.items = [];
    for await (const chunk of chunks) {
      this.items.push(chunk.toString());
      this.#db.committed = { ...this.#db.committed, items: [...this.items] };
      await this.#db.call("restore");
    }
  }
}

export class StoredCluster extends GroupCluster {
  readonly databases: Map<number, ListDatabase> = new Map();

  constructor(size: number, options: GroupOptions = {}) {
    super(size, {
      snapshotEveryEntries: 2,
      snapshotTailEntries: 0,
      tailBytes: 1,
      ...options,
    });
    this.keepSnapshots();
  }

  db(id: number): ListDatabase {
    const db = this.databases.get(id) ?? new ListDatabase();
    this.databases.set(id, db);
    return db;
  }

  override async start(...ids: number[]): Promise<void> {
    for (const id of ids.length > 0 ? ids : this.nodes.map((node) => node.id)) {
      this.makeMachine = () => new StoredList(this.db(id));
      await super.start(id);
    }
  }

  override async stop(id: number): Promise<void> {
    await Promise.all([super.stop(id), this.run(500)]);
  }

  /** The leader's id, whether or not it can serve requests; 0 if there is none. */
  get leaderId(): number {
    return this.nodes.find(({ group }) => group?.status().role === "leader")?.id ?? 0;
  }

  get term(): number {
    return Math.max(...this.nodes.map(({ group }) => group?.status().term ?? 0));
  }

  /** Writes to the current leader every 100 ms. Returns the distinct outcomes. */
  async writeFor(ms: number): Promise<string[]> {
    const outcomes = [];
    for (let passed = 0; passed < ms; passed += 100) {
      const group = this.nodes[this.leaderId - 1]?.group;
      if (group) {
        outcomes.push(this.propose(group, "x"));
      }
      await this.run(100);
    }
    await this.run(100);
    return [...new Set(outcomes.map(({ text }) => text.replace(/ \d+/u, "")))].toSorted();
  }

  /** Writes the items, and leaves time for a sync and a compaction. */
  async write(...items: string[]): Promise<void> {
    const { group } = await this.leader();
    const writes = items.map((item) => this.propose(group, item));
    await this.runUntil("the writes", () => writes.every(({ text }) => text.startsWith("result")));
    await this.run(2000);
  }
}
