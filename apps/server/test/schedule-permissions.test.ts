import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { ClusterAcl } from "@dt/cluster";
import { connect } from "@dt/mq";
import { makeScramSecret, type RpcError } from "@dt/rpc";
import { TIMEOUT_MS, until } from "@dt/test-kit";
import { scratchDirectory } from "@dt/test-kit/scratch";
import { expect, onTestFinished, test } from "vitest";
import { startNodes } from "./monitored-nodes.ts";

const password = "correct horse";
const TOPICS = ["managed", "own", "shared", "foreign"];

/** Bob has `admin` on the topic `managed`, `write` on `own`, `read` on `shared`, and nothing on `foreign`. */
async function start() {
  const directory = scratchDirectory(onTestFinished);
  const secret = await makeScramSecret(password, { iterations: 4096 });
  writeFileSync(
    join(directory, "users"),
    ["node", "root", "bob"].map((user) => `${user} ${secret}\n`).join(""),
  );
  writeFileSync(join(directory, "password"), password);
  const self = { user: "node", passwordFile: "password" };
  const auth = { usersFile: "users", self, members: ["scram:node"], admins: ["scram:root"] };
  const [node] = await startNodes(1, 1, { auth }, directory);
  const logIn = (user: string) =>
    connect(`127.0.0.1:${node!.port}`, { user, password, timeoutMs: TIMEOUT_MS });
  const root = await logIn("root");
  onTestFinished(() => root.close());
  const bob = await logIn("bob");
  onTestFinished(() => bob.close());
  const acl = new ClusterAcl(root.raft);
  await until("the ACL", () => acl.turn(true).then(String, () => null));
  await acl.grant("shop", "admin", "managed", "topics");
  await acl.grant("shop", "write", "own", "topics");
  await acl.grant("shop", "read", "shared", "topics");
  await acl.assign("scram:bob", ["shop"]);
  for (const topic of TOPICS) {
    await root.createTopic(topic);
  }
  return { root, bob };
}

test("looking up jobs needs read, canceling them write, and configuring their queue admin", async () => {
  const { root, bob } = await start();
  const denied = "DT_RPC_REMOTE DT_SERVER_RIGHTS_DENIED";
  const outcomes: Record<string, unknown[]> = {};
  for (const topic of TOPICS) {
    const own = root.topic(topic).queue("main");
    await own.configure({ keepFinishedMs: 3_600_000 });
    await own.sendBatch(["done", "open"].map((id) => ({ value: 1, id, unique: "ignore" })));
    await own.cancel("done");
    const queue = bob.topic(topic).queue("main");
    const calls: Promise<unknown>[] = [
      queue.get("done").then((job) => job?.state),
      queue.list("failed").then(({ jobs }) => jobs.length),
      queue.cancel("open"),
      queue.configure({ keepFinishedMs: 7_200_000 }).then(() => "set"),
    ];
    outcomes[topic] = await Promise.all(
      calls.map((call) => call.catch((error: RpcError) => `${error.code} ${error.remoteCode}`)),
    );
  }
  expect(outcomes).toEqual({
    managed: ["canceled", 0, true, "set"],
    own: ["canceled", 0, true, denied],
    shared: ["canceled", 0, denied, denied],
    foreign: [denied, denied, denied, denied],
  });
});

test("schedules need permissions on their topic, and a node that is no administrator sends them", async () => {
  const { root, bob } = await start();
  const options = { name: "tick", cron: "* * * * * *" };
  await root.schedules("shared").set("a", options);

  const shared = bob.schedules("shared");
  expect(await shared.list()).toMatchObject([{ name: "tick" }]);
  for (const call of [
    () => bob.schedules("foreign").list(),
    () => shared.set("b", options),
    () => shared.pause("tick"),
    () => shared.resume("tick"),
    () => shared.remove("tick"),
  ]) {
    await expect(call()).rejects.toMatchObject({ remoteCode: "DT_SERVER_RIGHTS_DENIED" });
  }
  await bob.schedules("own").set("b", options);
  await until("an occurrence", async () => (await bob.schedules("own").list())[0]?.lastMs);
});
