import { failRequest, MemoryLog, RaftClient, RaftError, RaftServer } from "@dt/raft";
import { freePorts } from "@dt/raft/testing/internal";
import type { IncomingRequest } from "@dt/rpc";
import { TIMEOUT_MS } from "@dt/test-kit";
import { expect, onTestFinished, test } from "vitest";
import { addKvCommands, KvClient, KvStateMachine } from "../src/index.ts";

test.for(["the group", "a custom handle"])(
  "inside wrapHandler, a retried put through %s is applied once",
  async (way) => {
    let losesResponse = false;
    const wrapHandler = (request: IncomingRequest, next: () => void) => {
      next();
      if (losesResponse) {
        losesResponse = false;
        failRequest(request, new RaftError({ code: "DT_RAFT_LEADERSHIP_LOST", term: 1 }));
      }
    };
    const [port = 0] = await freePorts(1);
    const listen = { host: "127.0.0.1", port };
    const members = [{ nodeId: 1, ...listen }];
    const server = new RaftServer(
      { clusterId: "test", nodeId: 1, listen, members },
      { interceptors: [{ wrapHandler }] },
    );
    onTestFinished(() => server.close(0));
    const stateMachine = new KvStateMachine();
    const group = await server.addGroup({ groupId: 1, stateMachine, log: new MemoryLog() });
    const handle = new Proxy(group, {
      get(target, name) {
        const value = Reflect.get(target, name);
        return typeof value === "function" ? value.bind(target) : value;
      },
    });
    addKvCommands(server.commands(1), way === "the group" ? group : handle, stateMachine);
    await server.listen();
    await using client = new RaftClient({ endpoints: members, timeoutMs: TIMEOUT_MS });
    const kv = new KvClient(client, { groupId: 1, session: true });
    const before = await kv.put("key", "1");
    losesResponse = true;
    expect(await kv.put("key", "2")).toBe(before + 1);
  },
);
