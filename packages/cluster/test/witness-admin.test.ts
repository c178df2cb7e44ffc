import { RaftAdmin, RaftClient, RaftError } from "@dt/raft";
import { freePorts } from "@dt/raft/testing/internal";
import { scratchDirectory } from "@dt/test-kit/scratch";
import { afterAll, expect, onTestFinished, test, vi } from "vitest";
import {
  GroupAdmin,
  startNode,
  type GroupChange,
  type ListedGroup,
  type NewGroup,
} from "../src/index.ts";
import { isWitnessEntry } from "../src/metadata/witness-entry.ts";

const timeoutMs = 60_000;
const TRIO = { kind: "tree", members: [1, 2, 3] };
const PAIR = { kind: "tree", members: [1, 2], hasWitness: true };

const members = (await freePorts(3)).map((port, at) => ({
  nodeId: at + 1,
  host: "127.0.0.1",
  port,
}));
const nodes = await Promise.all(
  members.map(({ nodeId }) =>
    startNode({ clusterId: "test", nodeId, members, dataDir: scratchDirectory(afterAll) }),
  ),
);
const client = new RaftClient({ endpoints: members, timeoutMs });
const admin = new GroupAdmin(client, { timeoutMs });
afterAll(async () => {
  await client.close();
  await Promise.all(nodes.map((node) => node.close()));
});

/** Fails the proposal of a witness record whenever `next` returns a fault. */
function failRecords(next: () => RaftError["fault"] | undefined): void {
  for (const { configGroup } of nodes) {
    const propose = configGroup.propose.bind(configGroup);
    const spy = vi.spyOn(configGroup, "propose").mockImplementation((...args) => {
      const [bizType, bytes, start, end, completion] = args;
      const fault = isWitnessEntry(bizType, Buffer.from(bytes.subarray(start, end)))
        ? next()
        : undefined;
      return fault === undefined ? propose(...args) : completion.fail(new RaftError(fault));
    });
    onTestFinished(() => spy.mockRestore());
  }
}

test("creates a pair although the config leader changes while it writes the witness", async () => {
  const faults: RaftError["fault"][] = [
    { code: "DT_RAFT_TRANSFERRING", to: 2 },
    { code: "DT_RAFT_LEADERSHIP_LOST", term: 1 },
  ];
  failRecords(() => faults.shift());
  const added = await admin.addAll([PAIR]);
  expect(faults).toEqual([]);
  expect(await admin.withoutWitness(added)).toEqual(new Set());
});

test("reports the leader's code if the witness cannot be written in time", async () => {
  failRecords(() => ({ code: "DT_RAFT_LEADERSHIP_LOST", term: 1 }));
  await admin.list();
  await expect(new GroupAdmin(client, { timeoutMs: 2000 }).add(PAIR)).rejects.toMatchObject({
    code: "DT_RPC_REMOTE",
    remoteCode: "DT_RAFT_LEADERSHIP_LOST",
  });
});

/** Waits until this many replicas and witnesses vote. */
function expectVotes(groupId: number, replicas: number, witnesses: number): Promise<void> {
  const votes = async (): Promise<unknown> => {
    const { configuration } = await new RaftAdmin(client, groupId).status();
    return [configuration?.voters.length, configuration?.witnesses.length];
  };
  return expect.poll(votes).toEqual([replicas + witnesses, witnesses]);
}

async function changed(group: NewGroup, change: GroupChange): Promise<ListedGroup> {
  return admin.change((await admin.add(group)).groupId, change);
}

test("finishes interrupted resizes without an operator, and changes no other witness", async () => {
  const untouched = [
    await admin.add({ ...PAIR, hasWitness: false }),
    await changed(PAIR, { members: [1, 2, 3] }),
    await changed(PAIR, { members: [1], replicas: 2 }),
    // Node 9 never arrives.
    await changed(PAIR, { members: [1, 2, 9], replicas: 3 }),
  ];
  const two = await changed(TRIO, { members: [1, 2], replicas: 2 });
  const three = await changed(PAIR, { members: [1, 2, 3], replicas: 3 });
  const one = await changed(PAIR, { members: [1], replicas: 1 });
  await expectVotes(two.groupId, 2, 1);
  await expectVotes(three.groupId, 3, 0);
  await expectVotes(one.groupId, 1, 0);
  expect(await Promise.all(untouched.map(({ groupId }) => admin.get(groupId)))).toEqual(untouched);
});
