import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { KvClient } from "../src/client/kv-client.ts";
import type { KvHeader } from "../src/command/header.ts";
import { GROUP_ID, startKvCluster, type KvCluster } from "./kv-cluster.ts";
import { whenKnown } from "./when-known.ts";

let cluster: KvCluster;
let kv: KvClient;

beforeAll(async () => {
  cluster = await startKvCluster(3);
  kv = new KvClient(cluster.client, { groupId: GROUP_ID });
  await whenKnown(() => kv.txn({}));
});

afterAll(() => cluster.close());

async function headersOf(call: (onHeader: (header: KvHeader) => void) => Promise<unknown>) {
  const headers: KvHeader[] = [];
  await call((header) => headers.push(header));
  return headers;
}

describe("a response", () => {
  it("reports the cluster, member, revision and term", async () => {
    const { leaderId, term } = await leader();
    const revision = await kv.put("header/a", "1");
    const header = { clusterId: "kv-test", memberId: leaderId, revision, term };
    const later = { ...header, revision: revision + 1 };
    expect(await headersOf((onHeader) => kv.get("header/a", { onHeader }))).toEqual([header]);
    expect(await headersOf((onHeader) => kv.put("header/b", "2", { onHeader }))).toEqual([later]);
    for (const read of [
      (onHeader: (header: KvHeader) => void) => kv.get("nothing", { onHeader }),
      (onHeader: (header: KvHeader) => void) => kv.get("header/a", { revision, onHeader }),
      (onHeader: (header: KvHeader) => void) => kv.list("header", { onHeader }),
      (onHeader: (header: KvHeader) => void) => kv.batchGet(["header/a"], { onHeader }),
      (onHeader: (header: KvHeader) => void) => kv.txn({}, { onHeader }),
      (onHeader: (header: KvHeader) => void) => kv.leases.list([], { onHeader }),
    ]) {
      expect(await headersOf(read)).toEqual([later]);
    }
  });

  it("has a header in a session, and the directory reports its own revision", async () => {
    const session = new KvClient(cluster.client, { groupId: GROUP_ID, session: true });
    const [written] = await headersOf((onHeader) => session.put("header/c", "3", { onHeader }));
    expect(written).toMatchObject({ clusterId: "kv-test", revision: session.seenRevision });
    const directory = new KvClient(cluster.client, { groupId: GROUP_ID, tree: "directory" });
    const [made] = await headersOf((onHeader) => directory.put("x", "1", { onHeader }));
    expect(made).toMatchObject({ revision: 1 });
  });

  it("names the replica that responds", async () => {
    const members = new Set<number>();
    for (let i = 0; i < 12; i++) {
      const headers = await headersOf((onHeader) => kv.get("header/a", { stale: true, onHeader }));
      headers.forEach(({ memberId }) => members.add(memberId));
    }
    expect([...members].toSorted((a, b) => a - b)).toEqual([1, 2, 3]);
  });

  it("from a node that sends no header reports what the connection knows", async () => {
    cluster.commands.forEach((table) => (table.note = null));
    const headers = await headersOf((onHeader) => kv.get("header/a", { onHeader }));
    expect(headers).toMatchObject([{ clusterId: "kv-test", revision: null, term: null }]);
  });

  it("fails the call if onHeader throws", async () => {
    const onHeader = (): void => {
      throw new Error("no place for a header");
    };
    await expect(kv.get("header/a", { onHeader })).rejects.toThrow("no place for a header");
    await expect(kv.get("header/a", { onHeader: 1 as never })).rejects.toMatchObject({
      code: "DT_KV_REQUEST_MALFORMED",
    });
  });
});

async function leader(): Promise<{ readonly leaderId: number; readonly term: number }> {
  const [endpoint] = cluster.addresses;
  if (endpoint === undefined) {
    throw new Error("a cluster without nodes");
  }
  const { groups } = await cluster.client.status(endpoint);
  const [{ leaderId, term } = { leaderId: 0, term: 0 }] = groups;
  return { leaderId, term };
}
