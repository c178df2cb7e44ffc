import { freePorts } from "@dt/raft/testing/internal";
import { until } from "@dt/test-kit";
import { Etcd3 } from "etcd3";
import { expect, onTestFinished, test } from "vitest";
import { ask, startNodes } from "../monitored-nodes.ts";
import { startWithEndpoint } from "./endpoint-cluster.ts";
import { watchWithLeader } from "./leader-watch.ts";

test("the npm package etcd3 stores, watches, locks and elects through any node", async () => {
  const { addresses } = await startWithEndpoint("etcd", 3);
  const clients = addresses.map((address) => new Etcd3({ hosts: `http://${address}` }));
  onTestFinished(() => clients.forEach((client) => client.close()));
  const [first, second, third] = clients;
  if (first === undefined || second === undefined || third === undefined) {
    throw new Error("a client is missing");
  }
  await first.put("/app/color").value("blue");
  expect(await second.get("/app/color").string()).toBe("blue");

  const watcher = await third.watch().prefix("/app/").create();
  const seen: string[] = [];
  watcher.on("put", ({ key, value }) => seen.push(`${key.toString()}=${value.toString()}`));
  await first.put("/app/color").value("red");
  await second.put("/other").value("1");
  await second.put("/app/size").value("9");
  await until("both changes", () => (seen.length === 2 ? true : null));
  expect(seen).toEqual(["/app/color=red", "/app/size=9"]);
  await watcher.cancel();

  await first.lock("job").do(async () => {
    await expect(second.lock("job").acquire()).rejects.toThrow("lock");
  });
  await second.lock("job").do(() => third.put("/app/job").value("done"));

  const maintain = async (
    path: string,
    body: object,
  ): Promise<{ leader: string; dbSize?: string; error?: string }> => {
    const url = `http://${addresses[0]}/v3/maintenance/${path}`;
    const response = await fetch(url, { method: "POST", body: JSON.stringify(body) });
    return (await response.json()) as { leader: string; dbSize?: string; error?: string };
  };
  const { leader, dbSize } = await maintain("status", {});
  expect(Number(dbSize)).toBeGreaterThan(0);
  const targetID = leader === "3" ? "1" : "3";
  await until("another leader", async () => {
    await maintain("transfer-leadership", { targetID });
    return (await maintain("status", {})).leader === targetID ? true : null;
  });
  expect((await maintain("transfer-leadership", { targetID: "9" })).error).toBe(
    "etcdserver: bad leader transferee",
  );

  const { members } = await first.cluster.memberList({});
  expect(members.map(({ clientURLs }) => clientURLs)).toEqual(
    addresses.map((address) => [`http://${address}`]),
  );

  const lease = first.lease(10);
  await lease.put("/app/instance").value("here");
  expect(await third.getAll().prefix("/app/").keys()).toContain("/app/instance");
  await lease.revoke();
  expect(await third.get("/app/instance")).toBeNull();
  const swapped = await second
    .if("/app/color", "Value", "==", "red")
    .then(second.put("/app/color").value("green"))
    .commit();
  expect(swapped.succeeded).toBe(true);
});

test("a watch that requires a leader ends on a member without a majority", async () => {
  const { cluster, addresses } = await startWithEndpoint("etcd", 3);
  const client = new Etcd3({ hosts: `http://${addresses[0]}` });
  onTestFinished(() => client.close());
  await client.put("a").value("1");
  const [own = ""] = addresses;
  let responses = 0;
  const ended = watchWithLeader(own, () => responses++);
  await until("the begin", () => (responses > 0 ? true : null));
  await Promise.all(cluster.nodes.slice(1).map((node) => node.kill()));
  expect(await ended).toBe("etcdserver: no leader");
  expect(await watchWithLeader(own)).toBe("etcdserver: no leader");
});

test("serializable reads need no other member", async () => {
  const { cluster, addresses } = await startWithEndpoint("etcd", 3);
  const post = async (path: string, body: object): Promise<unknown> =>
    (
      await fetch(`http://${addresses[2]}/v3/kv/${path}`, {
        method: "POST",
        body: JSON.stringify(body),
      })
    ).json();
  const range = { key: btoa("a"), range_end: btoa("b"), serializable: true, limit: 1 };
  for (let count = 1; count <= 10; count++) {
    await post("put", { key: btoa(`a${count}`) });
    expect(await post("range", range)).toMatchObject({ count: String(count) });
  }
  // Paused nodes keep their connections open, as in a network partition.
  const others = cluster.nodes.slice(0, 2);
  others.forEach((node) => node.pause());
  expect(await post("range", range)).toMatchObject({ count: "10", more: true });
  expect(await post("range", { ...range, revision: 4 })).toMatchObject({ count: "3" });
  expect(
    await post("txn", {
      compare: [{ key: btoa("a1"), version: 1 }],
      success: [{ request_range: range }],
    }),
  ).toMatchObject({ responses: [{ response_range: { count: "10" } }] });
  await Promise.all(others.map((node) => node.kill()));
  expect(await post("range", range)).toMatchObject({ count: "10" });
});

test("the gateway rejects requests from other origins and for unknown hosts", async () => {
  const [port = 0] = await freePorts(1);
  await startNodes(1, 1, { etcd: { listen: { port } } });
  const stranger = await fetch(`http://127.0.0.1:${port}/v3/kv/range`, {
    method: "POST",
    headers: { origin: "http://elsewhere.example" },
    body: "{}",
  });
  expect(stranger.status).toBe(403);
  const unnamed = await ask(port, "/v3/kv/range", {
    method: "POST",
    headers: { Host: "elsewhere.example" },
    body: "{}",
  });
  expect(unnamed.status).toBe(421);
});
