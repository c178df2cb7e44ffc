import {
  type EntryCursor,
  type Member,
  type RaftGroup,
  RaftServer,
  type RaftServerDeps,
  type SnapshotSource,
  type StateMachine,
} from "@dt/raft";
import { freePorts } from "@dt/raft/testing/internal";
import { QUICK, until } from "@dt/test-kit";
import { expect, onTestFinished, test } from "vitest";
import { DataDirectory } from "../src/directory/data-directory.ts";
import { FaultyDisk } from "../src/testing/index.ts";

/** Set GROUP_LIVES=10000 for a longer run. */
const LIVES = Number(process.env["GROUP_LIVES"] ?? 40);
const PAYLOAD = Buffer.alloc(700, 1);

class Counter implements StateMachine<number> {
  value = 0;

  applyBatch(entries: EntryCursor, results: number[]): void {
    while (entries.next()) {
      results.push(++this.value);
    }
  }

  takeSnapshot(): SnapshotSource {
    const { value } = this;
    let left = 100;
    return { next: () => (left-- > 0 ? Buffer.from(`${value}\n`) : null), close: () => {} };
  }

  async restoreSnapshot(chunks: AsyncIterable<Buffer>): Promise<void> {
    let text = "";
    for await (const chunk of chunks) {
      text += chunk.toString();
    }
    this.value = parseInt(text, 10);
  }
}

type Clock = NonNullable<RaftServerDeps["clock"]>;
type TimerHandle = ReturnType<Clock["setTimer"]>;

/** Tracks pending timers. A sleeping fiber has one. */
class CountingClock implements Clock {
  readonly #timers = new Map<TimerHandle, NodeJS.Timeout>();

  get pending(): number {
    return this.#timers.size;
  }

  nowMs(): number {
    return performance.now();
  }

  wallMs(): number {
    return Date.now();
  }

  setTimer(atMs: number, fn: () => void): TimerHandle {
    const handle = { atMs };
    const onTime = (): void => {
      this.#timers.delete(handle);
      fn();
    };
    const delayMs = Math.max(1, Math.ceil(atMs - performance.now()));
    this.#timers.set(handle, setTimeout(onTime, delayMs));
    return handle;
  }

  clearTimer(handle: TimerHandle): void {
    clearTimeout(this.#timers.get(handle));
    this.#timers.delete(handle);
  }

  defer(fn: () => void): void {
    setImmediate(fn);
  }
}

/** A node whose disk persists across restarts. */
class Host {
  readonly disk = new FaultyDisk();
  readonly clock = new CountingClock();
  readonly #nodeId: number;
  readonly #members: readonly Member[];
  readonly counters = new Map<number, Counter>();
  readonly leads = new Set<number>();
  data!: DataDirectory;
  server!: RaftServer;

  constructor(nodeId: number, members: readonly Member[]) {
    this.#nodeId = nodeId;
    this.#members = members;
  }

  async start(): Promise<void> {
    const identity = { clusterId: "tested", nodeId: this.#nodeId };
    const lock = async () => ({ release: async () => {} });
    this.data = await DataDirectory.open(
      { path: "/data", ...identity },
      { fileSystem: this.disk, lock },
    );
    const config = { ...identity, members: this.#members };
    this.server = new RaftServer(config, { clock: this.clock });
    await this.server.listen();
  }

  async stop(): Promise<void> {
    await this.server.close(0);
    await this.data.close();
  }

  add(groupId: number): Promise<RaftGroup<number>> {
    const counter = new Counter();
    this.counters.set(groupId, counter);
    return this.server.addGroup({
      groupId,
      stateMachine: counter,
      log: this.data.log(groupId, { segmentBytes: 16 << 10 }),
      snapshots: this.data.snapshots(groupId),
      options: QUICK,
      onLeading: (term) => {
        if (term === null) {
          this.leads.delete(groupId);
        } else {
          this.leads.add(groupId);
        }
      },
    });
  }
}

async function startHosts(count: number): Promise<Host[]> {
  const members = (await freePorts(count)).map((port, i) => {
    return { nodeId: i + 1, host: "127.0.0.1", port };
  });
  const hosts = members.map(({ nodeId }) => new Host(nodeId, members));
  await Promise.all(hosts.map((host) => host.start()));
  onTestFinished(async () => {
    await Promise.all(hosts.map((host) => host.stop()));
  });
  return hosts;
}

/** Resolves to the outcome of a write, whether it succeeds or fails. */
function write(group: RaftGroup<number>): Promise<string> {
  return new Promise((resolve) => {
    group.propose(1, PAYLOAD, 0, PAYLOAD.length, {
      succeed: () => resolve("done"),
      fail: ({ code }) => resolve(code),
    });
  });
}

function read(group: RaftGroup<number>): Promise<string> {
  return new Promise((resolve) => {
    const waiter = {
      ready: () => resolve("done"),
      fail: ({ code }: { code: string }) => resolve(code),
    };
    group.read(waiter, true);
  });
}

test("G5 a group that is repeatedly created, used and deleted leaks nothing", async () => {
  const [host] = (await startHosts(1)) as [Host];
  const live = async (groupId: number): Promise<void> => {
    const group = await host.add(groupId);
    await until(() => host.leads.has(groupId));
    expect(host.counters.get(groupId)?.value).toBe(0);
    const outcomes = await Promise.all([write(group), write(group), read(group)]);
    expect(outcomes).toEqual(["done", "done", "done"]);
    await group.takeSnapshot();
    await host.server.removeGroup(groupId);
    expect([host.leads.has(groupId), host.server.groups()]).toEqual([false, []]);
  };
  const measure = () => ({
    openFiles: host.disk.openFiles,
    timers: host.clock.pending,
    files: host.disk.paths(),
    bytes: host.disk.usedBytes,
  });
  for (const groupId of [1, 2, 3]) {
    await live(groupId);
  }
  const before = measure();
  for (let i = 0; i < LIVES; i++) {
    await live(1 + (i % 3));
  }
  expect(measure()).toEqual(before);
  expect(await host.data.groups()).toEqual([]);
}, 0);

test("G6 deleting a busy group settles its writes, reads and snapshot, and other groups keep their data", async () => {
  const hosts = await startHosts(3);
  const groups = new Map<number, RaftGroup<number>[]>();
  for (const groupId of [7, 8]) {
    groups.set(groupId, await Promise.all(hosts.map((host) => host.add(groupId))));
    await until(() => hosts.some((host) => host.leads.has(groupId)));
  }
  const outcomes: Promise<string>[] = [];
  const load = (groupId: number): void => {
    for (const group of groups.get(groupId) ?? []) {
      outcomes.push(...Array.from({ length: 20 }, () => write(group)), read(group));
    }
  };
  load(8);
  load(7);
  await Promise.all(outcomes);
  const [first, ...others] = hosts as [Host, Host, Host];
  for (const group of groups.get(7) ?? []) {
    const taken = group.takeSnapshot();
    outcomes.push(
      taken.then(
        () => "taken",
        ({ code }: { code: string }) => code,
      ),
    );
  }
  load(7);
  const removing = first.server.removeGroup(7);
  load(7);
  await Promise.all([removing, first.server.removeGroup(7), first.server.removeGroup(99)]);
  // The other nodes continue, and the first one rejects their messages.
  const rejected = first.server.rpc.counters.unroutable;
  await until(() => first.server.rpc.counters.unroutable > rejected + 3);
  expect(await first.data.groups()).toEqual([8]);
  load(7);
  load(8);
  await Promise.all(others.map((host) => host.server.removeGroup(7, { drainMs: 100 })));
  const ends = new Set(await Promise.all(outcomes));
  expect(ends.has("done")).toBe(true);
  const value = Math.max(...hosts.map((host) => host.counters.get(8)?.value ?? 0));
  await until(() => hosts.every((host) => host.counters.get(8)?.value === value));
  for (const host of hosts) {
    await host.stop();
    await host.start();
    expect(await host.data.groups()).toEqual([8]);
  }
  await Promise.all(hosts.map((host) => host.add(8)));
  await until(() => hosts.every((host) => host.counters.get(8)?.value === value));
}, 0);

test("a group removed with keepData resumes its state, and a concurrent open is rejected or waits", async () => {
  const [host] = (await startHosts(1)) as [Host];
  const group = await host.add(5);
  await until(() => host.leads.has(5));
  await write(group);
  await host.server.removeGroup(5, { keepData: true });
  expect(group.stopped).toMatchObject({ code: "DT_RAFT_GROUP_STOPPED" });
  const again = host.add(5);
  const removing = host.server.removeGroup(5, { keepData: true });
  await expect(again).rejects.toMatchObject({ code: "DT_RAFT_GROUP_STOPPED" });
  await removing;
  await host.add(5);
  await until(() => host.counters.get(5)?.value === 1);
});

test("a voter that deleted its data votes for no candidate that lacks its acknowledged entries", async () => {
  const hosts = (await startHosts(3)) as [Host, Host, Host];
  const groups = await Promise.all(hosts.map((host) => host.add(7)));
  await until(() => hosts.some((host) => host.leads.has(7)));
  const lagging = hosts.find((host) => !host.leads.has(7)) as Host;
  const [holder, remover] = hosts.filter((host) => host !== lagging) as [Host, Host];
  await lagging.stop();
  const holders = groups.filter((_, i) => hosts[i] !== lagging);
  while (!(await Promise.all(holders.map(write))).includes("done")) {
    // There is no leader yet, or the leader is waiting for one of the two.
  }
  const { value = 0 } = holder.counters.get(7) ?? {};
  await remover.server.removeGroup(7);
  await holder.stop();

  await remover.add(7);
  await lagging.start();
  await lagging.add(7);
  const { counters } = remover.server.rpc;
  const heard = counters.framesIn;
  // Several times as many frames as an election needs.
  await until(() => counters.framesIn > heard + 30);
  expect([remover, lagging].map((host) => host.leads.has(7))).toEqual([false, false]);

  await holder.start();
  await holder.add(7);
  await until(() =>
    hosts.every((host) => (host.counters.get(7)?.value ?? 0) >= Math.max(1, value)),
  );
}, 0);
