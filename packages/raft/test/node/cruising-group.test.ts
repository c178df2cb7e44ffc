import { expect, test } from "vitest";
import { MemorySnapshotStore } from "../../src/log/memory-snapshot-store.ts";
import { type GroupOptions, resolveGroupOptions } from "../../src/node/group-options.ts";
import type { RaftGroup } from "../../src/node/raft-group.ts";
import type { EntryCursor, SnapshotSource, StateMachine } from "../../src/index.ts";
import { BundleStorage } from "../../testing/group/bundle-storage.ts";
import { SimBundles } from "../../testing/group/sim-bundles.ts";
import { SimHost } from "../../testing/group/sim-host.ts";
import { DriftingClock } from "../../testing/sim/drifting-clock.ts";
import { EventQueue } from "../../testing/sim/event-queue.ts";
import { GOOD_LINK, SimNetwork } from "../../testing/sim/sim-network.ts";
import { SimRandom } from "../../testing/sim/sim-random.ts";
import { SimTrace } from "../../testing/sim/sim-trace.ts";

const IDS = [1, 2, 3];
const HEARTBEAT_MS = 300;
const PAYLOAD = Buffer.alloc(8);

class Stamps implements StateMachine<number> {
  readonly stamps: number[] = [];
  isAwaited = false;

  applyBatch(entries: EntryCursor, results: number[]): void {
    while (entries.next()) {
      results.push(this.stamps.push(entries.timestampMs));
    }
  }

  takeSnapshot(): SnapshotSource {
    return { next: () => null, close: () => {} };
  }

  restoreSnapshot(): Promise<void> {
    return Promise.reject(new Error("no member lags so far"));
  }
}

/** Three members in a crowd, in virtual time, with so many writes under way. */
async function cruising(depth: number, options: GroupOptions = {}) {
  const queue = new EventQueue();
  const random = new SimRandom(1);
  const port = {
    deliver: (message: Parameters<SimHost<number>["receive"]>[0]) =>
      hosts[message.to - 1]?.receive(message),
    unreachable: (from: number, to: number) => hosts[from - 1]?.unreachable(to),
  };
  const network = new SimNetwork(queue, random.fork(), new SimTrace(), port, GOOD_LINK);
  const bundles = new SimBundles(network, (id, part) => hosts[id - 1]?.runCruising(part));
  const clocks = IDS.map(() => new DriftingClock(queue, 0, 1));
  const storages = IDS.map(
    (nodeId) => new BundleStorage({ nodeId, queue, random: random.fork(), syncMaxMs: 2 }),
  );
  const hosts: SimHost<number>[] = clocks.map((clock, i) => {
    const id = i + 1;
    const storage = storages[i] as BundleStorage;
    const links = { send: network.send.bind(network), bundleLink: bundles.linkOf(id) };
    const snapshots = new MemorySnapshotStore();
    return new SimHost({ id, ids: IDS, queue, clock, storage, seed: id, snapshots, ...links });
  });
  const run = async (ms: number): Promise<void> => {
    const endMs = queue.nowMs + ms;
    queue.after(ms, () => {});
    while (queue.nextAtMs <= endMs) {
      queue.runNext();
      await new Promise((resolve) => setImmediate(resolve));
    }
  };
  await Promise.all(hosts.map((host) => host.start(new Stamps(), resolveGroupOptions(options))));
  await run(Math.max(4000, 3 * (options.electionTimeoutMaxMs ?? 0)));
  const groups = hosts.map(({ group }) => group as RaftGroup<number>);
  const leader = groups.find((group) => group.status().role === "leader") as RaftGroup<number>;
  const load = { isOn: true, written: 0, longestMs: 0 };
  const write = (): void => {
    const beganMs = queue.nowMs;
    const succeed = (): void => {
      load.written++;
      load.longestMs = Math.max(load.longestMs, queue.nowMs - beganMs);
      queue.after(random.between(5, 30), () => load.isOn && write());
    };
    leader.propose(0, PAYLOAD, 0, PAYLOAD.length, { succeed, fail: () => {} });
  };
  Array.from({ length: depth }, write);
  await run(1000);
  /** Part of the writes of a time that both followers stored in bundles of their own. */
  const bundledShare = async (ms: number): Promise<number> => {
    const [written, stored] = [load.written, bundles.counts.stored];
    await run(ms);
    return (bundles.counts.stored - stored) / 2 / (load.written - written);
  };
  const followers = groups.filter((group) => group !== leader);
  return { bundledShare, clocks, followers, groups, hosts, leader, load, network, run, storages };
}

function stampsOf({ stateMachine }: RaftGroup<number>): number[] {
  return (stateMachine as Stamps).stamps;
}

test.for([1, 6])(
  "with %i writes under way a group goes from cruise to cruise in one term",
  async (depth) => {
    const { bundledShare, groups, leader } = await cruising(depth);
    const { term } = leader.status();
    expect(await bundledShare(20_000)).toBeGreaterThan(0.95);
    expect(groups.map((group) => group.status().term)).toEqual([term, term, term]);
  },
);

test.for([HEARTBEAT_MS, 4000])(
  "with heartbeats of %i ms every log has an entry within ten seconds",
  async (heartbeatMs) => {
    const timeouts = {
      electionTimeoutMinMs: 3 * heartbeatMs,
      electionTimeoutMaxMs: 5 * heartbeatMs,
    };
    const { followers, leader, load, run } = await cruising(1, { heartbeatMs, ...timeouts });
    const lastIndexes: number[] = [];
    const lacking = { ever: 0, late: 0 };
    for (let step = 0; step < 300; step++) {
      await run(100);
      lastIndexes.push(leader.status().lastIndex);
      const durable = Math.min(...followers.map((group) => group.status().durableIndex));
      lacking.ever += durable < (lastIndexes.at(-80) ?? 0) ? 1 : 0;
      lacking.late += durable < (lastIndexes.at(-102) ?? 0) ? 1 : 0;
    }
    load.isOn = false;
    expect(lacking.ever).toBeGreaterThan(0);
    expect(lacking.late).toBe(0);
  },
);

test("its members take their snapshots and cut their logs meanwhile", async () => {
  const options = { snapshotEveryEntries: 100, snapshotTailEntries: 10 };
  const { bundledShare, groups, hosts, load } = await cruising(1, options);
  expect(await bundledShare(40_000)).toBeGreaterThan(0.7);
  const oldest = Math.min(...groups.map((group) => group.status().snapshot?.index ?? 0));
  expect(oldest).toBeGreaterThan(0.7 * load.written);
  expect(Math.min(...hosts.map(({ firstIndex }) => firstIndex))).toBeGreaterThan(load.written / 3);
});

test("followers are five heartbeats behind at most, and say that they are not fresh", async () => {
  const { followers, leader, load, run } = await cruising(1);
  for (let i = 0; i < 8; i++) {
    const { written } = load;
    load.isOn = i < 7;
    await run(5 * HEARTBEAT_MS);
    expect(Math.min(...followers.map((group) => stampsOf(group).length))).toBeGreaterThanOrEqual(
      written,
    );
  }
  expect(followers.map(stampsOf)).toEqual([stampsOf(leader), stampsOf(leader)]);
  const busy = await cruising(1);
  const [follower] = busy.followers as [RaftGroup<number>];
  const missedMs = (stampsOf(busy.leader).at(-1) ?? 0) - (stampsOf(follower).at(-1) ?? 0);
  expect(missedMs).toBeGreaterThan(0);
  expect(follower.freshness().ageMs).toBeGreaterThanOrEqual(missedMs);
  await busy.run(2000);
  expect(follower.freshness().ageMs).toBeLessThan(3 * HEARTBEAT_MS);
});

test("a follower at which somebody waits hears of every commit again", async () => {
  const { bundledShare, followers, load, run } = await cruising(1);
  const [follower] = followers as [RaftGroup<number>];
  (follower.stateMachine as Stamps).isAwaited = true;
  await run(2 * HEARTBEAT_MS);
  expect(await bundledShare(3000)).toBe(0);
  expect(load.written - stampsOf(follower).length).toBeLessThan(2);
});

test("a follower whose state machine throws when a cruise begins stops, and the bundle is answered", async () => {
  const { followers, load, run } = await cruising(1);
  const [follower] = followers as [RaftGroup<number>];
  const cause = new Error("a mistake of the program");
  // Ends its cruise, and reads nothing.
  await follower.entries(1e6, 1);
  Object.defineProperty(follower.stateMachine, "lacksSpace", {
    get: () => {
      throw cause;
    },
  });
  const { written } = load;
  await run(HEARTBEAT_MS);
  expect(follower.stopped).toMatchObject({ code: "DT_RAFT_INTERNAL", cause });
  expect(load.written).toBeGreaterThan(written + 3);
});

test("an entry that the leader takes in the last turn of a cruise leaves no gap before the next one", async () => {
  const { bundledShare, leader, run, storages } = await cruising(1);
  for (let i = 0; i < 12; i++) {
    // Now and then the group's own log is slow, and the log of bundles is not. The storage checks what a start would find.
    storages[leader.nodeId - 1]?.setSyncMaxMs(200);
    leader.propose(0, PAYLOAD, 0, PAYLOAD.length, { succeed: () => {}, fail: () => {} });
    await leader.entries(1e6, 1);
    await run(300);
    storages[leader.nodeId - 1]?.heal();
    expect(await bundledShare(1000)).toBeGreaterThan(0.5);
  }
});

test("a member that is far away holds up the writes once, and one that is cut off never", async () => {
  const { bundledShare, followers, leader, load, network, run } = await cruising(1);
  const { nodeId } = followers[0] as RaftGroup<number>;
  load.longestMs = 0;
  network.setLink(leader.nodeId, nodeId, { delayMinMs: 100, delayMaxMs: 100 });
  expect(await bundledShare(20_000)).toBeGreaterThan(0.9);
  expect(load.longestMs).toBeLessThan(HEARTBEAT_MS);
  load.longestMs = 0;
  network.clog(leader.nodeId, nodeId);
  await run(10_000);
  expect(load.longestMs).toBeLessThan(HEARTBEAT_MS);
});

test("the followers elect another leader in their usual time", async () => {
  const { followers, hosts, leader, load, run } = await cruising(1);
  const { written } = load;
  hosts[leader.nodeId - 1]?.crash();
  await run(leader.options.electionTimeoutMaxMs + HEARTBEAT_MS);
  const next = followers.find((group) => group.status().role === "leader");
  expect(next && stampsOf(next).length).toBeGreaterThanOrEqual(written);
});

test("stamps never go back, and follow no leap of the leader's clock", async () => {
  const { clocks, leader, run } = await cruising(1);
  for (const leapMs of [-20_000, 3_600_000]) {
    clocks[leader.nodeId - 1]?.jumpWall(leapMs);
    await run(10_000);
  }
  const stamps = stampsOf(leader);
  expect(stamps).toEqual(stamps.toSorted((a, b) => a - b));
  const spanMs = (stamps.at(-1) ?? 0) - (stamps[0] ?? 0);
  expect(spanMs).toBeGreaterThan(10_000);
  expect(spanMs).toBeLessThan(22_000);
});
