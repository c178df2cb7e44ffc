import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:net";
import { CommandTable, RpcError, Status } from "@dt/rpc";
import { until } from "@dt/test-kit";
import { onTestFinished, test } from "vitest";
import { RaftClient, RaftError } from "../../src/index.ts";
import { freePorts } from "../../testing/free-ports.ts";
import {
  clientOf,
  decodeNumber,
  encodeNothing,
  leaderOf,
  REJECT,
  STALL,
  startNodes,
  WRITE,
} from "./counting-nodes.kit.ts";

test("an idempotent call is not retried while its handler takes most of the timeout", async () => {
  const [node] = await startNodes(1);
  assert.ok(node);
  await leaderOf([node]);
  const call = clientOf([node]).call(STALL, 1, encodeNothing, null, () => "done", {
    idempotent: true,
    timeoutMs: 4000,
  });
  await until(() => node.stalled.length > 0);
  // Longer than the client waits for a hung node.
  const endMs = performance.now() + 1500;
  await until(() => performance.now() > endMs);
  node.stalled[0]?.replyEmpty();
  assert.equal(await call, "done");
  assert.equal(node.stalled.length, 1);
});

test("a client that knows only a follower learns the members from it", async () => {
  const nodes = await startNodes(3);
  const leader = await leaderOf(nodes);
  const followers = nodes.filter((node) => node !== leader);
  await until(() => followers.every(({ group }) => group.leader() !== null));
  const client = clientOf(followers.slice(0, 1));
  assert.equal(client.endpoints().length, 1);
  assert.equal(await client.call(WRITE, 1, encodeNothing, null, decodeNumber), 1);
  assert.equal(client.endpoints().length, 3);
});

test("calls succeed within their deadline after the leader exits", async () => {
  const nodes = await startNodes(3);
  const client = clientOf(nodes);
  assert.equal(await client.call(WRITE, 1, encodeNothing, null, decodeNumber), 1);
  const leader = await leaderOf(nodes);
  await leader.server.close(0);
  assert.equal(await client.call(WRITE, 1, encodeNothing, null, decodeNumber), 2);
});

test("without a leader, a call fails at its deadline as not executed", async () => {
  const [node] = await startNodes(3).then(async ([first, ...others]) => {
    await Promise.all(others.map(({ server }) => server.close(0)));
    return [first];
  });
  assert.ok(node);
  const client = clientOf([node]);
  const call = client.call(WRITE, 1, encodeNothing, null, decodeNumber, { timeoutMs: 200 });
  await assert.rejects(
    call,
    (error) =>
      hasCode("DT_RAFT_NO_LEADER")(error) && (error as RaftError).mayHaveExecuted === false,
  );
});

test("X5 after a lost response, a write is reported as unknown and a read is retried", async () => {
  const nodes = await startNodes(3);
  const client = clientOf(nodes);
  const leader = await leaderOf(nodes);
  const write = client.call(STALL, 1, encodeNothing, null, decodeNumber);
  const read = client.call(STALL, 1, encodeNothing, null, decodeNumber, { idempotent: true });
  await until(() => leader.stalled.length === 2);
  const others = nodes.filter((node) => node !== leader);
  const failed = assert.rejects(
    write,
    (error) =>
      hasCode("DT_RAFT_OUTCOME_UNKNOWN")(error) &&
      (error as RaftError).mayHaveExecuted &&
      (error as RaftError).cause instanceof RpcError,
  );
  await leader.server.close(0);
  await failed;
  await until(() => others.some(({ stalled }) => stalled.length > 0));
  const requests = others.flatMap(({ stalled }) => stalled);
  assert.equal(requests.length, 1, "only the read came again");
  requests[0]?.reply((writer, v: number) => writer.u32(v), 9);
  assert.equal(await read, 9);
});

test("a coded rejection reaches the caller unchanged or converted by toError", async () => {
  const nodes = await startNodes(1);
  const client = clientOf(nodes);
  const plain = client.call(REJECT, 1, encodeNothing, null, decodeNumber);
  await assert.rejects(
    plain,
    (error) => error instanceof RpcError && error.remoteCode === "TEST_REFUSED",
  );
  class OwnError extends Error {}
  const toError = (error: RpcError) => new OwnError(error.remoteCode ?? "");
  const own = client.call(REJECT, 1, encodeNothing, null, decodeNumber, { toError });
  await assert.rejects(
    own,
    (error) => error instanceof OwnError && error.message === "TEST_REFUSED",
  );
});

const SLOW = { handshakeTimeoutMs: 1_000_000, connectTimeoutMs: 1_000_000 };

test("a node that accepts connections but never responds does not block a call", async () => {
  const [port = 0] = await freePorts(1);
  const silent = createServer().listen(port, "127.0.0.1");
  onTestFinished(() => void silent.close());
  await once(silent, "listening");
  const endpoints = [{ host: "127.0.0.1", port }];
  const client = new RaftClient({ endpoints, rpc: SLOW });
  onTestFinished(() => client.close());
  const call = client.call(WRITE, 1, encodeNothing, null, decodeNumber, { timeoutMs: 50 });
  await assert.rejects(call, hasCode("DT_RAFT_NO_LEADER"));
});

test("close fails pending calls and rejects new ones", async () => {
  const [port = 0] = await freePorts(1);
  const client = new RaftClient({ endpoints: [{ host: "127.0.0.1", port }] });
  const waiting = client.call(WRITE, 1, encodeNothing, null, decodeNumber);
  const ended = assert.rejects(waiting, hasCode("DT_RAFT_CLIENT_CLOSED"));
  await client.close();
  await ended;
  const late = client.call(WRITE, 1, encodeNothing, null, decodeNumber);
  await assert.rejects(late, hasCode("DT_RAFT_CLIENT_CLOSED"));
});

test("a node whose group has stopped is no longer treated as its leader", async () => {
  const nodes = await startNodes(3);
  const client = clientOf(nodes);
  const leader = await leaderOf(nodes);
  leader.counter.isBroken = true;
  const lost = client.call(WRITE, 1, encodeNothing, null, decodeNumber);
  await assert.rejects(lost, hasCode("DT_RAFT_OUTCOME_UNKNOWN"));
  assert.equal(leader.group.stopped?.code, "DT_RAFT_APPLY_FAILED");
  let asked = 0;
  const stopped = new CommandTable().on(WRITE, (request) => {
    asked++;
    request.fail(Status.groupStopped, "DT_RAFT_GROUP_STOPPED", "stopped");
  });
  leader.server.rpc.groups.register(1, stopped);
  const onlyIt = clientOf([leader]);
  const write = onlyIt.call(WRITE, 1, encodeNothing, null, decodeNumber, { timeoutMs: 20_000 });
  assert.equal(await write, 2);
  assert.equal(asked, 0);
});

test.each([
  { timeoutMs: Number.NaN },
  { timeoutMs: 0 },
  { timeoutMs: -1 },
  { refreshMs: Number.NaN },
  { refreshMs: 0 },
  { refreshMs: 2 ** 31 },
  { endpoints: [] },
  { endpoints: undefined as never },
])("a client rejects %o", (wrong) => {
  const endpoints = [{ host: "127.0.0.1", port: 1 }];
  const make = () => void new RaftClient({ endpoints, ...wrong }).close();
  assert.throws(make, hasCode("DT_RAFT_OPTIONS"));
});

test("a call rejects a controller in place of its signal", async () => {
  const client = new RaftClient({
    endpoints: [{ host: "127.0.0.1", port: (await freePorts(1))[0]! }],
  });
  onTestFinished(() => client.close());
  const options = { signal: new AbortController() as never };
  const call = client.call(WRITE, 1, encodeNothing, null, decodeNumber, options);
  await assert.rejects(call, hasCode("DT_RAFT_OPTIONS"));
});

test("a call whose timeout has already expired is not sent", async () => {
  const nodes = await startNodes(1);
  const client = clientOf(nodes);
  const write = (timeoutMs: number): Promise<number> =>
    client.call(WRITE, 1, encodeNothing, null, decodeNumber, { timeoutMs });
  const before = await write(20_000);
  for (const timeoutMs of [0, -1]) {
    await assert.rejects(write(timeoutMs), hasCode("DT_RAFT_NO_LEADER"));
  }
  assert.equal(await write(20_000), before + 1);
});

test("a call with a NaN timeout is rejected", async () => {
  const endpoints = [{ host: "127.0.0.1", port: 1 }];
  const client = new RaftClient({ endpoints });
  onTestFinished(() => client.close());
  const timeoutMs = Number.NaN;
  const plain = client.call(WRITE, 1, encodeNothing, null, decodeNumber, { timeoutMs });
  await assert.rejects(plain, hasCode("DT_RAFT_OPTIONS"));
  const session = { timeoutMs, session: true };
  const inSession = client.call(WRITE, 1, encodeNothing, null, decodeNumber, session);
  await assert.rejects(inSession, hasCode("DT_RAFT_OPTIONS"));
  await assert.rejects(client.status(endpoints[0]!, timeoutMs), hasCode("DT_RAFT_OPTIONS"));
});

function hasCode(code: RaftError["code"]): (error: unknown) => boolean {
  return (error) => error instanceof RaftError && error.code === code;
}
