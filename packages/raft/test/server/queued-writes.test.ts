import { AsyncLocalStorage } from "node:async_hooks";
import { setImmediate as nextTurn } from "node:timers/promises";
import { addService, jsonService, unary } from "@dt/rpc";
import { TIMEOUT_MS, until } from "@dt/test-kit";
import { expect, onTestFinished, test } from "vitest";
import { CHECKED_RETRIES_LEVEL } from "../../src/entry/session-prefix.ts";
import {
  asServiceError,
  createGroupClient,
  MemoryLog,
  RaftClient,
  RaftError,
  type EntryCursor,
  type RaftGroup,
} from "../../src/index.ts";
import { startServers } from "./server.kit.ts";

const Items = jsonService("Items", { add: unary<string, number>() });
const UNKNOWN = { code: "DT_RAFT_OUTCOME_UNKNOWN", mayHaveExecuted: true };
/** Runs work as a callback queue does, without the context of the call. */
const detached = AsyncLocalStorage.snapshot();

interface Attempt {
  readonly group: RaftGroup<number>;
  /** Counts the runs for this item, from 1. */
  readonly run: number;
  readonly write: (text: string) => Promise<number>;
}

/** The first response for the item "lost" is lost, so the client retries that call. */
async function serve(
  add: (item: string, attempt: Attempt) => Promise<number>,
  allowChangedRetries = false,
  maxLevel = CHECKED_RETRIES_LEVEL,
) {
  const { servers, members } = await startServers(1);
  const applied: string[] = [];
  const stateMachine = {
    allowChangedRetries,
    applyBatch(entries: EntryCursor, results: number[]): void {
      while (entries.next()) {
        results.push(applied.push(entries.buf.toString("utf8", entries.start, entries.end)));
      }
    },
    encodeResult: (count: number) => Buffer.of(count),
    decodeResult: (bytes: Buffer) => bytes[0]!,
  };
  const group = await servers[0]!.addGroup({
    groupId: 1,
    stateMachine,
    log: new MemoryLog(),
    options: { maxLevel },
  });
  const write = (text: string): Promise<number> => group.write(Buffer.from(text));
  const runs = new Map<string, number>();
  addService(servers[0]!.commands(1), Items, {
    async add(item) {
      const run = (runs.get(item) ?? 0) + 1;
      runs.set(item, run);
      const count = await add(item, { group, run, write });
      if (item === "lost" && run === 1) {
        throw asServiceError(new RaftError({ code: "DT_RAFT_LEADERSHIP_LOST", term: 1 }));
      }
      return count;
    },
  });
  await until(() => group.isLeader && group.appliedLevel === maxLevel);
  const client = new RaftClient({ endpoints: members, timeoutMs: TIMEOUT_MS });
  onTestFinished(() => client.close());
  const items = createGroupClient(Items, client, { groupId: 1, session: true });
  return { items, applied };
}

test.for([6, 7])("a write outside the call's context is not retried at level %i", async (level) => {
  const { items, applied } = await serve(
    (item, { write }) => detached(() => write(item)),
    false,
    level,
  );
  expect(await items.add("kept")).toBe(1);
  await expect(items.add("lost")).rejects.toMatchObject({
    ...UNKNOWN,
    fault: { remoteCode: "DT_RAFT_RETRY_UNSAFE" },
  });
  expect(applied).toEqual(["kept", "lost"]);
});

test("a call whose data is in another call's write is not retried", async () => {
  const [data, written] = [Promise.withResolvers<string>(), Promise.withResolvers<number>()];
  const { items, applied } = await serve(async (item, { run, write }) => {
    if (item === "first") {
      written.resolve(write(`first ${await data.promise}`));
    } else if (run > 1) {
      return write(item);
    } else {
      data.resolve(item);
    }
    return written.promise;
  });
  const outcomes = await Promise.allSettled([items.add("first"), items.add("lost")]);
  expect(outcomes).toMatchObject([{ value: 1 }, { reason: UNKNOWN }]);
  expect(applied).toEqual(["first lost"]);
});

test("a retry whose write leaves the call's context is not applied again", async () => {
  const { items, applied } = await serve((item, { run, write }) =>
    run === 1 ? write(item) : detached(() => write(item)),
  );
  await expect(items.add("lost")).rejects.toMatchObject(UNKNOWN);
  expect(await items.add("later")).toBe(2);
  expect(applied).toEqual(["lost", "later"]);
});

test("a slow handler that overlaps other writes is retried, and they succeed", async () => {
  const others: Promise<number>[] = [];
  const { items, applied } = await serve(async (item, { run, write }) => {
    others.push(detached(() => write(`other ${run}`)));
    await (run === 1 ? others[0] : nextTurn().then(() => nextTurn()));
    return write(item);
  });
  expect(await items.add("lost")).toBe(2);
  expect(await Promise.all(others)).toEqual([1, 3]);
  expect(applied).toEqual(["other 1", "lost", "other 2"]);
});

test("a read that overlaps a write is retried", async () => {
  const { items } = await serve(async (_, { group, run, write }) => {
    void detached(() => write("other"));
    return group.readBarrier(() => run);
  });
  expect(await items.add("lost")).toBe(2);
});

test.for([
  ["by default", false, false, UNKNOWN],
  ["with allowChangedRetries", true, false, 1],
  ["after isRetry", false, true, 1],
] as const)("a retry with another entry, %s", async ([, isAllowed, claims, outcome]) => {
  const { items, applied } = await serve(async (item, { group, run, write }) => {
    if (claims) {
      group.isRetry();
      // The entry of such a call may wait behind other writes.
      await detached(() => write("other"));
    }
    return (await write(`${item} ${run}`)) - Number(claims);
  }, isAllowed);
  expect({ got: await items.add("lost").catch((error: unknown) => error) }).toMatchObject({
    got: outcome,
  });
  expect(applied.filter((text) => text !== "other")).toEqual(["lost 1"]);
});
