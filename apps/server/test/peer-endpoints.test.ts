import { CONFIG_GROUP_ID } from "@dt/cluster";
import { RaftClient } from "@dt/raft";
import { freePorts } from "@dt/raft/testing/internal";
import { CommandTable, RpcServer } from "@dt/rpc";
import { expect, onTestFinished, test } from "vitest";
import { addEndpointService, PeerEndpoints } from "../src/endpoints/peer-endpoints.ts";

test("a leader lookup during a running poll of the peers finds a newly elected leader", async () => {
  const host = "127.0.0.1";
  const server = new RpcServer();
  onTestFinished(() => server.close());
  const [port = 0] = await freePorts(1);
  await server.listen({ host, port });
  const client = new RaftClient({ endpoints: [{ host, port }] });
  onTestFinished(() => client.close());
  const nowhere = { kafka: undefined, etcd: undefined };
  const members = [
    { nodeId: 1, host, port: 1 },
    { nodeId: 2, host, port },
  ];
  const peers = new PeerEndpoints(
    1,
    () => ({ ...nowhere, leads: [] }),
    () => client,
    () => members,
  );
  const later: Promise<unknown>[] = [];
  const table = new CommandTable();
  addEndpointService(table, () => {
    const isElected = later.length > 0;
    if (!isElected) {
      later.push(peers.renew());
    }
    return { ...nowhere, leads: isElected ? [7] : [] };
  });
  server.groups.register(CONFIG_GROUP_ID, table);

  await peers.renew();
  expect(peers.leaderOf(7)).toBe(0);
  await later[0];
  expect(peers.leaderOf(7)).toBe(2);
});
