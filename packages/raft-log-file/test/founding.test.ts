import { lookup } from "node:dns";
import { createStateMachine, type RaftError, RaftClient, RaftServer } from "@dt/raft";
import { freePorts } from "@dt/raft/testing/internal";
import { QUICK, until } from "@dt/test-kit";
import { expect, onTestFinished, test } from "vitest";
import { DataDirectory } from "../src/directory/data-directory.ts";
import { readSmallFile, readText, writeText } from "../src/fs/file-io.ts";
import { FaultyDisk } from "../src/testing/index.ts";

const ALL = [1, 2, 3];

/** Servers that are configured only with a log from their data directory. */
async function makeSite(host = "127.0.0.1") {
  const ports = await freePorts(4);
  const member = (nodeId: number) => ({ nodeId, host, port: ports[nodeId - 1]! });
  const disks = new Map(ports.map((_, at) => [at + 1, new FaultyDisk()]));
  const start = async (nodeId: number, ids = ALL, advertise = member(nodeId)) => {
    const identity = { clusterId: "plain", nodeId };
    const lock = async () => ({ release: async () => {} });
    const deps = { fileSystem: disks.get(nodeId)!, lock };
    const data = await DataDirectory.open({ path: "/data", ...identity }, deps);
    const server = new RaftServer({
      ...identity,
      members: ids.map(member),
      listen: { ...member(nodeId), host: "127.0.0.1" },
      advertise,
      rpcClient: { lookup: (_, options, done) => lookup("127.0.0.1", options, done) },
    });
    const stop = async () => {
      await server.close();
      await data.close();
    };
    onTestFinished(stop);
    const failed = Promise.withResolvers<RaftError>();
    const stateMachine = createStateMachine({
      state: { count: 0 },
      apply: (state, step: number) => (state.count += step),
    });
    const parts = { stateMachine, log: data.log(1), options: QUICK, onFailed: failed.resolve };
    const group = await server.addGroup({ groupId: 1, ...parts }).catch(async (error) => {
      await stop();
      throw error;
    });
    await server.listen();
    return { server, group, stop, failed: failed.promise, add: () => stateMachine.write(1) };
  };
  type Node = Awaited<ReturnType<typeof start>>;
  const leaderOf = (nodes: readonly Node[]) =>
    until(() => nodes.find(({ group }) => group.isLeader));
  const stop = (nodes: readonly Node[]) => Promise.all(nodes.map((node) => node.stop()));
  /** Founds a cluster, and adds 1 on all its nodes. */
  const found = async (ids = ALL) => {
    const nodes = await Promise.all(ids.map((id) => start(id, ids)));
    await (await leaderOf(nodes)).add();
    await until(() => nodes.every(({ group }) => group.status().appliedIndex > 1));
    return nodes;
  };
  /** Founds a cluster on node 1, and grows it to three. */
  const grow = async () => {
    const nodes = [...(await found([1])), await start(2, []), await start(3, [])];
    await nodes[0]!.group.changeMembers({ voters: ALL.map(member), observers: [] });
    await until(() => nodes.every(({ group }) => group.configuration.voters.length === 3));
    return nodes;
  };
  const recordOf = (nodeId: number) => readText(disks.get(nodeId)!, "/data/cluster");
  return { member, disks, start, stop, leaderOf, found, grow, recordOf };
}

/** A refusal ends the start, or stops the group a moment later. */
function refusalOf(starting: Promise<{ failed: Promise<RaftError> }>) {
  return starting.then(
    ({ failed }) => failed,
    (error: RaftError) => error,
  );
}

test("a majority without data waits for the last initial member, and all store one id", async () => {
  const site = await makeSite();
  const early = [await site.start(1), await site.start(2)];
  const timeoutMs = 3 * QUICK.electionTimeoutMaxMs;
  await expect(early[0]!.group.waitForLeader({ timeoutMs })).rejects.toThrow("DT_RAFT_NO_LEADER");
  await using client = new RaftClient({ endpoints: [site.member(1)] });
  await expect(client.status(site.member(1))).rejects.toThrow("DT_RAFT_NOT_FOUNDED");
  const connected = client.connectTo(site.member(1));
  const nodes = [...early, await site.start(3)];
  expect(await (await site.leaderOf(nodes)).add()).toBe(1);
  await connected;
  const record = await site.recordOf(1);
  expect(record).toMatch(/"id":"[0-9a-f]{32}"/u);
  await expect.poll(() => Promise.all(ALL.map(site.recordOf))).toEqual(ALL.map(() => record));
});

test("members without their data stop when they meet the one that has it", async () => {
  const site = await makeSite();
  await site.stop(await site.found());
  const volumes = new Map(site.disks);
  site.disks.set(1, new FaultyDisk()).set(2, new FaultyDisk());
  const empty = [await site.start(1), await site.start(2)];
  const kept = await site.start(3);
  for (const { failed, group } of empty) {
    expect((await failed).fault).toMatchObject({ code: "DT_RAFT_CLUSTER_EXISTS", peerId: 3 });
    expect(group.status().term).toBe(0);
  }
  await site.stop(empty);
  site.disks.set(1, volumes.get(1)!);
  expect(await (await site.leaderOf([kept, await site.start(1)])).add()).toBe(2);
});

test.for([
  [[1], ALL],
  [ALL, [1]],
  [ALL, []],
])(
  "a node that began with the members %j rejects %j, and keeps its data",
  async ([stored, given]) => {
    const site = await makeSite();
    await site.stop(await site.found(stored));
    const fault = { code: "DT_RAFT_INITIAL_MEMBERS", stored, given };
    await expect(site.start(1, given)).rejects.toMatchObject({ fault });
    const nodes = await Promise.all(stored!.map((id) => site.start(id, stored)));
    expect(await (await site.leaderOf(nodes)).add()).toBe(2);
  },
);

test("the options may list any members after a membership change", async () => {
  const site = await makeSite();
  await site.stop(await site.grow());
  const nodes = await Promise.all([site.start(1), site.start(2, [2]), site.start(3, [])]);
  expect(await (await site.leaderOf(nodes)).add()).toBe(2);
});

test("initial members with different lists found nothing, and name both lists", async () => {
  const site = await makeSite();
  const [one] = [await site.start(1, [1, 2]), await site.start(2), await site.start(3)];
  const [rejection] = await until(() => {
    const rejections = one.server.transport.rejections();
    return rejections.length > 0 && rejections;
  });
  expect(rejection).toMatchObject({ nodeId: 2, code: "DT_RAFT_INITIAL_MEMBERS" });
  expect(await site.recordOf(1)).toBeNull();
});

test.for(["with an id", "of 0.6.0, without an id"])(
  "the only initial member of a grown cluster %s stops for good after it has lost its disk",
  async (kind) => {
    const site = await makeSite();
    await site.stop(await site.grow());
    for (const id of kind === "with an id" ? [] : ALL) {
      await site.disks.get(id)!.remove("/data/cluster");
    }
    await using client = new RaftClient({ endpoints: ALL.map(site.member) });
    const two = await site.start(2, []);
    await client.connectTo(site.member(2));
    await two.stop();
    site.disks.set(1, new FaultyDisk());
    const younger = await site.start(1, [1]);
    await expect(client.connectTo(site.member(1))).rejects.toThrow("DT_RAFT_WRONG_CLUSTER");
    const later = [await site.start(2, []), await site.start(3, [])];
    const fault = { code: "DT_RAFT_CLUSTER_EXISTS", stopFile: "/data/stopped-by-older-cluster" };
    expect(await younger.failed).toMatchObject({ fault });
    expect(await (await site.leaderOf(later)).add()).toBe(2);
    await site.stop([younger, ...later]);
    expect(await refusalOf(site.start(1, [1]))).toMatchObject({ fault });
  },
);

test("an only initial member on a network grows only after it has restarted without members", async () => {
  const site = await makeSite("dt.example");
  const [founder] = await site.found([1]);
  const two = await site.start(2, []);
  const target = { voters: [1, 2].map(site.member), observers: [] };
  await expect(founder!.group.changeMembers(target)).rejects.toThrow(
    /DT_RAFT_MEMBERS_INVALID.*would found a second cluster/u,
  );
  await founder!.stop();
  const everywhere = { ...site.member(1), host: "0.0.0.0" };
  await expect(site.start(1, [], everywhere)).rejects.toThrow("Set advertise");
  const one = await site.leaderOf([await site.start(1, [])]);
  await one.group.changeMembers(target);
  expect(two.group.configuration.members).toEqual(target.voters);
  expect(await one.add()).toBe(2);
  await one.stop();
  await expect(site.start(1, [1])).rejects.toThrow(/DT_RAFT_INITIAL_MEMBERS.*has other nodes/u);
  expect(await (await site.leaderOf([await site.start(1, []), two])).add()).toBe(3);
});

test("a node that began alone does not lead alone again after its log has lost the growth", async () => {
  const site = await makeSite();
  await site.stop(await site.found([1]));
  const disk = site.disks.get(1)!;
  const before = disk.clone();
  await site.stop(await site.grow());
  for (const path of before.paths().filter((each) => /\/data\/1\/(status|log\/)/u.test(each))) {
    disk.plant(path, (await readSmallFile(before, path))!);
  }
  await expect(site.start(1, [])).rejects.toThrow("DT_RAFT_INITIAL_MEMBERS");
});

test("a removed node of an earlier cluster does not stop the next one", async () => {
  const site = await makeSite();
  const nodes = await site.grow();
  await nodes[0]!.group.changeMembers({ voters: [1, 2].map(site.member), observers: [] });
  await until(() => nodes[2]!.group.isOutside);
  await site.stop(nodes);
  site.disks.set(1, new FaultyDisk());
  const [next] = await site.found([1]);
  const removed = await site.start(3, []);
  await expect
    .poll(() => removed.server.transport.rejections())
    .toMatchObject([{ nodeId: 1, code: "DT_RAFT_WRONG_CLUSTER" }]);
  expect(await next!.add()).toBe(2);
});

test("a cluster that is dialed by mistake keeps serving, and stays separate", async () => {
  const site = await makeSite();
  const [older] = await site.found([1]);
  const [younger] = await site.found([2]);
  const target = { voters: [site.member(1)], observers: [site.member(2)] };
  older!.group.changeMembers(target).catch(() => {});
  await expect
    .poll(() => older!.server.transport.rejections())
    .toMatchObject([{ nodeId: 2, code: "DT_RAFT_WRONG_CLUSTER" }]);
  expect(await younger!.add()).toBe(2);
});

test.for(["missing", "corrupt"])("a node copies a %s cluster id from a member", async (kind) => {
  const site = await makeSite();
  await site.stop(await site.found());
  const disk = site.disks.get(3)!;
  const record = (await site.recordOf(3))!;
  await (kind === "missing"
    ? disk.remove("/data/cluster")
    : writeText(disk, "/data/cluster", record.replace('"id":"', '"id":"0')));
  const nodes = await Promise.all([site.start(1), site.start(3)]);
  expect(await (await site.leaderOf(nodes)).add()).toBe(2);
  await expect.poll(() => site.recordOf(3)).toBe(record);
});
