import type { GroupEntry, RaftGroup, RaftServer } from "@dt/raft";
import { RpcError, Status, type Handler } from "@dt/rpc";
import { until } from "@dt/test-kit";
import { expect, it, onTestFinished, vi } from "vitest";
import { BatchField, readInt64, recordCount } from "../src/batch/layout.ts";
import { EntryKind } from "../src/command/numbers.ts";
import { MqClient, MqCommand } from "../src/index.ts";
import { startMqCluster, type MqCluster } from "./mq-cluster.ts";

const GROUP_ID = 7;
const TRANSFERS = 10;
/** Messages between two leadership transfers. */
const STEP = 100;

/** A batch is admitted based on the preceding batches, which may be lost when the term ends. */
it("appends a batch only in the term in which its sequence was checked, across leader changes", async () => {
  const cluster = await startMqCluster(3, [GROUP_ID]);
  onTestFinished(() => cluster.close());
  const admitted = new Map<number, Set<number | undefined>>();
  for (const server of cluster.servers) {
    const group = groupOf(server);
    const propose = group.propose.bind(group);
    vi.spyOn(group, "propose").mockImplementation((kind, body, start, end, proposal) => {
      if (kind === EntryKind.batch) {
        const sequence = body.readInt32BE(start + BatchField.baseSequence);
        const terms = admitted.get(sequence) ?? new Set();
        admitted.set(sequence, terms.add(proposal.onlyInTerm));
      }
      propose(kind, body, start, end, proposal);
    });
  }

  const producer = new MqClient(cluster.client, { groupId: GROUP_ID }).producer({
    batchBytes: 1024,
  });
  let sent = 0;
  let isOver = false;
  const send = async (): Promise<void> => {
    while (!isOver) {
      await producer.send("orders", { value: String(sent++).padEnd(200) });
    }
  };
  const sending = Array.from({ length: 40 }, send);
  for (let transfers = 0; transfers < TRANSFERS; transfers++) {
    const wanted = sent + STEP;
    await until(() => sent >= wanted);
    await (await leadingGroup(cluster)).transferLeadership();
  }
  isOver = true;
  await Promise.all(sending);
  await producer.close();

  const entries = await entriesOf(await leadingGroup(cluster));
  let next = 0;
  for (const { payload, term } of entries) {
    expect(payload.readInt32BE(BatchField.baseSequence)).toBe(next);
    expect(readInt64(payload, BatchField.producerId)).toBeGreaterThanOrEqual(0);
    expect([...(admitted.get(next) ?? [])]).toContain(term);
    next += recordCount(payload, 0);
  }
  expect(next).toBe(sent);
  expect([...admitted.values()].some((terms) => terms.has(undefined))).toBe(false);
  expect(new Set(entries.map(({ term }) => term)).size).toBeGreaterThan(1);
});

it.each([
  ["DT_SERVER_RIGHTS_DENIED", Status.denied],
  ["DT_MQ_BATCH_TOO_LARGE", Status.tooLarge],
])("reports an unknown outcome if the retry of a stored batch gets %s", async (code, status) => {
  const cluster = await startMqCluster(1, [GROUP_ID]);
  onTestFinished(() => cluster.close());
  const table = (await cluster.leaderOf(GROUP_ID)).commands(GROUP_ID);
  const produce = table.find(MqCommand.produce) as Handler;
  let isFirst = true;
  table.off(MqCommand.produce);
  table.on(MqCommand.produce, (request, body, start, end) => {
    if (isFirst) {
      isFirst = false;
      produce(request, body, start, end);
      request.connection.destroy(new RpcError({ code: "DT_RPC_CLOSED", wasSent: false }));
    } else {
      request.fail(status, code, "rejected");
    }
  });
  const mq = new MqClient(cluster.client, { groupId: GROUP_ID });
  await using producer = mq.producer();
  await expect(producer.send("orders", "stored")).rejects.toMatchObject({
    code: "DT_RAFT_OUTCOME_UNKNOWN",
    mayHaveExecuted: true,
  });
  await expect(producer.send("orders", "not stored")).rejects.toMatchObject({
    mayHaveExecuted: false,
  });
  expect(await mq.describe("orders")).toMatchObject([{ nextOffset: 1 }]);
});

async function leadingGroup(cluster: MqCluster): Promise<RaftGroup<unknown>> {
  return groupOf(await cluster.leaderOf(GROUP_ID));
}

function groupOf(server: RaftServer): RaftGroup<unknown> {
  return server.groups().find(({ groupId }) => groupId === GROUP_ID) as RaftGroup<unknown>;
}

/** All acknowledged batches. */
async function entriesOf(group: RaftGroup<unknown>): Promise<GroupEntry[]> {
  await new Promise<void>((ready, fail) => group.read({ ready, fail }));
  const found: GroupEntry[] = [];
  for (let index = 1; ;) {
    const { entries, nextIndex } = await group.entries(index, 1 << 20);
    if (nextIndex === index) {
      return found;
    }
    found.push(...entries.filter(({ bizType }) => bizType === EntryKind.batch));
    index = nextIndex;
  }
}
