import { QUICK, TIMEOUT_MS, until } from "@dt/test-kit";
import { expect, onTestFinished, test } from "vitest";
import {
  failRequest,
  MemoryLog,
  RaftClient,
  RaftServer,
  type EntryCursor,
  type RaftGroup,
} from "../../src/index.ts";
import { freePorts } from "../../testing/free-ports.ts";
import { StoredCluster } from "./stored-list.kit.ts";

const TIMING = { electionTimeoutMinMs: 1500, electionTimeoutMaxMs: 3000 };

async function started() {
  const cluster = new StoredCluster(3, TIMING);
  await cluster.start();
  const { id } = await cluster.leader();
  await cluster.write("a");
  const other = (id % 3) + 1;
  const read = (): { text: string } => {
    const outcome = { text: "waits" };
    cluster
      .node(other)
      .group?.read(
        { ready: () => (outcome.text = "ready"), fail: ({ code }) => (outcome.text = code) },
        true,
      );
    return outcome;
  };
  return { cluster, other, read };
}

test.each(["commit", "restore"])(
  "a follower whose %s hangs rejects reads after a while, and serves them again afterwards",
  async (call) => {
    const { cluster, other, read } = await started();
    if (call === "restore") {
      await cluster.stop(other);
    }
    const release = cluster.db(other).block(call);
    await cluster.write("b", "c", "d");
    if (call === "restore") {
      await cluster.write("e", "f");
      await cluster.start(other);
      await cluster.runUntil("the restore", () => cluster.db(other).calls.includes("restore"));
    }
    const first = read();
    await cluster.run(2000);
    expect([first.text, read().text]).toEqual(["DT_RAFT_NOT_LEADER", "DT_RAFT_NOT_LEADER"]);
    release();
    await cluster.run(2000);
    const later = read();
    await cluster.run(100);
    expect(later.text).toBe("ready");
  },
);

test("a follower serves a read after a short delay of its store", async () => {
  const { cluster, other, read } = await started();
  const release = cluster.db(other).block("commit");
  cluster.propose((await cluster.leader()).group, "b");
  await cluster.run(100);
  const waiting = read();
  await cluster.run(500);
  expect(waiting.text).toBe("waits");
  release();
  await cluster.run(100);
  expect(waiting.text).toBe("ready");
});

const [WRITE, READ] = [256, 257];

/** Never catches up while `stall` is pending. */
class Counter {
  readonly appliesAsync = true;
  count = 0;
  reads = 0;
  stall: Promise<void> | null = null;

  async applyBatch(entries: EntryCursor, results: number[]): Promise<void> {
    await this.stall;
    while (entries.next()) {
      results.push(++this.count);
    }
  }
}

test("a client moves a read away from a lagging member, avoids it, and returns to it", async () => {
  const members = (await freePorts(3)).map((port, at) => ({
    nodeId: at + 1,
    host: "127.0.0.1",
    port,
  }));
  const stall = Promise.withResolvers<void>();
  const counters = members.map(() => new Counter());
  const groups: RaftGroup<number>[] = [];
  for (const [at, counter] of counters.entries()) {
    const server = new RaftServer({ clusterId: "lag", nodeId: at + 1, members });
    onTestFinished(() => (stall.resolve(), server.close(0)));
    const group = await server.addGroup<number>({
      groupId: 1,
      stateMachine: counter,
      log: new MemoryLog(),
      options: QUICK,
    });
    server
      .commands(1)
      .on(WRITE, (request, body, start, end) =>
        group.propose(0, body, start, end, {
          succeed: () => request.replyEmpty(),
          fail: (error) => failRequest(request, error),
        }),
      )
      .on(READ, (request) => {
        counter.reads++;
        group.read(
          {
            ready: () => request.replyBytes(Buffer.of(counter.count)),
            fail: (error) => failRequest(request, error),
          },
          true,
        );
      });
    await server.listen();
    groups.push(group);
  }
  const client = new RaftClient({ endpoints: members, timeoutMs: TIMEOUT_MS });
  onTestFinished(() => client.close());
  const call = (command: number, anyMember: boolean): Promise<unknown> =>
    client.call(
      command,
      1,
      () => {},
      null,
      (body, start) => body[start],
      { idempotent: true, anyMember },
    );
  await until("a leader", () => groups.some((group) => group.status().role === "leader"));
  const lagging = counters[
    groups.findIndex((group) => group.status().role !== "leader")
  ] as Counter;
  lagging.stall = stall.promise;
  await call(WRITE, false);

  // A pause of the process can outlast the avoidance, so one round of reads without the member is enough.
  const isAvoided = async (): Promise<boolean> => {
    const before = lagging.reads;
    const counts = await Promise.all(Array.from({ length: 6 }, () => call(READ, true)));
    expect(counts).not.toContain(0);
    return before > 0 && lagging.reads === before;
  };
  while (!(await isAvoided())) {
    expect(lagging.reads).toBeLessThan(100);
  }

  stall.resolve();
  const before = lagging.reads;
  await expect.poll(() => call(READ, true).then(() => lagging.reads)).toBeGreaterThan(before);
});
