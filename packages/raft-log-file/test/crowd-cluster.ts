import { setTimeout as pause } from "node:timers/promises";
import {
  type EntryCursor,
  RaftError,
  type RaftGroup,
  RaftServer,
  type StateMachine,
} from "@dt/raft";
import { freePorts } from "@dt/raft/testing";
import { expect, onTestFinished } from "vitest";
import { DataDirectory } from "../src/directory/data-directory.ts";
import { FaultyDisk, NOTHING_SURVIVES } from "../src/testing/index.ts";

/** More than a crowd needs. */
export const GROUP_IDS: readonly number[] = Array.from({ length: 80 }, (_, i) => i + 1);
export const PATIENCE = { timeout: 60_000, interval: 10 } as const;
const TIMING = { electionTimeoutMinMs: 1500, electionTimeoutMaxMs: 3000, heartbeatMs: 250 };
const CLOCK = {
  nowMs: () => performance.now(),
  setTimer: (atMs: number, fn: () => void) => setTimeout(fn, Math.max(0, atMs - performance.now())),
};

/** The other groups must not notice. */
function onFailed(error: RaftError): never {
  throw error;
}

/** Keeps the numbers that were written, in order. */
export class Numbers implements StateMachine<number> {
  readonly values: number[] = [];
  isAwaited = false;
  isBroken = false;

  applyBatch(entries: EntryCursor, results: number[]): void {
    while (entries.next()) {
      if (this.isBroken) {
        throw new Error("a mistake of the program");
      }
      results.push(this.values.push(entries.buf.readUInt32BE(entries.start)));
    }
  }
}

/** A server with all groups, on a disk in memory that outlives it. */
export class CrowdNode {
  disk: FaultyDisk = new FaultyDisk();
  running: { readonly server: RaftServer; readonly data: DataDirectory } | null = null;
  readonly groups = new Map<number, RaftGroup<number>>();
  readonly #nodeId: number;
  readonly #ports: readonly number[];

  constructor(nodeId: number, ports: readonly number[]) {
    this.#nodeId = nodeId;
    this.#ports = ports;
  }

  get cruising(): number {
    return this.running?.server.cruisingGroups ?? 0;
  }

  machine(groupId: number): Numbers {
    return this.groups.get(groupId)?.stateMachine as Numbers;
  }

  async start(): Promise<void> {
    const { disk } = this;
    disk.keepsOperations = false;
    disk.latency = { clock: CLOCK, delayMs: ({ kind }) => (kind === "sync" ? 2 : 0) };
    const identity = { clusterId: "crowd", nodeId: this.#nodeId };
    const data = await DataDirectory.open(
      { path: "/data", ...identity },
      {
        fileSystem: disk,
        lock: () => Promise.resolve({ release: () => Promise.resolve() }),
        journal: { hotFlushes: 16, fileBytes: 1 << 20 },
      },
    );
    const members = this.#ports.map((port, i) => ({ nodeId: i + 1, host: "127.0.0.1", port }));
    const server = new RaftServer({ ...identity, members, stores: data.peers });
    this.running = { server, data };
    await Promise.all(GROUP_IDS.map((groupId) => this.add(groupId)));
    await server.listen();
  }

  async add(groupId: number): Promise<void> {
    const { server, data } = this.running as NonNullable<CrowdNode["running"]>;
    const log = data.log(groupId, { segmentBytes: 64 << 10 });
    const served = { groupId, stateMachine: new Numbers(), log, options: TIMING, onFailed };
    this.groups.set(groupId, await server.addGroup(served));
  }

  async stop(): Promise<void> {
    const { running } = this;
    this.running = null;
    this.groups.clear();
    await running?.server.close(0);
    await running?.data.close();
  }

  /** What the disk has synced at this moment is all that the next start finds. */
  async losePower(): Promise<void> {
    const left = this.disk.clone().crash(NOTHING_SURVIVES);
    await this.stop();
    this.disk = left;
  }
}

/** Three nodes whose groups have one write under way each. */
export class CrowdCluster {
  readonly nodes: readonly CrowdNode[];
  /** By group: the numbers that were acknowledged, each with its place among the group's, from 1 on. */
  readonly acknowledged = new Map(GROUP_IDS.map((id) => [id, new Map<number, number>()]));
  #isLoaded = false;
  #load: Promise<unknown> = Promise.resolve();
  #number = 0;

  /** Resolves when most groups cruise. */
  static async start(): Promise<CrowdCluster> {
    const ports = await freePorts(3);
    const cluster = new CrowdCluster(ports.map((_, i) => new CrowdNode(i + 1, ports)));
    onTestFinished(async () => {
      const stopped = cluster.stopLoad();
      await Promise.all(cluster.nodes.map((node) => node.stop()));
      await stopped;
    });
    await Promise.all(cluster.nodes.map((node) => node.start()));
    cluster.startLoad();
    await cluster.untilCruising();
    return cluster;
  }

  private constructor(nodes: readonly CrowdNode[]) {
    this.nodes = nodes;
  }

  leaderOf(groupId: number): CrowdNode | undefined {
    return this.nodes.find((node) => {
      const group = node.groups.get(groupId);
      return group?.stopped === null && group.leader()?.nodeId === group.nodeId;
    });
  }

  startLoad(): void {
    this.#isLoaded = true;
    this.#load = Promise.all(GROUP_IDS.map((groupId) => this.#writeOn(groupId)));
  }

  /** What is acknowledged from now on does not count. */
  async stopLoad(): Promise<void> {
    this.#isLoaded = false;
    await this.#load;
  }

  /** Nearly all groups cruise on every node, and all have written meanwhile. */
  async untilCruising(): Promise<void> {
    const least = (): number => Math.min(...this.nodes.map((node) => node.cruising));
    await expect.poll(least, PATIENCE).toBeGreaterThan(0.9 * GROUP_IDS.length);
    await this.untilWritten();
  }

  async untilWritten(count = 10): Promise<void> {
    const wanted = [...this.acknowledged.values()].map(
      (known) => [known, known.size + count] as const,
    );
    await expect
      .poll(() => wanted.filter(([{ size }, least]) => size < least).length, PATIENCE)
      .toBe(0);
  }

  /** Ends the load. All members come to one state, with every acknowledged number at its place. */
  async expectWhole(): Promise<void> {
    await this.stopLoad();
    for (const [groupId, acknowledged] of this.acknowledged) {
      const faults = (): number => {
        const all = this.nodes.map((node) => node.machine(groupId).values);
        const wrong = all.flatMap((values) =>
          [...acknowledged].filter(([number, place]) => values[place - 1] !== number),
        );
        return wrong.length + new Set(all.map((values) => values.join())).size - 1;
      };
      await expect.poll(faults, PATIENCE).toBe(0);
    }
  }

  async #writeOn(groupId: number): Promise<void> {
    while (this.#isLoaded) {
      const group = this.leaderOf(groupId)?.groups.get(groupId);
      const number = ++this.#number;
      const outcome = group === undefined ? null : await write(group, number);
      if (outcome === null || outcome instanceof RaftError) {
        await pause(20);
      } else if (this.#isLoaded) {
        this.acknowledged.get(groupId)?.set(number, outcome);
      }
    }
  }
}

/** Resolves with the place of the number, or with why it may have none. */
export function write(group: RaftGroup<number>, number: number): Promise<number | RaftError> {
  const payload = Buffer.alloc(40);
  payload.writeUInt32BE(number);
  return new Promise((resolve) => {
    group.propose(0, payload, 0, payload.length, { succeed: resolve, fail: resolve });
  });
}
