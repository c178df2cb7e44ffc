import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { makeScramSecret } from "@dt/rpc";
import { scratchDirectory } from "@dt/test-kit/scratch";
import { expect, it } from "vitest";
import { ask, startNodes } from "./monitored-nodes.ts";

it("a node that has seen no leader since it started does not authorize requests with its stored permissions", async () => {
  const directory = scratchDirectory();
  const secret = await makeScramSecret("password", { iterations: 4096 });
  writeFileSync(join(directory, "users"), `node ${secret}\nalice ${secret}\n`);
  writeFileSync(join(directory, "password"), "password");
  const auth = {
    usersFile: "users",
    self: { user: "node", passwordFile: "password" },
    members: ["scram:node"],
    admins: ["scram:node"],
  };
  const [node] = await startNodes(3, 1, { auth, http: { api: true } }, directory);
  const headers = { Authorization: `Basic ${Buffer.from("alice:password").toString("base64")}` };
  const { status, body } = await ask(node?.httpPort ?? 0, "/v1/kv/app?stale", { headers });
  // The request fails before the key is read.
  expect([status, JSON.parse(body).code]).toEqual([503, "DT_RAFT_NOT_LEADER"]);
});
