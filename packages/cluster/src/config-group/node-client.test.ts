import { expect, test } from "vitest";
import { NodeClient } from "./node-client.ts";

test("a closed node client rejects callers instead of returning its closed connections", async () => {
  const members = [{ nodeId: 1, host: "127.0.0.1", port: 1 }];
  const client = new NodeClient(
    () => ({ members, voters: [1] }),
    () => ({}),
  );
  expect(client.tree).toBe(client.tree);
  await client.close();
  expect(() => client.raft).toThrow("DT_SERVER_NOT_READY");
  expect(() => client.tree).toThrow("DT_SERVER_NOT_READY");
});
