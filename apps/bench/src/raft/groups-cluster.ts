import { join } from "node:path";
import { KvClient } from "@dt/kv";
import { type Member, RaftClient } from "@dt/raft";
import { freePorts } from "@dt/raft/testing/internal";
import { BenchChild } from "../harness/bench-child.ts";
import type { GroupsServerOptions, GroupsView } from "./groups-server.ts";
import type { MemorySample } from "../harness/memory-sample.ts";
import { createScratch, type Scratch } from "../harness/scratch.ts";
import { poll } from "../harness/wait.ts";

export interface GroupsClusterOptions {
  readonly nodes: number;
  readonly groups: number;
  readonly directory: string;
  readonly nodeFlags: readonly string[];
}

interface Server {
  readonly nodeId: number;
  readonly process: BenchChild;
  /** The heap size before any group was added. */
  readonly emptyBytes: number;
}

/** Time for all groups to elect their first leaders. */
const ELECTION_MS = 120_000;
const POLL_MS = 50;

/** Server processes that host the same groups, with their data in a temporary directory. */
export class GroupsCluster {
  readonly groups: number;
  readonly #scratch: Scratch;
  #servers: Server[];
  readonly #client: RaftClient;
  /** Indexed by group ID - 1. */
  readonly trees: readonly KvClient[];

  static async start(options: GroupsClusterOptions): Promise<GroupsCluster> {
    const { nodes, groups, directory, nodeFlags } = options;
    const scratch = createScratch(directory);
    const ports = await freePorts(nodes);
    const members = ports.map((port, i) => ({ nodeId: i + 1, host: "127.0.0.1", port }));
    const started = members.map(async ({ nodeId }) => {
      const path = join(scratch.path, String(nodeId));
      const given: GroupsServerOptions = { nodeId, members, path, groups };
      const flags = ["--expose-gc", ...nodeFlags];
      const process = new BenchChild("raft/groups-server", given, flags);
      const { heapBytes } = await process.next<MemorySample>();
      return { nodeId, process, emptyBytes: heapBytes };
    });
    return new GroupsCluster(groups, scratch, members, await Promise.all(started));
  }

  private constructor(
    groups: number,
    scratch: Scratch,
    members: readonly Member[],
    servers: Server[],
  ) {
    this.groups = groups;
    this.#scratch = scratch;
    this.#servers = servers;
    const client = new RaftClient({ endpoints: members });
    this.#client = client;
    // Disable joining, so that the servers get the same requests regardless of the number of groups.
    this.trees = Array.from(
      { length: groups },
      (_, i) => new KvClient(client, { groupId: i + 1, joinPuts: false }),
    );
  }

  get pids(): number[] {
    return this.#servers.map(({ process }) => process.pid);
  }

  /** Returns the heap bytes per group on the server where that is highest. */
  async heapBytesPerGroup(): Promise<number> {
    const added = this.#servers.map(async ({ process, emptyBytes }) => {
      const { heapBytes } = await process.ask<MemorySample>("memory");
      return (heapBytes - emptyBytes) / this.groups;
    });
    return Math.round(Math.max(...(await Promise.all(added))));
  }

  /**
   * Waits until all servers agree on a live leader for every group. Resolves with the leaders, indexed by group ID - 1.
   */
  leaders(): Promise<readonly number[]> {
    return poll<readonly number[]>(ELECTION_MS, POLL_MS, async () => {
      const views = await Promise.all(
        this.#servers.map(({ process }) => process.ask<GroupsView>("view")),
      );
      const leaders = views[0]?.leaders ?? [];
      const living = new Set(this.#servers.map(({ nodeId }) => nodeId));
      const isLed = (leader: number, i: number): boolean =>
        living.has(leader) && views.every((view) => view.leaders[i] === leader);
      const waiting = leaders.filter((leader, i) => !isLed(leader, i)).length;
      return leaders.length === this.groups && waiting === 0
        ? leaders
        : new Error(`${waiting} of ${this.groups} groups have no leader`);
    });
  }

  /** Kills a server's process, like a crash. */
  async kill(nodeId: number): Promise<void> {
    const killed = this.#servers.filter((server) => server.nodeId === nodeId);
    this.#servers = this.#servers.filter((server) => server.nodeId !== nodeId);
    await Promise.all(killed.map(({ process }) => process.stop()));
  }

  async close(): Promise<void> {
    await this.#client.close();
    await Promise.all(this.#servers.map(({ process }) => process.stop()));
    this.#scratch.remove();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}
