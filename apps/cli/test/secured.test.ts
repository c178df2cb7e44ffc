import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { connect as connectTls } from "node:tls";
import { ClusterAcl } from "@dt/cluster";
import { KNOWN_FEATURE_LEVEL, RaftClient } from "@dt/raft";
import { RpcClient, RpcError, RpcServer, scramCredentials } from "@dt/rpc";
import { startCluster, type Cluster, type ClusterNode } from "@dt/server";
import { TIMEOUT_MS, until } from "@dt/test-kit";
import { scratchDirectory } from "@dt/test-kit/scratch";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { CliExit } from "../src/exit-code.ts";
import { Authority } from "./certificates.kit.ts";
import { dt as run } from "./run-dt.kit.ts";
import { QUICK } from "./cluster.kit.ts";

/** Generous, because the machine may stall. */

const authority = await Authority.create();
const directory = scratchDirectory(afterAll);
let cluster: Cluster;

function file(name: string, text?: string): string {
  const path = join(directory, name);
  if (text !== undefined) {
    writeFileSync(path, text);
  }
  return path;
}

async function writeCertificate(name: string): Promise<void> {
  const { cert, key } = await authority.issue(name);
  file("node.crt", cert);
  file("node.key", key);
}

async function secretLine(user: string, password: string): Promise<string> {
  const { stdout } = await run(["auth", "secret", user], { stdin: `${password}\n` });
  return stdout;
}

function dt(argv: readonly string[], user = "alice") {
  return run(argv, {
    cwd: directory,
    env: {
      DT_ENDPOINTS: cluster.endpoints,
      DT_TLS_CA: "ca.crt",
      DT_USER: user,
      DT_PASSWORD_FILE: `${user}.password`,
    },
  });
}

beforeAll(async () => {
  file("ca.crt", authority.cert);
  file("other.crt", (await Authority.create()).cert);
  await writeCertificate("first");
  file("alice.password", "wonderland\n");
  file("mallory.password", "wonderlanD\n");
  file("root.password", "of all\n");
  file("node.password", "between nodes\n");
  file(
    "users",
    (await secretLine("alice", "wonderland")) +
      (await secretLine("node", "between nodes")) +
      (await secretLine("root", "of all")),
  );
  cluster = await startCluster({
    directory: join(directory, "cluster"),
    readyTimeoutMs: TIMEOUT_MS,
    settings: {
      ...QUICK,
      tls: { certFile: file("node.crt"), keyFile: file("node.key"), caFile: file("ca.crt") },
      auth: {
        usersFile: file("users"),
        self: { user: "node", passwordFile: file("node.password") },
        members: ["scram:node"],
        admins: ["scram:root"],
      },
    },
    connect: {
      tls: { ca: authority.cert },
      auth: scramCredentials("alice", "wonderland"),
    },
  });
  const rpc = { tls: { ca: authority.cert }, auth: scramCredentials("root", "of all") };
  await using admin = new RaftClient({ endpoints: cluster.nodes, rpc, timeoutMs: TIMEOUT_MS });
  const acl = new ClusterAcl(admin);
  await acl.grant("writer", "write", "/");
  for (const user of ["scram:alice", "scram:bob"]) {
    await acl.assign(user, ["writer"]);
  }
});

afterAll(() => cluster.close());

/** The common name of the certificate that a node presents. */
async function shownBy({ host, port }: ClusterNode): Promise<string> {
  const { promise, resolve, reject } = Promise.withResolvers<string>();
  const socket = connectTls({ host, port, ca: authority.cert }, () => {
    resolve(String(socket.getPeerCertificate().subject["CN"]));
    socket.destroy();
  });
  socket.on("error", reject);
  return promise;
}

describe("a cluster of three processes over TLS and SCRAM", () => {
  it("elects a leader, replicates and serves authenticated users", async () => {
    expect(await dt(["kv", "put", "app/host", "10.0.0.5"])).toMatchObject({ code: 0, stderr: "" });
    expect(await dt(["kv", "get", "app/host"])).toMatchObject({ code: 0, stdout: "10.0.0.5" });
    // A follower learns of a commit from the leader's next message.
    await until("every node has committed it", async () => {
      const status = await dt(["cluster", "status", "-o", "json"]);
      const { nodes } = JSON.parse(status.stdout) as { nodes: { commitIndex?: number }[] };
      return nodes.length === 3 && nodes.every(({ commitIndex = 0 }) => commitIndex > 1);
    });
  });

  it("lets members list groups, and only administrators change them", async () => {
    const add = ["cluster", "add-group", "--timeout", String(TIMEOUT_MS)];
    const rejected = await dt(add, "node");
    expect(rejected).toMatchObject({ code: CliExit.failed, stdout: "" });
    expect(rejected.stderr).toContain("DT_RPC_DENIED");
    expect((await dt(["cluster", "drain", "1"], "node")).stderr).toContain("DT_RPC_DENIED");
    expect((await dt(["cluster", "groups"], "alice")).stderr).toContain("DT_RPC_DENIED");
    expect(await dt(add, "root")).toMatchObject({ code: 0, stderr: "" });
    expect((await dt(["cluster", "groups"], "node")).stdout).toMatch(/^2 +tree +wanted/mu);
  });

  it("allows backups only for administrators", async () => {
    const rejected = await dt(["backup", "save", "tree.backup"]);
    expect(rejected).toMatchObject({ code: CliExit.failed, stdout: "" });
    expect(rejected.stderr).toMatch(/DT_RPC_DENIED: .*Backup\/Save\)/u);
    expect(existsSync(file("tree.backup"))).toBe(false);
    expect(await dt(["backup", "save", "tree.backup"], "root")).toMatchObject({ code: 0 });
    expect(await dt(["backup", "verify", "tree.backup"])).toMatchObject({ code: 0, stderr: "" });
  });

  it("continues when its leader is killed", async () => {
    const leader = await cluster.leader();
    await leader?.kill("SIGKILL");
    expect((await dt(["kv", "put", "app/host", "10.0.0.6"])).code).toBe(0);
    await leader?.start();
    await cluster.waitUntilServing();
    expect((await dt(["kv", "get", "app/host"])).stdout).toBe("10.0.0.6");
  });

  it.each([
    [
      "a wrong password",
      { DT_TLS_CA: "ca.crt", DT_USER: "alice", DT_PASSWORD_FILE: "mallory.password" },
      "DT_RPC_UNAUTHENTICATED",
    ],
    [
      "an unknown user",
      { DT_TLS_CA: "ca.crt", DT_USER: "mallory", DT_PASSWORD_FILE: "mallory.password" },
      "DT_RPC_UNAUTHENTICATED",
    ],
    ["no login", { DT_TLS_CA: "ca.crt" }, "DT_RPC_UNAUTHENTICATED"],
    ["no TLS", {}, "the node requires TLS: pass the CA certificate with --tls-ca"],
    ["another authority", { DT_TLS_CA: "other.crt" }, "check the trusted CA (--tls-ca)"],
    [
      "another name",
      { DT_TLS_CA: "ca.crt", DT_TLS_SERVER_NAME: "elsewhere" },
      "ERR_TLS_CERT_ALTNAME_INVALID",
    ],
  ])("immediately reports why it rejects %s", async (_name, env, reason) => {
    // Much longer than the test timeout.
    const argv = ["kv", "get", "app/host", "--timeout", String(10 * TIMEOUT_MS)];
    const { code: exit, stderr } = await run(argv, {
      cwd: directory,
      env: { ...env, DT_ENDPOINTS: cluster.endpoints },
    });
    expect(exit).toBe(CliExit.unavailable);
    expect(stderr).toContain("0 of 3 nodes respond");
    expect(stderr).toContain(reason);
    const status = await run(["cluster", "status"], {
      cwd: directory,
      env: { ...env, DT_ENDPOINTS: cluster.endpoints },
    });
    expect(status.code).toBe(CliExit.unavailable);
    expect(stderr).toContain(status.stderr.split("\n").at(-2));
  });

  it.each([
    ["no TLS", {}],
    ["another authority", { DT_TLS_CA: "other.crt" }],
  ])("suggests --tls-ca for %s in a command that waits for its timeout", async (_name, env) => {
    const { stderr } = await run(["mq", "queue", "list", "jobs", "--timeout", "1000"], {
      cwd: directory,
      env: { ...env, DT_ENDPOINTS: cluster.endpoints },
    });
    expect(stderr).toContain("--tls-ca");
    expect(stderr.match(/may require TLS|not signed by a trusted CA/gu)).toHaveLength(1);
  });

  it("says that a rejected password ends in a space", async () => {
    file("blank.password", "wonderland \n");
    const [node] = cluster.nodes;
    const env = {
      DT_ENDPOINTS: `${node?.host}:${node?.port}`,
      DT_TLS_CA: "ca.crt",
      DT_USER: "alice",
      DT_PASSWORD_FILE: "blank.password",
    };
    const got = await run(["kv", "get", "app/host"], { cwd: directory, env });
    expect(got.stderr).toMatch(/DT_RPC_UNAUTHENTICATED.*ends in a space/su);
  });

  it("rejects a user that claims to be a member", async () => {
    const [node] = cluster.nodes;
    const { clusterId } = cluster;
    const client = new RpcClient({
      address: { host: node?.host ?? "", port: node?.port ?? 0 },
      tls: { ca: authority.cert },
      auth: scramCredentials("alice", "wonderland"),
      identity: {
        clusterId,
        nodeId: 3,
        role: "member",
        capabilities: [`level:${KNOWN_FEATURE_LEVEL}`],
      },
    });
    const error: unknown = await client.connect().catch((reason: unknown) => reason);
    await client.close();
    expect(error instanceof RpcError && error.remoteCode).toBe("DT_RAFT_MEMBER_IDENTITY");
  });

  it("reloads certificates and users on SIGHUP, and keeps existing connections", async () => {
    const [node] = cluster.nodes;
    if (node === undefined) {
      throw new Error("no node");
    }
    expect(await shownBy(node)).toBe("first");
    const pid = node.pid;
    await writeCertificate("second");
    file("bob.password", "builder\n");
    const users = readFileSync(file("users"), "utf8");
    file("users", users + (await secretLine("bob", "builder")));
    for (const { pid: each } of cluster.nodes) {
      process.kill(each, "SIGHUP");
    }
    await until("the new certificate", async () => (await shownBy(node)) === "second");
    await until(
      "the new user",
      async () => (await dt(["kv", "get", "app/host"], "bob")).code === 0,
    );
    file("users", "bob nonsense\n");
    process.kill(node.pid, "SIGHUP");
    await until("the complaint", () =>
      readFileSync(node.logFile, "utf8").includes("keeping the previous"),
    );
    expect(readFileSync(node.logFile, "utf8")).toContain("line 1: expected a secret");
    expect(await dt(["kv", "get", "app/host"])).toMatchObject({ code: 0, stdout: "10.0.0.6" });
    expect(node.pid).toBe(pid);
  });
});

it("immediately reports a node that does not use TLS", async () => {
  const server = new RpcServer();
  const { port } = (await server.listen({ host: "127.0.0.1", port: 0 })) as { port: number };
  const env = { DT_ENDPOINTS: `127.0.0.1:${port}`, DT_TLS_CA: "ca.crt" };
  const argv = ["kv", "get", "x", "--timeout", String(10 * TIMEOUT_MS)];
  const { code, stderr } = await run(argv, { cwd: directory, env });
  await server.close();
  expect(code).toBe(CliExit.unavailable);
  expect(stderr).toContain("the node does not use TLS: omit --tls-ca");
});

describe("the TLS and login flags", () => {
  it.each([
    [["--user", "alice"], "--user and --password-file must be used together"],
    [["--tls-cert", "node.crt"], "TLS requires --tls-ca"],
    [
      ["--tls-ca", "ca.crt", "--tls-cert", "node.crt"],
      "--tls-cert and --tls-key must be used together",
    ],
    [["--token-file", "alice.password"], "a token requires --tls-ca"],
    [["--tls-ca", "missing"], "DT_CLI_FILE: missing: "],
    [
      ["--tls-ca", "ca.crt", "--tls-cert", "users", "--tls-key", "users"],
      "DT_CLI_FILE: ca.crt, users",
    ],
  ])("%j are rejected", async (flags, message) => {
    const { code, stderr } = await run(["kv", "get", "x", ...flags], { cwd: directory });
    expect(code).toBe(CliExit.usage);
    expect(stderr).toContain(message);
  });

  it("have commands that create users and tokens", async () => {
    const { stdout, stderr } = await run(["auth", "token", "ci"]);
    expect(stdout).toMatch(/^[\w-]{43}\n$/u);
    expect(stderr).toMatch(/^ci [0-9a-f]{64}\n$/u);
    expect(await secretLine("x", "y")).toMatch(/^x SCRAM-SHA-256\$15000:[^$]+\$[^:]+:.+\n$/u);
    expect((await run(["auth", "secret", "x"], { stdin: "\n" })).stderr).toContain("DT_CLI_FILE");
    expect((await run(["auth", "token", "a b"])).stderr).toContain("DT_CLI_USAGE");
    const comment = await run(["auth", "secret", "#x"], { stdin: "y\n" });
    expect(comment).toMatchObject({ code: CliExit.usage, stdout: "" });
  });
});
