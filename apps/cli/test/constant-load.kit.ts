import { KvClient } from "@dt/kv";
import { RaftClient } from "@dt/raft";
import type { Cluster } from "@dt/server";
import { expect } from "vitest";

/** Continuously writes to and reads from groups, with a client that was given only the initial nodes. */
export class ConstantLoad {
  readonly failures: unknown[] = [];
  readonly #counts = new Map<number, number>();
  readonly #raft: RaftClient;
  readonly #loops = new Map<number, Promise<void>>();
  readonly #ended = new Set<number>();

  constructor({ nodes }: Cluster, timeoutMs: number) {
    this.#raft = new RaftClient({ endpoints: [...nodes], timeoutMs });
  }

  begin(groupId: number): void {
    this.#loops.set(groupId, this.#run(groupId));
  }

  /** Resolves when the last call has completed. */
  async end(groupId: number): Promise<void> {
    this.#ended.add(groupId);
    await this.#loops.get(groupId);
  }

  async close(): Promise<void> {
    await Promise.all([...this.#loops.keys()].map((groupId) => this.end(groupId)));
    await this.#raft.close();
  }

  get groups(): readonly number[] {
    return [...this.#counts].filter(([, count]) => count > 0).map(([groupId]) => groupId);
  }

  async #run(groupId: number): Promise<void> {
    const tree = new KvClient(this.#raft, { groupId });
    for (let count = 1; !this.#ended.has(groupId); count++) {
      try {
        await tree.put("count", String(count));
        expect(await tree.get("count")).toMatchObject({ value: Buffer.from(String(count)) });
        this.#counts.set(groupId, count);
      } catch (error) {
        this.failures.push({ groupId, count, error });
      }
    }
  }
}
