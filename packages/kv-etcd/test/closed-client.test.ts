import { KvClient } from "@dt/kv";
import { RaftClient } from "@dt/raft";
import { RpcError } from "@dt/rpc";
import { TIMEOUT_MS } from "@dt/test-kit";
import { expect, test } from "vitest";
import { startStore } from "./start-store.ts";

/** Takes a lock. After the waiter has joined the queue, the host gets its clients from `next`. */
async function lock(next: (shared: KvClient, closed: RaftClient) => KvClient): Promise<Response> {
  let own: KvClient | undefined;
  let closed: RaftClient | undefined;
  const [address] = await startStore(1, undefined, (shared, endpoints) => {
    if (own === undefined) {
      const raft = new RaftClient({ endpoints, timeoutMs: TIMEOUT_MS });
      own = new KvClient(raft, { groupId: 2, flat: true });
      const list = own.list.bind(own);
      // Closes the client while the waiter's read of the queue is in flight.
      own.list = (async (...args: Parameters<typeof list>) => {
        closed = raft;
        const [page] = await Promise.all([list(...args), raft.close()]);
        return page;
      }) as typeof list;
    }
    return closed === undefined ? own : next(shared, closed);
  });
  const body = JSON.stringify({ name: btoa("job") });
  return fetch(`http://${address}/v3/lock/lock`, { method: "POST", body });
}

test("a lock waiter continues with the host's next client", async () => {
  expect((await lock((shared) => shared)).status).toBe(200);
});

test("a lock waiter fails if the host has no next client", async () => {
  let calls = 0;
  const response = await lock((shared) => {
    if (++calls < 100) {
      throw new RpcError({ code: "DT_RPC_CLOSED", wasSent: false });
    }
    return shared;
  });
  expect(response.status).toBe(503);
});

test("a lock waiter fails if the host keeps its closed client", async () => {
  let calls = 0;
  const response = await lock((shared, closed) =>
    ++calls < 100 ? new KvClient(closed, { groupId: 2, flat: true }) : shared,
  );
  expect(response.status).toBe(503);
});
