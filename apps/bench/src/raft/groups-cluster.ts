import { mkdtempSync, rmSync } from "node:fs";
import { join } from "node:path";
import { KvClient } from "@dt/kv";
import { type Member, RaftClient } from "@dt/raft";
import { freePorts } from "@dt/raft/testing";
import { BenchChild } from "../harness/bench-child.ts";
import { pause } from "../harness/closed-loop.ts";
import type { GroupsServerOptions, GroupsView } from "./groups-server.ts";
import type { MemorySample } from "../harness/memory-sample.ts";

export interface GroupsClusterOptions {
  readonly nodes: number;
  readonly groups: number;
  readonly directory: string;
  readonly nodeFlags: readonly string[];
}

interface Server {
  readonly nodeId: number;
  readonly process: BenchChild;
  /** Without any group. */
  readonly emptyBytes: number;
}

/** Time for all groups to elect their first leaders. */
const ELECTION_MS = 120_000;
const LOOK_MS = 50;

/** Server processes that have the same groups, with their data in a directory that goes with them. */
export class GroupsCluster {
  readonly groups: number;
  readonly #scratch: string;
  #servers: Server[];
  readonly #client: RaftClient;
  /** By group id - 1. */
  readonly trees: readonly KvClient[];

  static async start(options: GroupsClusterOptions): Promise<GroupsCluster> {
    const { nodes, groups, directory, nodeFlags } = options;
    const scratch = mkdtempSync(join(directory, "dt-bench-"));
    const ports = await freePorts(nodes);
    const members = ports.map((port, i) => ({ nodeId: i + 1, host: "127.0.0.1", port }));
    const started = members.map(async ({ nodeId }) => {
      const path = join(scratch, String(nodeId));
      const given: GroupsServerOptions = { nodeId, members, path, groups };
      const flags = ["--expose-gc", ...nodeFlags];
      const process = new BenchChild("raft/groups-server", JSON.stringify(given), flags);
      const { heapBytes } = await process.next<MemorySample>();
      return { nodeId, process, emptyBytes: heapBytes };
    });
    return new GroupsCluster(groups, scratch, members, await Promise.all(started));
  }

  private constructor(
    groups: number,
    scratch: string,
    members: readonly Member[],
    servers: Server[],
  ) {
    this.groups = groups;
    this.#scratch = scratch;
    this.#servers = servers;
    const client = new RaftClient({ endpoints: members });
    this.#client = client;
    // The servers get the same requests, however many groups share them.
    this.trees = Array.from(
      { length: groups },
      (_, i) => new KvClient(client, { groupId: i + 1, joinPuts: false }),
    );
  }

  get pids(): number[] {
    return this.#servers.map(({ process }) => process.pid);
  }

  /** What a group adds to the memory of the server where that is most. */
  async heapBytesPerGroup(): Promise<number> {
    const added = this.#servers.map(async ({ process, emptyBytes }) => {
      const { heapBytes } = await process.ask<MemorySample>("memory");
      return (heapBytes - emptyBytes) / this.groups;
    });
    return Math.round(Math.max(...(await Promise.all(added))));
  }

  /** Waits until all servers know the same living leader of every group; resolves with the leaders by group id - 1. */
  async leaders(): Promise<readonly number[]> {
    const endMs = performance.now() + ELECTION_MS;
    for (;;) {
      const views = await Promise.all(
        this.#servers.map(({ process }) => process.ask<GroupsView>("view")),
      );
      const leaders = views[0]?.leaders ?? [];
      const living = new Set(this.#servers.map(({ nodeId }) => nodeId));
      const isLed = (leader: number, i: number): boolean =>
        living.has(leader) && views.every((view) => view.leaders[i] === leader);
      if (leaders.length === this.groups && leaders.every(isLed)) {
        return leaders;
      }
      if (performance.now() > endMs) {
        const waiting = leaders.filter((leader, i) => !isLed(leader, i)).length;
        throw new Error(`${waiting} of ${this.groups} groups have no leader`);
      }
      await pause(LOOK_MS);
    }
  }

  /** Ends a server's process as a crash does. */
  async kill(nodeId: number): Promise<void> {
    const killed = this.#servers.filter((server) => server.nodeId === nodeId);
    this.#servers = this.#servers.filter((server) => server.nodeId !== nodeId);
    await Promise.all(killed.map(({ process }) => process.stop()));
  }

  async close(): Promise<void> {
    await this.#client.close();
    await Promise.all(this.#servers.map(({ process }) => process.stop()));
    rmSync(this.#scratch, { recursive: true, force: true });
  }
}
