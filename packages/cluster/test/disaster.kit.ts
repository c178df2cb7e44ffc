import { rmSync } from "node:fs";
import { join } from "node:path";
import { KvClient } from "@dt/kv";
import { RaftClient, type Member, type RaftGroup } from "@dt/raft";
import { compactLogs, moveAndElect, QUICK, TIMEOUT_MS, until } from "@dt/test-kit";
import { scratchDirectory } from "@dt/test-kit/scratch";
import { onTestFinished } from "vitest";
import {
  applyRecovery,
  ClusterAdmin,
  planRecovery,
  restoreBackup,
  saveBackup,
  startNode,
  type NodeOptions,
  type RunningNode,
} from "../src/index.ts";
import { newMembers } from "./own-kinds.kit.ts";

/** Nodes in this process that stop and start one by one. */
export class Site {
  readonly members: readonly Member[];
  /** The code that each node has passed to `onFailed`. */
  readonly failures: Map<number, string> = new Map();
  options: Partial<NodeOptions> = {};
  readonly #directory = scratchDirectory();
  readonly #nodes = new Map<number, RunningNode>();

  constructor(members: readonly Member[]) {
    this.members = members;
    onTestFinished(() => this.stop());
  }

  static async start(count: number, options: Partial<NodeOptions> = {}): Promise<Site> {
    const site = new Site(await newMembers(count));
    site.options = options;
    await site.start(...site.members.map(({ nodeId }) => nodeId));
    return site;
  }

  /** Starts from a backup, and ages the config group. */
  static async aged(count: number): Promise<Site> {
    const site = await Site.start(count, {
      group: { ...QUICK, snapshotEveryEntries: 20, snapshotTailEntries: 0 },
      storage: { segmentBytes: 65_536, dropDelayMs: 0 },
    });
    const { members } = site;
    const file = join(site.#directory, "backup");
    await site.tree().put("filler", "");
    await site.replicated(1);
    await site.stop();
    await saveBackup(file, { dataDirs: members.map(({ nodeId }) => site.dataDir(nodeId)) });
    let history: string | undefined;
    for (const { nodeId } of members) {
      const dataDir = site.dataDir(nodeId);
      rmSync(dataDir, { recursive: true });
      ({ history } = await restoreBackup(file, {
        clusterId: "shop",
        nodeId,
        dataDir,
        members,
        history,
      }));
    }
    await site.start(...members.map(({ nodeId }) => nodeId));
    await site.age(1);
    return site;
  }

  /** Moves a tree of an aged site, causes elections, and compacts its log. */
  async age(groupId: number): Promise<void> {
    await using client = this.client();
    const voters = await moveAndElect(new ClusterAdmin(client, { timeoutMs: TIMEOUT_MS }), groupId);
    await compactLogs(
      this.tree(groupId, client),
      groupId,
      voters.map((id) => this.dataDir(id)),
    );
  }

  dataDir(nodeId: number): string {
    return join(this.#directory, String(nodeId));
  }

  node(nodeId: number): RunningNode {
    return this.#nodes.get(nodeId) as RunningNode;
  }

  group(nodeId: number, groupId: number): RaftGroup<never> | null {
    return this.node(nodeId).raft.group(groupId);
  }

  some(ids: readonly number[]): Member[] {
    return this.members.filter(({ nodeId }) => ids.includes(nodeId));
  }

  async start(...ids: number[]): Promise<void> {
    for (const nodeId of ids) {
      const node = await startNode({
        clusterId: "shop",
        nodeId,
        members: this.members,
        dataDir: this.dataDir(nodeId),
        group: QUICK,
        storage: { segmentBytes: 65_536 },
        onFailed: ({ code }) => this.failures.set(nodeId, code),
        ...this.options,
      });
      this.#nodes.set(nodeId, node);
    }
  }

  /** Without ids, stops all nodes. */
  async stop(...ids: number[]): Promise<void> {
    const nodes = [...this.#nodes].filter(([id]) => ids.length === 0 || ids.includes(id));
    nodes.forEach(([id]) => this.#nodes.delete(id));
    // Closing the server first prevents a transfer of leadership.
    await Promise.all(nodes.map(([, node]) => node.raft.close(0).then(() => node.close())));
  }

  client(endpoints: readonly Member[] = this.members): RaftClient {
    const client = new RaftClient({
      endpoints,
      timeoutMs: TIMEOUT_MS,
      rpc: { reconnectMaxMs: 200 },
    });
    onTestFinished(() => client.close());
    return client;
  }

  tree(groupId: number = 1, client: RaftClient = this.client()): KvClient {
    return new KvClient(client, { groupId, session: true });
  }

  admin(): ClusterAdmin {
    return new ClusterAdmin(this.client(), { timeoutMs: TIMEOUT_MS });
  }

  /** Waits until the replicas on these nodes have stored and applied the same entries. */
  async replicated(groupId: number, ids: number[] = [...this.#nodes.keys()]): Promise<void> {
    const indexes = (id: number): number[] => {
      const { appliedIndex = -1, durableIndex = -2 } = this.group(id, groupId)?.status() ?? {};
      return [appliedIndex, durableIndex];
    };
    await until("the replication", () => new Set(ids.flatMap(indexes)).size === 1);
  }

  /** Recovers on the first of the kept nodes. */
  async recover(keep: readonly number[], groups?: readonly number[]): Promise<void> {
    const options = { keep: this.some(keep), start: this.members, groups };
    await applyRecovery(await planRecovery(this.dataDir(keep[0] ?? 0), options));
  }
}
