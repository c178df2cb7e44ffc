import { AsyncLocalStorage } from "node:async_hooks";
import { setImmediate as nextTurn, setTimeout as sleep } from "node:timers/promises";
import type { IncomingRequest } from "@dt/rpc";
import { until } from "@dt/test-kit";
import { expect, onTestFinished, test } from "vitest";
import {
  failRequest,
  MemoryLog,
  RaftClient,
  RaftServer,
  type EntryCursor,
  type KeptResults,
  type RaftGroup,
  type StateMachine,
} from "../../src/index.ts";
import { freePorts } from "../../testing/free-ports.ts";

const WRITE = 256;

class Counter implements StateMachine<number>, KeptResults<number> {
  count = 0;

  applyBatch(entries: EntryCursor, results: number[]): void {
    while (entries.next()) {
      results.push(++this.count);
    }
  }

  encodeResult(result: number): Buffer {
    return Buffer.from([result]);
  }

  decodeResult(bytes: Buffer): number {
    return bytes.readUInt8(0);
  }
}

type Propose = (response: (value: number) => void) => void;

/** A node whose handler decides when it proposes, and a client that writes in a session. */
async function startNode(
  onWrite: (request: IncomingRequest, propose: Propose) => void | Promise<void>,
): Promise<{ counter: Counter; write: () => Promise<number>; group: RaftGroup<number> }> {
  const [port = 0] = await freePorts(1);
  const members = [{ nodeId: 1, host: "127.0.0.1", port }];
  const server = new RaftServer({ clusterId: "test", nodeId: 1, members });
  onTestFinished(() => server.close(0));
  const counter = new Counter();
  const group = await server.addGroup({ groupId: 1, stateMachine: counter, log: new MemoryLog() });
  server.commands(1).on(WRITE, (request) => {
    void onWrite(request, (response) =>
      group.propose(0, Buffer.alloc(0), 0, 0, {
        succeed: response,
        fail: (error) => failRequest(request, error),
      }),
    );
  });
  await server.listen();
  const client = new RaftClient({ endpoints: members, timeoutMs: 20_000 });
  onTestFinished(() => client.close());
  const write = (): Promise<number> =>
    client.call(
      WRITE,
      1,
      () => {},
      null,
      (body, start) => body.readUInt32BE(start),
      { session: true, timeoutMs: 4000 },
    );
  return { counter, write, group };
}

const lose = (request: IncomingRequest): void => void request.connection.close({ drainMs: 0 });
const reply = (request: IncomingRequest, value: number): void =>
  request.reply((writer, v: number) => writer.u32(v), value);

test("X1 a retried call is applied once even if its handler awaits before proposing", async () => {
  let requests = 0;
  const { counter, write } = await startNode(async (request, propose) => {
    const isLost = ++requests === 2;
    await nextTurn();
    await nextTurn();
    // Drop the second response, so that the client retries.
    propose((value) => (isLost ? lose(request) : reply(request, value)));
  });
  expect(await write()).toBe(1);
  expect(await write()).toBe(2);
  expect(await write()).toBe(3);
  expect([requests, counter.count]).toEqual([4, 3]);
});

test("a handler that takes half of the call's timeout runs once", async () => {
  let requests = 0;
  const { write } = await startNode(async (request, propose) => {
    requests++;
    await sleep(2000);
    propose((value) => reply(request, value));
  });
  expect([await write(), requests]).toEqual([1, 1]);
});

test("a proposal after the handler's response is outside the session", async () => {
  const { counter, write } = await startNode((request, propose) =>
    propose((value) => {
      reply(request, value);
      propose(() => propose(() => {}));
    }),
  );
  expect(await write()).toBe(1);
  await until(() => counter.count >= 3);
  expect(await write()).toBe(4);
});

test("work in an application queue belongs to the call if it is bound to the call's context", async () => {
  const queue: (() => void)[] = [];
  const worker = setInterval(() => queue.splice(0).forEach((work) => work()), 1);
  onTestFinished(() => clearInterval(worker));
  let requests = 0;
  const { counter, write } = await startNode((request, propose) => {
    const isLost = ++requests === 1;
    queue.push(
      AsyncLocalStorage.bind(() =>
        propose((value) => (isLost ? lose(request) : reply(request, value))),
      ),
    );
  });
  expect(await write()).toBe(1);
  expect([requests, counter.count]).toEqual([2, 1]);
});
