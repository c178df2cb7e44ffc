import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { ClusterAcl } from "@dt/cluster";
import { connect } from "@dt/mq";
import { makeScramSecret } from "@dt/rpc";
import { TIMEOUT_MS, until } from "@dt/test-kit";
import { expect, onTestFinished, test } from "vitest";
import { scratch, startNodes } from "./monitored-nodes.ts";

const password = "correct horse";

test("schedules need permissions on their topic, and a node that is no administrator sends them", async () => {
  const directory = scratch(onTestFinished);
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
  await using root = await logIn("root");
  await using bob = await logIn("bob");
  const acl = new ClusterAcl(root.raft);
  await until("the ACL", () => acl.turn(true).then(String, () => null));
  await acl.grant("shop", "write", "own", "topics");
  await acl.grant("shop", "read", "shared", "topics");
  await acl.assign("scram:bob", ["shop"]);
  const options = { name: "tick", cron: "* * * * * *" };
  for (const topic of ["own", "shared", "foreign"]) {
    await root.createTopic(topic);
  }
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
}, 120_000);
