import { once } from "node:events";
import { until } from "@dt/test-kit";
import { expect, onTestFinished, test, vi } from "vitest";
import { ByteWriter } from "@dt/codec";
import { TakeIds } from "../src/client/worker/take-ids.ts";
import { decodeLeases, encodeTake, type TakeId } from "../src/command/work.ts";
import { MqClient, MqCommand, type MqError, type FailedJob, type MqChannel } from "../src/index.ts";
import { GROUP, HOUR_MS, LEASE_MS, pass, startQueue, type QueueKit } from "./queue-kit.ts";

/** Resolves with `offset/attempt` for each job. */
async function take({ mq }: QueueKit, id: TakeId, countsStalls = false): Promise<string[]> {
  const wanted = {
    queue: "mail",
    count: 2,
    leaseMs: LEASE_MS,
    tags: [],
    deadLetterTopic: "",
    id,
    countsStalls,
  };
  const { jobs } = await mq.raft.call(MqCommand.take, GROUP, encodeTake, wanted, decodeLeases);
  return jobs.map(({ offset, tries, postponed = 0 }) => `${offset}/${tries - postponed}`);
}

test.each([{ keyConcurrency: null }, { keyConcurrency: 10 }])(
  "only the jobs of a lost take return, ahead of the backlog: %o",
  async ({ keyConcurrency }) => {
    const kit = await startQueue();
    await kit.queue.configure({ keyConcurrency });
    for (let count = 0; count < 10; count++) {
      await kit.queue.send("job", { key: "key" });
    }
    pass(1000);
    const [ids, other] = [new TakeIds(), new TakeIds()];
    ids.received((await take(kit, ids.next())).length);
    other.next();
    expect(await take(kit, other.next())).toEqual(["2/1", "3/1"]);
    const [lost, delayed, retry] = [ids.next(), ids.next(), ids.next()];
    // These usually share a log entry.
    expect(await Promise.all([take(kit, lost), take(kit, retry)])).toEqual([["4/1", "5/1"], []]);
    expect(await take(kit, delayed)).toEqual([]);
    ids.received(0);
    expect(await take(kit, ids.next())).toEqual(["4/1", "5/1"]);
    ids.received(2);
    expect(await take(kit, ids.next())).toEqual(["6/1", "7/1"]);
  },
);

test("a late report leaves a job with the worker that has it now", async () => {
  const kit = await startQueue();
  await kit.queue.send("job");
  const ids = new TakeIds();
  await take(kit, ids.next());
  pass(HOUR_MS);
  expect(await kit.take()).toMatchObject([{ tries: 2 }]);
  await take(kit, ids.next());
  expect(await kit.queue.status()).toMatchObject({ running: 1 });
});

test("the requests of clients before 0.6.0 are rejected with the upgrade step", async () => {
  const { mq, queue } = await startQueue();
  await queue.send("job");
  // `queue · count · lease · tags`, and from 0.3.0 on the dead-letter topic.
  const old = Buffer.from([4, ...Buffer.from("mail"), 1, 100, 0]);
  for (const [command, body] of [
    [MqCommand.take, old],
    [MqCommand.take, Buffer.concat([old, Buffer.of(0)])],
    [MqCommand.inspectQueue, Buffer.from('{"op":"result","queue":"mail","offset":0}')],
  ] as const) {
    const call = mq.raft.call(
      command,
      GROUP,
      (writer) => writer.bytes(body),
      null,
      () => null,
    );
    await expect(call).rejects.toThrow(/DT_MQ_OLD_CLIENT.*upgrade it to dt 0.6.0/u);
  }
  const worker = queue.worker();
  await worker.run(() => void worker.close());
  expect(await queue.status()).toMatchObject({ waiting: 0, running: 0 });
});

test.each([
  { maxStalls: undefined, deaths: 1, outcome: "DT_MQ_JOB_FAILED of a" },
  { maxStalls: 0, deaths: 1, outcome: "DT_MQ_JOB_FAILED of a" },
  { maxStalls: 2, deaths: 2, outcome: "attempt 1" },
  { maxStalls: 1, deaths: 2, outcome: "DT_MQ_JOB_FAILED of a" },
])("a job with one attempt whose workers die: %o", async ({ maxStalls, deaths, outcome }) => {
  const kit = await startQueue();
  await kit.queue.send("job", { id: "a", maxTries: 1 });
  for (let count = 0; count < deaths; count++) {
    expect(await take(kit, new TakeIds().next(), true)).toEqual(["0/1"]);
    pass(HOUR_MS);
  }
  const events: unknown[] = [];
  const worker = kit.queue.worker({
    maxStalls,
    leaseMs: HOUR_MS,
    onError: (error) => events.push(error),
    onFailed: ({ code }: MqError, { id }: FailedJob) => events.push(`${code} of ${id}`),
  });
  void worker.run((_, { tries }) => events.push(`attempt ${tries}`));
  await until("an outcome", () => (pass(500), events.length > 0));
  await worker.close();
  expect(events).toEqual([outcome]);
  expect((await kit.queue.get("a"))?.state).toBe(outcome === "attempt 1" ? undefined : "failed");
});

test("with maxStalls, a handler that is aborted in an outage uses no attempt", async () => {
  const { mq, queue } = await startQueue();
  await queue.send("job", { maxTries: 1 });
  let network: Promise<unknown> = Promise.resolve();
  const channel: MqChannel = { call: (...call) => network.then(() => mq.raft.call(...call)) };
  const options = { leaseMs: 200, maxStalls: 1000, onError: (): void => {} };
  const worker = new MqClient(channel, { groupId: GROUP }).worker("mail", "orders", options);
  const attempts: number[] = [];
  await worker.run((_, job) =>
    attempts.push(job.tries) === 1 ? (network = once(job.signal, "abort")) : void worker.close(),
  );
  expect(attempts).toEqual([1, 1]);
});

test("by default, a failed job causes a warning unless onError has received its error", async () => {
  const { queue } = await startQueue();
  const warn = vi.spyOn(process, "emitWarning");
  onTestFinished(() => warn.mockRestore());
  await queue.send("throw", { maxTries: 1 });
  await queue.send("retry", { maxTries: 1 });
  const onError = vi.fn<(error: unknown) => void>();
  const worker = queue.worker({ onError });
  await worker.run(({ value }, job) => {
    if (value === "throw") {
      throw new Error("failed");
    }
    job.retryIn(0);
    void worker.close();
  });
  expect(onError).toHaveBeenCalledOnce();
  expect(
    warn.mock.calls.map(([text]) => String(text)).filter((text) => text.includes("for good")),
  ).toEqual([
    'job orders/0/1 has failed for good in queue "mail": DT_MQ_JOB_FAILED: the handler requested a retry',
  ]);
});

test("a channel that encodes a request again loses no take", async () => {
  const { mq, queue } = await startQueue();
  await queue.send("first", { maxTries: 1 });
  const channel: MqChannel = {
    call: (...call) => mq.raft.call(...call).finally(() => call[2](new ByteWriter(), call[3])),
  };
  const worker = new MqClient(channel, { groupId: GROUP }).worker("mail", "orders");
  const offsets: number[] = [];
  await worker.run(
    async ({ offset }) => {
      if (offsets.push(offset) === 1) {
        await queue.send("second");
        await until(() => offsets.length > 1);
      }
      void worker.close();
    },
    { concurrency: 2 },
  );
  expect(offsets).toEqual([0, 1]);
});

test("a job stays in the queue if an async onFailed rejects", async () => {
  const { queue } = await startQueue();
  await queue.send("job", { id: "a", maxTries: 1 });
  const worker = queue.worker({ onFailed: () => Promise.reject(new Error("not recorded")) });
  await expect(worker.run((_, job) => job.retryIn(0))).rejects.toThrow("not recorded");
  expect(await queue.get("a")).not.toBeNull();
});
