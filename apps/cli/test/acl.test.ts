import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { makeScramSecret, scramCredentials } from "@dt/rpc";
import { startCluster, type Cluster } from "@dt/server";
import { scratchDirectory } from "@dt/test-kit/scratch";
import { afterAll, beforeAll, expect, it } from "vitest";
import { ClusterAcl } from "@dt/cluster";
import { RaftClient } from "@dt/raft";
import { dt } from "./run-dt.kit.ts";

const directory = scratchDirectory(afterAll);
let cluster: Cluster;

beforeAll(async () => {
  const file = (name: string, text: string): string => {
    const path = join(directory, name);
    writeFileSync(path, text);
    return path;
  };
  const users = ["node", "root", "alice"];
  const lines = users.map(
    async (name) => `${name} ${await makeScramSecret(name, { iterations: 4096 })}\n`,
  );
  users.forEach((name) => file(`${name}.password`, name));
  cluster = await startCluster({
    directory: join(directory, "cluster"),
    nodeCount: 1,
    settings: {
      auth: {
        usersFile: file("users", (await Promise.all(lines)).join("")),
        self: { user: "node", passwordFile: join(directory, "node.password") },
        members: ["scram:node"],
        admins: ["scram:root"],
      },
    },
    connect: { auth: scramCredentials("root", "root") },
  });
});

afterAll(() => cluster?.close());

/** Returns the output of a command, or its exit code and the first line of its error. */
async function run(user: string, line: string, stdin = ""): Promise<string> {
  const { code, stdout, stderr } = await dt(line.split(" "), {
    cwd: directory,
    stdin,
    env: { DT_ENDPOINTS: cluster.endpoints, DT_USER: user, DT_PASSWORD_FILE: `${user}.password` },
  });
  return code === 0 || stdout !== "" ? stdout : `${code} ${stderr.split("\n")[0]}`;
}

it("grants, shows and revokes a user's permissions on keys", async () => {
  expect(await run("root", "auth grant dev write /app/db")).toBe("done\n");
  const add = "auth user scram:alice --add dev,ops";
  expect(await run("root", add)).toMatch(/^3 dt: role ops does not exist.*--force/u);
  expect(await run("root", "auth user")).not.toContain("alice");
  expect(await run("root", `${add} --force`)).toBe("done\n");
  expect(await run("root", "auth user scram:alice --remove ops")).toBe("done\n");
  expect(await run("root", "auth enable")).toBe("no change\n");
  expect(await run("root", "auth role")).toBe(
    "ROLE  RIGHT  PREFIX  GROUP\ndev   write  app/db  1\n",
  );
  expect(await run("root", "auth user -o json").then(JSON.parse)).toEqual([
    { name: "scram:alice", roles: ["dev"] },
  ]);
  expect(await run("alice", "kv put app/db/host 1")).toMatch(/^revision \d+\n$/u);
  expect(await run("alice", "kv get app/web")).toMatch(/^1 dt: DT_KV_DENIED: /u);
  expect(await run("alice", "auth can-i write app/db/host")).toBe(
    "yes: scram:alice: role dev grants write on app/db\n",
  );
  expect(await run("alice", "auth can-i read app")).toBe(
    "no: scram:alice: no role of this user grants the permission\n",
  );
  expect(await run("root", "auth can-i admin / --as scram:alice")).toMatch(/^no: scram:alice/u);
  expect(await run("alice", "auth user")).toMatch(/^1 dt: DT_SERVER_RIGHTS_DENIED: /u);
  expect(await run("root", "auth grant dev write orders --topic")).toBe("done\n");
  for (const [topic, response] of [
    ["orders", "yes"],
    ["orders.eu", "yes"],
    ["orders-eu", "no"],
  ]) {
    expect(await run("alice", `auth can-i write ${topic} --topic`)).toMatch(`${response}: `);
  }
  expect(await run("alice", "auth can-i write orders")).toMatch("no: ");
  for (const line of ["auth revoke dev app", "auth user scram:alcie --remove dev"]) {
    const env = {
      DT_ENDPOINTS: cluster.endpoints,
      DT_USER: "root",
      DT_PASSWORD_FILE: "root.password",
    };
    expect(await dt(line.split(" "), { cwd: directory, env })).toMatchObject({
      code: 3,
      stdout: "no change\n",
    });
  }
  expect(await run("root", "auth revoke dev app/db")).toBe("done\n");
  expect(await run("alice", "kv get app/db/host")).toMatch(/^1 dt: DT_KV_DENIED: /u);
  expect(await run("root", "cluster status")).not.toContain("not enforced");
  expect(await run("root", "auth disable")).toBe("done\n");
  for (const line of [
    "auth grant dev read app/more",
    "auth user scram:alice --add dev",
    "cluster status",
  ]) {
    const env = {
      DT_ENDPOINTS: cluster.endpoints,
      DT_USER: "root",
      DT_PASSWORD_FILE: "root.password",
    };
    const { stdout, stderr } = await dt(line.split(" "), { cwd: directory, env });
    expect(stdout + stderr).toContain("permissions are not enforced");
  }
  expect(await run("root", "auth quota app --keys 1")).toBe("done\n");
  expect(await run("root", "auth quota")).toBe(
    "PREFIX  KEYS  BYTES  GROUP\napp     1     any    1\n",
  );
  expect(await run("alice", "kv put app/more 1")).toMatch(/^1 dt: DT_KV_QUOTA: /u);
  expect(await run("root", "auth quota app --bytes 1000")).toBe("done\n");
  expect(await run("root", "auth quota app --keys 2")).toBe("done\n");
  expect(await run("root", "auth quota")).toMatch(/^app +2 +1000 +1$/mu);
  expect(await run("root", "auth quota app --remove")).toBe("done\n");
  expect(await run("alice", "kv get app/db/host")).toBe("1");
});

it("grants all keys only for the prefix /", async () => {
  expect(await run("root", "auth grant wide write")).toMatch(/^2 .*missing required argument/u);
  expect(await run("root", "auth grant wide write ")).toMatch(/^2 .*prefix is empty/u);
  expect(await run("root", "auth role wide")).not.toContain("wide");
  expect(await run("root", "auth grant wide write /")).toBe("done\n");
  expect(await run("root", "auth role wide")).toMatch(/^wide +write +\/ +1$/mu);
});

it("lets a user with one prefix run every command within it", async () => {
  await run("root", "auth grant team write team/a");
  await run("root", "auth user scram:alice --add team");
  await run("root", "auth enable");
  await run("root", "kv put team/b/secret 1");
  const then = Number(await run("alice", "kv put team/a/port 1 -o raw"));
  expect(await run("alice", "kv import -", "team: {a: {port: 2, list: [1, 2]}}")).toBe(
    "3 leaves stored\n",
  );
  expect(await run("alice", "kv import -", "team: {a: {list: [3]}}")).toBe(
    "1 leaves stored, 1 keys removed\n",
  );
  expect(await run("alice", "kv history team/a/port")).toMatch(/port +2\n.*port +1\n$/u);
  expect(await run("alice", "kv tree team/a")).toContain("port: 2");
  expect(await run("alice", `kv diff ${then} team/a`)).toContain("+ team/a/port: 2");
  expect(await run("alice", `kv rollback ${then} team/a`)).toMatch(/^rolled back 3 keys/u);
  expect(await run("alice", "kv lock team/a/job -- true")).toBe("");
  expect(await run("alice", "kv elect team/a/job --limit 1")).toBe("nobody\n");
  expect(await run("alice", "kv export - --prefix team/a")).toBe("port: 1\n");
  expect(await run("alice", "kv import - --prefix team/a --prune", "x: 1")).toBe(
    "1 leaves stored, 1 keys removed\n",
  );
  expect(await run("alice", "kv history -r team")).toMatch(/^1 dt: DT_KV_DENIED: /u);
});

it("shows and revokes a byte prefix", async () => {
  await using raft = new RaftClient({
    endpoints: cluster.endpoints,
    rpc: { auth: scramCredentials("root", "root") },
  });
  await new ClusterAcl(raft).setBytePrefix("proxy", "read", "/apisix", 7);
  expect(await run("root", "auth role")).toContain("/apisix (byte prefix)");
  expect(await run("root", "auth revoke proxy /apisix --group 7")).toBe("done\n");
  expect(await run("root", "auth role")).not.toContain("apisix");
});

it("gives a role to a login that does not exist only with --force", async () => {
  await run("root", "auth grant late read later");
  for (const user of ["scram:alcie", "token:alice", "sram:alice"]) {
    expect(await run("root", `auth user ${user} --add late`)).toMatch(/^3 .*--force/u);
  }
  expect(await run("root", "auth user")).not.toContain("late");
  expect(await run("root", "auth user mtls:anyone --add late")).toBe("done\n");
  expect(await run("root", "auth user scram:bob --add late --force")).toBe("done\n");
  expect(await run("root", "auth user scram:bob --remove late")).toBe("done\n");
});
