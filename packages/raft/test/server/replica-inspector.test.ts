import { STEADY, until } from "@dt/test-kit";
import { describe, expect, onTestFinished, test } from "vitest";
import { MemoryLog, RaftServer, type EntryCursor, type RaftGroup } from "../../src/index.ts";
import { freePorts } from "../../testing/free-ports.ts";
import { Sum } from "./server.kit.ts";

class Compared extends Sum {
  replicaCapabilities = ["add"];
  readonly replicaDigestEveryMs = 1;
  digests = 0;

  replicaDigest(): string | Promise<string> {
    this.digests++;
    return String(this.value);
  }
}

/** Its digest would be wrong if a batch ran during the call. */
class AsyncCompared extends Compared {
  readonly appliesAsync = true;

  // oxlint-disable-next-line typescript/no-misused-promises
  override async applyBatch(entries: EntryCursor, results: number[]): Promise<void> {
    await new Promise(setImmediate);
    super.applyBatch(entries, results);
  }

  override async replicaDigest(): Promise<string> {
    await new Promise(setImmediate);
    return super.replicaDigest();
  }
}

async function start(Machine = Compared) {
  const members = (await freePorts(3)).map((port, i) => ({
    nodeId: i + 1,
    host: "127.0.0.1",
    port,
  }));
  const options = STEADY;
  const nodes = await Promise.all(
    members.map(async ({ nodeId }) => {
      const errors: string[] = [];
      const error = (_: unknown, message: string) => void errors.push(message);
      const logger = { debug() {}, info() {}, warn() {}, error };
      const server = new RaftServer({ clusterId: "test", nodeId, members }, { logger });
      onTestFinished(() => server.close(0));
      const machine = new Machine();
      await server.listen();
      const served = { groupId: 1, stateMachine: machine, log: new MemoryLog(), options };
      return {
        server,
        machine,
        errors,
        group: await server.addGroup({ ...served, firstLeader: 1 }),
      };
    }),
  );
  const leader = await until(() => nodes.find(({ group }) => group.status().role === "leader"));
  const [second, third] = nodes.filter((node) => node !== leader);
  return { nodes, leader, second: second!, third: third! };
}

function add(group: RaftGroup<number>): Promise<number> {
  return new Promise((succeed, fail) =>
    group.propose(0, Buffer.of(0, 0, 0, 1), 0, 4, { succeed, fail }),
  );
}

/** Keeps several writes in flight until `isDone`. */
async function writeUntil(group: RaftGroup<number>, isDone: () => boolean): Promise<void> {
  let isRunning = true;
  const writers = Array.from({ length: 8 }, async () => {
    while (isRunning) {
      await add(group);
    }
  });
  await until(isDone).finally(() => (isRunning = false));
  await Promise.all(writers);
}

describe.each([Compared, AsyncCompared])("$name", (Machine) => {
  test("under load, only the replica that differs reports it, once, until it matches again", async () => {
    const { nodes, leader, third } = await start(Machine);
    const compared = (count: number) => {
      const before = nodes.map(({ machine }) => machine.digests);
      return () => nodes.every(({ machine }, i) => machine.digests >= before[i]! + count);
    };
    await writeUntil(leader.group, compared(2));
    expect(nodes.flatMap(({ errors }) => errors)).toEqual([]);

    third.machine.value += 1000;
    await writeUntil(leader.group, () => third.group.status().divergedIndex !== 0);
    await writeUntil(leader.group, compared(2));
    expect(third.errors).toEqual(["replica differs from the majority"]);
    expect(nodes.filter(({ errors }) => errors.length > 0)).toEqual([third]);

    third.machine.value -= 1000;
    await writeUntil(leader.group, () => third.group.status().divergedIndex === 0);
  });
});

test("a leader that differs from both followers reports itself", async () => {
  const { nodes, leader } = await start();
  leader.machine.value += 1000;
  await add(leader.group);
  await until(() => leader.group.status().divergedIndex !== 0);
  expect(nodes.filter(({ errors }) => errors.length > 0)).toEqual([leader]);
});

test("all replicas report it if no two agree", async () => {
  const { nodes, leader } = await start();
  nodes.forEach(({ machine }, i) => (machine.value += 1000 * i));
  await add(leader.group);
  await until(() => nodes.every(({ group }) => group.status().divergedIndex !== 0));
  expect(nodes.map(({ errors }) => errors.length)).toEqual([1, 1, 1]);
});

test("two of three replicas cannot tell which one is wrong", async () => {
  const { leader, second, third } = await start();
  await third.server.close(0);
  second.machine.value += 1000;
  const { digests } = second.machine;
  await writeUntil(leader.group, () => second.machine.digests >= digests + 3);
  expect([leader, second].map(({ group }) => group.status().divergedIndex)).toEqual([0, 0]);
});

test("a capability is rejected until every member has it and responds", async () => {
  const { leader, second, third } = await start();
  const check = () => leader.group.requireCapability("cancel");
  const rejection = { code: "DT_RAFT_UNSUPPORTED", mayHaveExecuted: false };
  await until(async () => ![...(await leader.group.memberCapabilities()).values()].includes(null));
  leader.machine.replicaCapabilities.push("cancel");
  second.machine.replicaCapabilities.push("cancel");
  const fault = { capability: "cancel", nodeIds: [third.group.nodeId] };
  await expect(check()).rejects.toMatchObject({ ...rejection, fault });

  third.machine.replicaCapabilities.push("cancel");
  await expect(check()).resolves.toBeUndefined();

  await third.server.close(0);
  await expect(check()).rejects.toMatchObject({ ...rejection, fault });
});
