import assert from "node:assert/strict";
import { RpcClient, RpcError, tokenAuth, tokenCredentials, tokenDigest } from "@dt/rpc";
import { describe, test } from "vitest";
import { runCounter } from "../../examples/counter.ts";
import {
  createStateMachine,
  MemoryLog,
  RaftAdmin,
  RaftClient,
  RaftError,
  RaftServer,
} from "../../src/index.ts";
import {
  MEMBER_ADDRESS_COMMAND,
  MESSAGE_KINDS,
  messageCommand,
} from "../../src/transport/wire/commands.ts";
import { freePorts } from "../../testing/free-ports.ts";
import { MEMBER_ROLE } from "../../src/transport/handshake/membership-check.ts";
import { BUILD_CAPABILITIES } from "../../src/transport/handshake/peer-features.ts";

const AS_MEMBER = { capabilities: () => BUILD_CAPABILITIES };

class TestServer extends RaftServer {
  override [Symbol.asyncDispose](): Promise<void> {
    return this.close(0);
  }
}

describe("raft server", () => {
  test("the counter example counts", async () => {
    assert.equal(await runCounter(await freePorts(3)), 42);
  });

  test("rejects an invalid member list and reports every problem", () => {
    const members = [
      { nodeId: 1, host: "a", port: 1 },
      { nodeId: 1, host: "a", port: 1 },
      { nodeId: 0, host: "b", port: 1 },
    ];
    assert.throws(
      () => new RaftServer({ clusterId: "c", nodeId: 9, members }),
      (error) =>
        error instanceof RaftError &&
        error.fault.code === "DT_RAFT_OPTIONS" &&
        error.fault.problems.length === 4,
    );
  });

  test.each([undefined, {}, { members: "x" }, { members: [null] }])(
    "rejects a configuration without members: %j",
    (config) => {
      const make = (): RaftServer => new RaftServer(config as never);
      assert.throws(make, { code: "DT_RAFT_OPTIONS" });
    },
  );

  test("N7 rejects and counts peers of another cluster, unknown members and its own id", async () => {
    const [port = 0] = await freePorts(1);
    const members = [{ nodeId: 1, host: "127.0.0.1", port }];
    const server = new RaftServer({ clusterId: "mine", nodeId: 1, members });
    await server.listen();
    const rejectionOf = async (identity: { clusterId: string; role: string; nodeId: number }) => {
      const client = new RpcClient({ address: { host: "127.0.0.1", port }, identity }, AS_MEMBER);
      try {
        await client.connect();
        return null;
      } catch (error) {
        assert.ok(error instanceof RpcError);
        return error.remoteCode;
      } finally {
        await client.close();
      }
    };
    const role = MEMBER_ROLE;
    assert.equal(
      await rejectionOf({ clusterId: "other", role, nodeId: 1 }),
      "DT_RAFT_WRONG_CLUSTER",
    );
    assert.equal(
      await rejectionOf({ clusterId: "other", role: "", nodeId: 0 }),
      "DT_RAFT_WRONG_CLUSTER",
    );
    assert.equal(
      await rejectionOf({ clusterId: "mine", role, nodeId: 1 }),
      "DT_RAFT_SELF_CONNECTION",
    );
    assert.equal(await rejectionOf({ clusterId: "mine", role: "", nodeId: 0 }), null);
    assert.equal(await rejectionOf({ clusterId: "", role: "", nodeId: 0 }), null);
    assert.equal(server.rpc.counters.handshakesFailed, 3);
    await server.close();
  });

  test("responds with an error to a member message that is sent as a call", async () => {
    const [port = 0] = await freePorts(1);
    const members = [{ nodeId: 1, host: "127.0.0.1", port }];
    await using server = new TestServer({ clusterId: "mine", nodeId: 1, members });
    await server.addGroup({
      groupId: 1,
      stateMachine: { applyBatch: () => {} },
      log: new MemoryLog(),
    });
    await server.listen();
    await using client = new RpcClient({ address: { host: "127.0.0.1", port } });
    await client.connect();
    const messages = MESSAGE_KINDS.map((kind) => [messageCommand(kind), 1] as const);
    for (const [command, groupId] of [[MEMBER_ADDRESS_COMMAND, 0] as const, ...messages]) {
      await assert.rejects(
        client.call(
          command,
          groupId,
          10_000,
          () => {},
          null,
          () => null,
        ),
        (error) => error instanceof RpcError && error.remoteCode === "DT_RAFT_REQUEST_MALFORMED",
      );
    }
  });

  test.each<[string, unknown]>([
    ["a promise", Promise.resolve(true)],
    ["nothing", undefined],
  ])("accepts no member if isMember returns %s", async (_, response) => {
    const [port = 0] = await freePorts(1);
    const members = [{ nodeId: 1, host: "127.0.0.1", port }];
    const isMember = (): boolean => response as boolean;
    await using server = new RaftServer({ clusterId: "mine", nodeId: 1, members, isMember });
    await server.listen();
    const identity = { clusterId: "mine", role: MEMBER_ROLE, nodeId: 2 };
    await using client = new RpcClient(
      { address: { host: "127.0.0.1", port }, identity },
      AS_MEMBER,
    );
    await assert.rejects(client.connect(), { remoteCode: "DT_RAFT_MEMBER_IDENTITY" });
  });

  test("with logins, requires isMember, and lets only members administer", async () => {
    const [port = 0] = await freePorts(1);
    const members = [{ nodeId: 1, host: "127.0.0.1", port }];
    const tokens = ["node", "alice"].map((name) => ({ name, sha256: tokenDigest(name) }));
    const rpcServer = { auth: { mechanisms: [tokenAuth(tokens)] } };
    const config = { clusterId: "mine", nodeId: 1, members, rpcServer };
    assert.throws(() => new RaftServer(config), { code: "DT_RAFT_OPTIONS", message: /isMember/u });
    await using server = new TestServer({ ...config, isMember: ({ name }) => name === "node" });
    const stateMachine = createStateMachine({ state: { total: 0 }, apply: () => 0 });
    const group = await server.addGroup({ groupId: 1, stateMachine, log: new MemoryLog() });
    await server.listen();
    await group.waitForLeader();
    const observers = [{ nodeId: 9, host: "127.0.0.1", port: 1 }];
    const addObserver = async (token: string): Promise<void> => {
      const rpc = { auth: tokenCredentials(token, { allowPlaintext: true }) };
      await using client = new RaftClient({ endpoints: members, rpc, timeoutMs: 60_000 });
      await new RaftAdmin(client, 1).changeMembers({ voters: members, observers }, { force: true });
    };
    await assert.rejects(addObserver("alice"), /DENIED/u);
    assert.equal(group.configuration.members.length, 1);
    await addObserver("node");
    assert.equal(group.configuration.members.length, 2);
  });

  test("accepts members only with a permitted authenticated identity", async () => {
    const [port = 0, other = 0] = await freePorts(2);
    const host = "127.0.0.1";
    const members = [
      { nodeId: 1, host, port },
      { nodeId: 2, host, port: other },
    ];
    const tokens = ["node", "alice"].map((name) => ({ name, sha256: tokenDigest(name) }));
    const server = new RaftServer({
      clusterId: "mine",
      nodeId: 1,
      members,
      rpcServer: { auth: { mechanisms: [tokenAuth(tokens)] } },
      isMember: ({ kind, name }) => kind === "token" && name === "node",
    });
    await server.listen();
    const rejectionOf = async (token: string, role: string) => {
      const auth = tokenCredentials(token, { allowPlaintext: true });
      const identity = { clusterId: "mine", role, nodeId: role === "" ? 0 : 2 };
      const client = new RpcClient({ address: { host, port }, identity, auth }, AS_MEMBER);
      const code = await client.connect().then(
        () => null,
        (error: unknown) => (error instanceof RpcError ? error.remoteCode : String(error)),
      );
      await client.close();
      return code;
    };
    assert.equal(await rejectionOf("node", MEMBER_ROLE), null);
    assert.equal(await rejectionOf("alice", MEMBER_ROLE), "DT_RAFT_MEMBER_IDENTITY");
    assert.equal(await rejectionOf("alice", ""), null);
    await server.close();
  });
});
