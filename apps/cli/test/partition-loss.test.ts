import { globSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { startNode, type RunningNode } from "@dt/cluster";
import { connect } from "@dt/mq";
import { addBroker, TopicAdmin, type Broker } from "@dt/mq/broker";
import { freePorts } from "@dt/raft/testing/internal";
import { QUICK, TIMEOUT_MS, until } from "@dt/test-kit";
import { scratchDirectory } from "@dt/test-kit/scratch";
import { expect, onTestFinished, test, vi } from "vitest";
import { dt } from "./run-dt.kit.ts";

vi.setConfig({ testTimeout: 3 * TIMEOUT_MS });

const textOf = (n: number): string => `<message ${n}>`.padEnd(20_000, ".");

/** Leaves three stopped nodes. Node 3 has missed all messages, and node 1 has a corrupt one that a snapshot covers. */
async function prepare(startOffset: number) {
  const directory = scratchDirectory();
  const members = (await freePorts(3)).map((port, at) => ({
    nodeId: at + 1,
    host: "127.0.0.1",
    port,
  }));
  const nodes = new Map<number, RunningNode<Broker>>();
  const errors: string[] = [];
  const logger = {
    debug() {},
    info() {},
    warn() {},
    error: (_: object, text: string) => void errors.push(text),
  };
  const up = async (nodeId: number) => {
    const identity = { clusterId: "test", nodeId, members, dataDir: join(directory, `${nodeId}`) };
    const node = await startNode({ ...identity, setup: addBroker, group: QUICK, logger });
    nodes.set(nodeId, node);
    return node;
  };
  const stop = async () =>
    void (await Promise.all([...nodes.values()].map((node) => node.close())));
  onTestFinished(stop);
  await Promise.all([1, 2, 3].map(up));
  const mq = await connect(members, { timeoutMs: TIMEOUT_MS });
  onTestFinished(() => mq.close());
  const topics = new TopicAdmin(mq.raft, { timeoutMs: TIMEOUT_MS });
  const [groupId = 0] = (await topics.create({ name: "t" })).groups;
  const group = (id: number) => nodes.get(id)!.raft.group(groupId);
  await until(() => [1, 2, 3].every((id) => (group(id)?.status().level ?? 0) >= 5));
  await nodes.get(3)!.close();
  const producer = mq.producer();
  for (let n = 0; n < 20; n++) {
    await producer.send("t", textOf(n));
  }
  await topics.trim("t", 0, startOffset);
  await until(() => group(1)!.status().appliedIndex === group(2)!.status().lastIndex);
  await group(1)!.takeSnapshot();
  await stop();
  const dataDir = join(directory, "1");
  const [file = ""] = globSync(join(dataDir, `${groupId}/log/*.log`));
  const bytes = readFileSync(file);
  bytes.write("=", bytes.indexOf(textOf(9)));
  writeFileSync(file, bytes);
  const has = (id: number, n: number): boolean =>
    globSync(join(directory, `${id}/${groupId}/log/*.log`)).some((each) => {
      try {
        return readFileSync(each).includes(textOf(n));
      } catch {
        return false; // A repair has replaced the file.
      }
    });
  return { dataDir, errors, group, groupId, has, members, producer, topics, up };
}

test("an incomplete leader seeds the voter that it needs to commit, and both are repaired later", async () => {
  const { group, has, producer, up } = await prepare(4);
  await Promise.all([1, 3].map(up));
  expect(await producer.send("t", textOf(20))).toMatchObject({ offset: 20 });
  await expect.poll(() => group(3)?.incomplete?.message).toContain("offsets 4 and 19");
  await up(2);
  await expect.poll(() => has(1, 9) && has(3, 9) && has(3, 20), { interval: 300 }).toBe(true);
});

test("an incomplete leader does not replace a log that reaches the retained entries", async () => {
  const { errors, has, producer, up } = await prepare(0);
  await Promise.all([1, 3].map(up));
  await expect.poll(() => errors.join()).toContain("a follower cannot catch up");
  await up(2);
  expect(await producer.send("t", textOf(20))).toMatchObject({ offset: 20 });
  await expect.poll(() => has(1, 9) && has(3, 9), { interval: 300 }).toBe(true);
});

test("a recovery lists what it discards, and its history is deleted with the topic", async () => {
  const { dataDir, groupId, has, members, producer, topics, up } = await prepare(0);
  const snapshots = () => readdirSync(join(dataDir, `${groupId}/snapshot`));
  const [snapshot = ""] = snapshots();
  const addresses = members.map(({ nodeId, host, port }) => `${nodeId}=${host}:${port}`);
  const recover = [
    "log",
    "recover",
    dataDir,
    "--keep",
    addresses[0]!,
    ...addresses.flatMap((each) => ["--start", each]),
  ];
  const { stdout } = await dt(recover);
  const [, first] = /entries from (\d+) on are dropped/u.exec(stdout) ?? [];
  expect(stdout.match(/^.* discards .*$/gmu)).toEqual([
    expect.stringMatching(
      `^group ${groupId} discards entries ${first} to \\d+; snapshot ${Number.parseInt(snapshot, 10)}-\\S+$`,
    ),
  ]);
  const confirm = ["--confirm", "node 2, node 3 will never start again"];
  expect(await dt([...recover, ...confirm])).toMatchObject({ code: 0 });
  expect(snapshots()).not.toContain(snapshot);
  expect([has(1, 8), has(1, 10)]).toEqual([true, false]);
  await producer.close();

  const { services } = await up(1);
  await expect.poll(() => services.topics.histories().get(groupId)).toMatchObject([{ offset: 9 }]);
  await topics.delete("t");
  expect(services.topics.histories().size).toBe(0);
});
