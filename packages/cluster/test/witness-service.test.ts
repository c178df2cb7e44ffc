import { KvStateMachine } from "@dt/kv";
import { MemoryLog, RaftClient, RaftServer, NEW_WITNESS } from "@dt/raft";
import { freePorts } from "@dt/raft/testing/internal";
import { expect, onTestFinished, test } from "vitest";
import { CONFIG_GROUP_ID } from "../src/metadata/names.ts";
import { ClusterWitnessStore } from "../src/witness/cluster-witness-store.ts";
import { addWitnessService } from "../src/witness/witness-service.ts";

const TIMEOUT_MS = 20_000;

async function start(): Promise<ClusterWitnessStore> {
  const [port = 0] = await freePorts(1);
  const node = { nodeId: 1, host: "127.0.0.1", port };
  const server = new RaftServer({ clusterId: "test", nodeId: 1, members: [node] });
  onTestFinished(() => server.close());
  const stateMachine = new KvStateMachine();
  const log = new MemoryLog();
  const group = await server.addGroup({ groupId: CONFIG_GROUP_ID, stateMachine, log });
  addWitnessService(server.commands(CONFIG_GROUP_ID), group, stateMachine);
  await server.listen();
  const client = new RaftClient({ endpoints: [node], timeoutMs: TIMEOUT_MS });
  onTestFinished(() => client.close());
  return new ClusterWitnessStore(() => client);
}

test("a rejected record does not block other records in the same batch", async () => {
  const store = await start();
  const witnessId = { groupId: 7, incarnation: 1, witness: 9 };
  await store.create(witnessId);
  const wrong = store.swap({ ...witnessId, groupId: 8 }, 0, { ...NEW_WITNESS, term: 3 });
  const read = store.read(witnessId);
  await expect(wrong).rejects.toThrow("a new witness record must not contain a vote");
  await expect(wrong).rejects.toMatchObject({ code: "DT_RPC_REMOTE" });
  expect(await read).toMatchObject({ record: NEW_WITNESS });
});
