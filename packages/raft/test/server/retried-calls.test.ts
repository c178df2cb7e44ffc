import { AsyncLocalStorage } from "node:async_hooks";
import { addService, jsonService, unary } from "@dt/rpc";
import { TIMEOUT_MS } from "@dt/test-kit";
import { expect, onTestFinished, test } from "vitest";
import {
  asServiceError,
  createGroupClient,
  createStateMachine,
  MemoryLog,
  RaftClient,
  RaftError,
} from "../../src/index.ts";
import { startServers } from "./server.kit.ts";

const Items = jsonService("Items", { add: unary<string, number>() });

function createItems(allowChangedRetries = false) {
  return createStateMachine({
    state: [] as string[],
    apply: (state, batch: string[]) => state.push(...batch),
    allowChangedRetries,
  });
}

/** The first response is lost, so the client retries that call. */
async function serve(
  { servers, members }: Awaited<ReturnType<typeof startServers>>,
  stateMachine: ReturnType<typeof createItems>,
  add: (item: string, run: number) => Promise<number>,
) {
  let runs = 0;
  const group = await servers[0]!.addGroup({ groupId: 1, stateMachine, log: new MemoryLog() });
  addService(servers[0]!.commands(1), Items, {
    async add(item) {
      const run = ++runs;
      const count = await add(item, run);
      if (run === 1) {
        throw asServiceError(new RaftError({ code: "DT_RAFT_LEADERSHIP_LOST", term: 1 }));
      }
      return count;
    },
  });
  await group.waitForLeader();
  const client = new RaftClient({ endpoints: members, timeoutMs: TIMEOUT_MS });
  onTestFinished(() => client.close());
  return createGroupClient(Items, client, { groupId: 1, session: true });
}

test.for([false, true])(
  "a retry is applied once inside wrapHandler, with async authorize %s",
  async (isAsync) => {
    const span = new AsyncLocalStorage<string>();
    const started = await startServers(
      1,
      null,
      { rpcServer: isAsync ? { authorize: async () => true } : {} },
      {
        interceptors: [{ wrapHandler: (_request, next) => span.run("span", next) }],
      },
    );
    const items = createItems();
    const spans: unknown[] = [];
    const remote = await serve(started, items, (item) => {
      spans.push(span.getStore());
      return items.write([item]);
    });
    expect(await remote.add("a")).toBe(1);
    expect([items.state, spans]).toEqual([["a"], ["span", "span"]]);
  },
);

test("inside wrapHandler, a retried proposal is applied once", async () => {
  const interceptors = [{ wrapHandler: (_request: unknown, next: () => void) => next() }];
  const started = await startServers(1, null, {}, { interceptors });
  const items = createItems();
  const propose = (item: string) =>
    new Promise((succeed, fail) => {
      const payload = Buffer.from(JSON.stringify([item]));
      started.servers[0]!.group(1)!.propose(0, payload, 0, payload.length, { succeed, fail });
    });
  const remote = await serve(started, items, async () => {
    await propose("a");
    return 1;
  });
  await remote.add("a");
  expect(items.state).toEqual(["a"]);
});

test.for([false, true])(
  "a call with session %s is not acknowledged if its data was combined with a retry",
  async (session) => {
    const items = createItems();
    const [hasRetried, other] = [Promise.withResolvers<void>(), Promise.withResolvers<string>()];
    let combined: Promise<number>;
    const remote = await serve(await startServers(1), items, (item, run) => {
      if (run === 1) {
        return items.write([item]);
      } else if (run === 2) {
        combined = other.promise.then((next) => items.write([item, next]));
        hasRetried.resolve();
      } else {
        other.resolve(item);
      }
      return combined;
    });
    const outcomes = await Promise.allSettled([
      remote.add("retried"),
      hasRetried.promise.then(() => remote.add("new", { session })),
    ]);
    const unknown = { reason: { code: "DT_RAFT_OUTCOME_UNKNOWN", mayHaveExecuted: true } };
    expect(outcomes).toMatchObject([unknown, unknown]);
    await expect(combined!).rejects.toMatchObject({ code: "DT_RAFT_RETRY_CHANGED" });
    expect(items.state).toEqual(["retried"]);
  },
);

test("with allowChangedRetries, a retry with another command gets the first result", async () => {
  const items = createItems(true);
  const remote = await serve(await startServers(1), items, (item, run) =>
    items.write([`${item} ${run}`]),
  );
  expect(await remote.add("a")).toBe(1);
  expect(items.state).toEqual(["a 1"]);
});

test("the stored result of a session has the command's checksum", () => {
  const items = createItems();
  const stored = Buffer.from("fedcba9822c3a922", "hex");
  const outcome = items.decodeResult!(stored);
  expect(outcome).toEqual({ commandCrc: 0xfedcba98, text: '"é"' });
  expect(items.encodeResult!(outcome)).toEqual(stored);
});

test("a retry is not applied again after another write has taken its entry", async () => {
  const items = createItems();
  const detached = AsyncLocalStorage.snapshot();
  const remote = await serve(await startServers(1), items, async (item, run) => {
    if (run === 1) {
      return items.write([item]);
    }
    await expect(items.write(["other"])).rejects.toMatchObject({ code: "DT_RAFT_RETRY_CHANGED" });
    return detached(() => items.write([item]));
  });
  await expect(remote.add("a")).rejects.toMatchObject({ code: "DT_RAFT_OUTCOME_UNKNOWN" });
  expect(items.state).toEqual(["a"]);
});
