import assert from "node:assert/strict";
import { Status, ServiceError } from "@dt/rpc";
import { until } from "@dt/test-kit";
import { onTestFinished, test } from "vitest";
import {
  RaftError,
  type Member,
  type RaftClient,
  type RaftClientOptions,
} from "../../src/index.ts";
import { freePorts } from "../../testing/free-ports.ts";
import {
  GROUP,
  Journal,
  JournalNode,
  journalClient,
  take,
  write,
  type Line,
  type Renewal,
} from "./journal.kit.ts";

const WATCH = { service: Journal, method: "watch" } as const;

interface Cluster {
  readonly nodes: readonly JournalNode[];
  readonly members: readonly Member[];
  readonly client: RaftClient;
  readonly leader: () => Promise<JournalNode>;
}

async function start(count: number, options: Partial<RaftClientOptions> = {}): Promise<Cluster> {
  const ports = await freePorts(count);
  const members = ports.map((port, i) => ({ nodeId: i + 1, host: "127.0.0.1", port }));
  const nodes = await Promise.all(members.map((member) => JournalNode.start(member, members)));
  const client = journalClient(members, options);
  onTestFinished(async () => {
    await client.close();
    await Promise.all(nodes.map(({ server }) => server.close(0)));
  });
  const leader = async (): Promise<JournalNode> => {
    await until(() => nodes.some(({ leads }) => leads));
    return nodes.find(({ leads }) => leads) ?? leader();
  };
  return { nodes, members, client, leader };
}

function after(last: Line | null): { from: number } {
  return { from: last === null ? 0 : last.index + 1 };
}

function hasCode(code: RaftError["code"]) {
  return (error: unknown): boolean => error instanceof RaftError && error.code === code;
}

test("a typed method of a group's commands streams from the leader", async () => {
  const { nodes, client, leader } = await start(3);
  await write(client, 10);
  const lines = client.stream(WATCH, GROUP, after);
  const taken = await take(lines, 10);
  assert.deepEqual(
    taken.map(({ value }) => value),
    [1, 2, 3, 4, 5, 6, 7, 8, 9, 10],
  );
  assert.equal((await leader()).open, 1);
  await lines.return?.();
  await until(() => nodes.every(({ open }) => open === 0));
});

test("a command with custom codecs can stream", async () => {
  const { client, nodes } = await start(1);
  const [node] = nodes;
  node?.server.commands(GROUP).on(300, (request) => {
    const sides = { onMessage() {}, onEnd() {}, onWritable() {}, onAbort() {} };
    const nothing = { messages: 0, bytes: 0 };
    const accepted = request.connection.streams.accept(request, nothing, sides);
    accepted?.stream.send((writer, v: number) => writer.u32(v), 7);
    accepted?.reply(() => {}, null);
  });
  const numbers = client.stream(
    {
      command: 300,
      encode: (writer, from: number) => writer.u32(from),
      decode: (body, at) => body.readUInt32BE(at),
    },
    GROUP,
    (last) => last ?? 0,
  );
  const got: number[] = [];
  for await (const number of numbers) {
    got.push(number);
  }
  assert.deepEqual(got, [7]);
});

test("a watch delivers every line exactly once across leader changes and broken connections", async () => {
  const { nodes, members, client, leader } = await start(3);
  const writer = journalClient(members);
  onTestFinished(() => writer.close());
  const lines = client.stream(WATCH, GROUP, after);
  const taken: Line[] = [];
  const reading = (async () => {
    while (taken.length < 600) {
      taken.push(...(await take(lines, 10, taken.length)));
    }
  })();
  for (let round = 0; round < 6; round++) {
    const writing = write(writer, 100, 100 * round + 1);
    // New lines prove that a stream is open.
    await until(() => taken.length > 100 * round + 20);
    const first = await leader();
    if (round % 2 === 0) {
      first.cut();
    } else {
      await first.group.transferLeadership().catch(() => {}); // After a timeout, the leader stays.
    }
    await writing;
  }
  await reading;
  const { values } = await leader();
  // A new leader may not know yet that the last entry is committed.
  await until(() => values.length >= 600);
  assert.deepEqual(
    taken.map(({ value }) => value),
    values.slice(0, 600),
  );
  assert.ok(nodes.reduce((sum, { opened }) => sum + opened, 0) > 3, "it was opened again");
});

test("streams move to another node when their group stops, and the connections stay open", async () => {
  const { nodes, client, leader } = await start(3);
  await write(client, 10);
  const lines = client.stream(WATCH, GROUP, after);
  await take(lines, 10);
  const first = await leader();
  assert.equal(first.open, 1);
  const ended: unknown[] = [];
  for (const connection of first.server.rpc.connections) {
    connection.onClose((error) => ended.push(error));
  }
  await first.group.close();
  await until(() => first.open === 0);
  await write(client, 10, 11);
  await take(lines, 10, 10);
  assert.equal(nodes.filter(({ open }) => open === 1).length, 1);
  assert.deepEqual(ended, []);
});

test("buffered messages are read before the stream reopens at the reader's position", async () => {
  const { client, leader } = await start(1);
  await write(client, 50);
  const node = await leader();
  const asked: (number | null)[] = [];
  const lines = client.stream(WATCH, GROUP, (last) => {
    asked.push(last?.index ?? null);
    return after(last);
  });
  await until(() => node.made === 50);
  await take(lines, 1);
  node.cut();
  await until(() => node.open === 0);
  await take(lines, 49, 1);
  assert.deepEqual(asked, [null]);
  await write(client, 1);
  await take(lines, 1, 50);
  assert.deepEqual(asked, [null, 49]);
});

test("a slow reader applies backpressure to the source", async () => {
  const { client, leader } = await start(1, { rpc: { streamWindowMessages: 16 } });
  await write(client, 200);
  const node = await leader();
  const lines = client.stream(WATCH, GROUP, after);
  await take(lines, 1);
  await write(client, 20, 201);
  assert.ok(node.made <= 1 + 2 * 16, `${node.made} messages were made`);
  await take(lines, 219, 1);
});

test("many streams share one connection, and each gets everything", async () => {
  const { client, leader } = await start(1);
  const watches = Array.from({ length: 200 }, () => client.stream(WATCH, GROUP, after));
  const node = await leader();
  await write(client, 5);
  await Promise.all(watches.map((lines) => take(lines, 5)));
  const clients = [...node.server.rpc.connections].filter(({ peer }) => peer.nodeId === 0);
  assert.equal(clients.length, 1);
  node.cut();
  await write(client, 5, 6);
  await Promise.all(watches.map((lines) => take(lines, 5, 5)));
  for (const lines of watches) {
    await lines.return?.();
  }
  await until(() => node.open === 0);
});

test("a stream over the connection's limit is rejected, not queued", async () => {
  const { client } = await start(1, { rpc: { maxInFlightRequests: 300 } });
  const watches = Array.from({ length: 256 }, () => client.stream(WATCH, GROUP, after));
  await write(client, 1);
  await Promise.all(watches.map((lines) => take(lines, 1)));
  const one = client.stream(WATCH, GROUP, after);
  await assert.rejects(one.next(), { remoteCode: "DT_RPC_TOO_MANY_STREAMS" });
});

test("cancelling at any stage ends the loop immediately and closes the stream on the node", async () => {
  const { nodes, client, leader } = await start(1);
  const [port = 0] = await freePorts(1);
  const lonely = journalClient([{ nodeId: 1, host: "127.0.0.1", port }]);
  onTestFinished(() => lonely.close());
  const reason = new Error("enough");
  const isCancelled = (error: unknown): boolean =>
    hasCode("DT_RAFT_CANCELLED")(error) && (error as Error).cause === reason;

  const before = client.stream(WATCH, GROUP, after, { signal: AbortSignal.abort(reason) });
  await assert.rejects(before.next(), isCancelled);

  const searching = new AbortController();
  const nowhere = lonely.stream(WATCH, GROUP, after, { signal: searching.signal });
  const waiting = assert.rejects(nowhere.next(), isCancelled);
  searching.abort(reason);
  await waiting;

  await write(client, 10);
  const node = await leader();
  const quiet = new AbortController();
  const idle = client.stream(WATCH, GROUP, after, { signal: quiet.signal });
  await take(idle, 10);
  const next = assert.rejects(idle.next(), isCancelled);
  quiet.abort(reason);
  await next;
  assert.deepEqual(await idle.next(), { value: undefined, done: true });

  const full = new AbortController();
  const unread = client.stream(WATCH, GROUP, after, { signal: full.signal });
  await until(() => node.made === 20);
  await take(unread, 1);
  full.abort(reason);
  await assert.rejects(unread.next(), isCancelled);

  const broken = new AbortController();
  const lost = client.stream(WATCH, GROUP, after, { signal: broken.signal });
  await take(lost, 10);
  const again = assert.rejects(lost.next(), isCancelled);
  await node.server.close(0);
  broken.abort(reason);
  await again;
  await until(() => nodes.every(({ open }) => open === 0));
});

test("a request stream restarts when the stream is reopened", async () => {
  const { nodes, client, leader } = await start(3);
  const sources: number[] = [];
  let next: () => void = () => {};
  const renewals = client.stream({ service: Journal, method: "renew" }, GROUP, async function* () {
    const source = sources.push(0);
    for (let lease = 1; ; lease++) {
      yield { lease: source * 100 + lease };
      await new Promise<void>((resolve) => {
        next = resolve;
      });
    }
  });
  const responses: (Renewal | undefined)[] = [(await renewals.next()).value];
  next();
  responses.push((await renewals.next()).value);
  const first = responses.map((one) => one?.lease ?? 0);
  assert.equal(first[1], (first[0] ?? 0) + 1);
  (await leader()).cut();
  const again = (await renewals.next()).value?.lease ?? 0;
  assert.equal(again % 100, 1);
  assert.ok(again > (first[1] ?? 0));
  next();
  await renewals.return?.();
  next();
  await until(() => nodes.every(({ open }) => open === 0));
});

test("a non-retriable rejection ends the stream", async () => {
  const { client, nodes } = await start(1);
  let asked = 0;
  nodes[0]?.server.commands(GROUP).on(300, () => {
    asked++;
    throw new ServiceError(Status.denied, "TEST_REFUSED", "no");
  });
  const rejected = { command: 300, encode: () => {}, decode: () => null };
  await assert.rejects(client.stream(rejected, GROUP, () => null).next(), {
    remoteCode: "TEST_REFUSED",
  });
  class OwnError extends Error {}
  const toError = (): Error => new OwnError();
  const own = client.stream(rejected, GROUP, () => null, { toError });
  await assert.rejects(own.next(), OwnError);
  assert.equal(asked, 2);
});

test("a stream fails if it finds no node in time, initially or after a disconnect", async () => {
  const { nodes, client } = await start(3);
  const missing = client.stream(WATCH, 77, after);
  await assert.rejects(missing.next(), hasCode("DT_RAFT_GROUP_NOT_FOUND"));
  await write(client, 1);
  const lines = client.stream(WATCH, GROUP, after, { reopenMs: 300 });
  await take(lines, 1);
  await Promise.all(nodes.map(({ server }) => server.close(0)));
  await assert.rejects(lines.next(), hasCode("DT_RAFT_NO_LEADER"));
  const late = client.stream(WATCH, GROUP, after, { timeoutMs: 100 });
  await assert.rejects(late.next(), hasCode("DT_RAFT_NO_LEADER"));
});

test("closing the client ends its streams", async () => {
  const { client } = await start(1);
  await write(client, 1);
  const lines = client.stream(WATCH, GROUP, after);
  await take(lines, 1);
  const ended = assert.rejects(lines.next(), hasCode("DT_RAFT_CLIENT_CLOSED"));
  await client.close();
  await ended;
  await assert.rejects(client.stream(WATCH, GROUP, after).next(), hasCode("DT_RAFT_CLIENT_CLOSED"));
});

test("any member serves a stream, also without a leader", async () => {
  const { nodes, members, client } = await start(3);
  await write(client, 10);
  const [one, ...others] = nodes;
  assert.ok(one);
  await until(() => one.values.length === 10);
  await Promise.all(others.map(({ server }) => server.close(0)));
  const fresh = journalClient(members);
  onTestFinished(() => fresh.close());
  const options = { anyMember: true };
  const lines = fresh.stream(WATCH, GROUP, (last) => ({ ...after(last), anywhere: true }), options);
  await take(lines, 10);
  one.cut();
  await until(() => one.open === 0);
  const next = lines.next();
  await until(() => one.open === 1);
  await lines.return?.();
  assert.deepEqual(await next, { value: undefined, done: true });
});

test("an invalid method or timeout is rejected synchronously", async () => {
  const { client } = await start(1);
  const count = { service: Journal, method: "count" as "watch" } as const;
  assert.throws(() => client.stream(count, GROUP, after), hasCode("DT_RAFT_OPTIONS"));
  const options = { timeoutMs: NaN };
  assert.throws(() => client.stream(WATCH, GROUP, after, options), hasCode("DT_RAFT_OPTIONS"));
  const wrong = client.stream(WATCH, GROUP, () => {
    throw new TypeError("of the caller");
  });
  await assert.rejects(wrong.next(), TypeError);
});
