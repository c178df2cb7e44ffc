import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { makeScramSecret, scramCredentials, tokenDigest } from "@dt/rpc";
import { startCluster } from "@dt/server";
import { until } from "@dt/test-kit";
import { scratchDirectory } from "@dt/test-kit/scratch";
import { afterAll, beforeEach, describe, expect, it, vi } from "vitest";
import { CliExit } from "../src/exit-code.ts";
import { Authority } from "./certificates.kit.ts";
import { DtProcess, dt } from "./run-dt.kit.ts";

/** Generous, because the machine may stall. */
const PATIENCE_MS = 60_000;

vi.setConfig({ testTimeout: 2 * PATIENCE_MS });

const authority = await Authority.create();
const certificate = await authority.issue("node", 0.2);
const users = `alice ${await makeScramSecret("wonderland", { iterations: 4096 })}\n`;
const directory = scratchDirectory(afterAll);

const GOOD = {
  "ca.crt": authority.cert,
  "node.crt": certificate.cert,
  "node.key": certificate.key,
  users,
  tokens: `ci ${tokenDigest("t0ken")}\n`,
};
type FileName = keyof typeof GOOD;

function write(name: string, text: string): string {
  const path = join(directory, name);
  writeFileSync(path, text);
  return path;
}

beforeEach(() => {
  for (const [name, text] of Object.entries(GOOD)) {
    write(name, text);
  }
});

describe("a credential file without usable content", () => {
  it("is a configuration error, even if clients can authenticate in another way", async () => {
    write("ca.crt", "");
    write("node.crt", "# to be filled\n");
    write("node.key", "\n");
    write("users", "# nobody yet\n");
    write("tokens", `ci ${tokenDigest("")}\n`);
    const config = write(
      "server.yaml",
      JSON.stringify({
        cluster: { id: "c", members: [{ id: 1, host: "127.0.0.1", port: 9 }] },
        node: { id: 1 },
        dataDir: "data",
        tls: { certFile: "node.crt", keyFile: "node.key", caFile: "ca.crt" },
        auth: { usersFile: "users", tokensFile: "tokens", admins: ["scram:alice"] },
      }),
    );
    const check = new DtProcess(["server", "--config", config, "--check"]);
    const { code, stderr } = await check.finished();
    expect(code).toBe(CliExit.usage);
    const lines = stderr.replaceAll(`${directory}/`, "").replaceAll(" (line 1)", "").split("\n");
    expect(lines.slice(1, -1)).toEqual([
      "  tls.caFile: ca.crt: no certificate in PEM format",
      "  tls.certFile: node.crt: no certificate in PEM format",
      "  tls.keyFile: node.key: empty",
      "  auth.tokensFile: tokens: line 1: the SHA-256 of an empty token",
    ]);
  });

  it("is accepted where users and tokens may be added later", async () => {
    write("users", "# nobody yet\n");
    write("tokens", "");
    const config = write(
      "later.yaml",
      JSON.stringify({
        cluster: { id: "c", members: [{ id: 1, host: "127.0.0.1", port: 9 }] },
        node: { id: 1 },
        dataDir: "data",
        auth: {
          usersFile: "users",
          tokensFile: "tokens",
          anonymous: true,
          admins: ["scram:alice"],
        },
      }),
    );
    const check = new DtProcess(["server", "--config", config, "--check"]);
    expect(await check.finished()).toMatchObject({ code: CliExit.ok, stderr: "" });
  });

  it.each([
    [["--tls-ca", "empty"], "no certificate in PEM format"],
    [["--tls-ca", ""], "--tls-ca"],
    [["--tls-ca", "ca.crt", "--token-file", "empty"], "the token is empty"],
  ])("is a usage error: %j", async (flags, message) => {
    write("empty", "\n");
    const result = await dt(["kv", "get", "x", ...flags], { cwd: directory });
    expect(result).toMatchObject({ code: CliExit.usage, stdout: "" });
    expect(result.stderr).toMatch(/DT_CLI_(?:FILE|USAGE): /u);
    expect(result.stderr).toContain(message);
  });
});

it("normalizes user names and passwords in the same way as the login", async () => {
  const file = (name: string): string => join(directory, name);
  write("password", "wonder\u00a0land \n");
  const flags = ["--password-file", "password"];
  const { stdout } = await dt(["auth", "secret", "\uff41lice", ...flags], { cwd: directory });
  expect(stdout).toMatch(/^alice SCRAM/u);
  // Files may have been written by hand.
  write("users", stdout.replace("alice", "\uff41lice"));
  await using cluster = await startCluster({
    directory: join(directory, "prepared"),
    nodeCount: 1,
    readyTimeoutMs: PATIENCE_MS,
    settings: { auth: { usersFile: file("users"), admins: ["scram:\uff41lice"] } },
    connect: { auth: scramCredentials("alice", "wonder land ") },
  });
  const env = { DT_ENDPOINTS: cluster.endpoints, DT_USER: "alice", DT_PASSWORD_FILE: "password" };
  expect(await dt(["kv", "put", "a", "b"], { cwd: directory, env })).toMatchObject({ code: 0 });
  expect((await dt(["auth", "secret", "#alice", ...flags], { cwd: directory })).stderr).toContain(
    "DT_CLI_USAGE",
  );
});

it("a node warns before its certificate expires, and keeps its credentials if SIGHUP finds invalid files", async () => {
  const file = (name: string): string => join(directory, name);
  await using cluster = await startCluster({
    directory: join(directory, "cluster"),
    nodeCount: 1,
    readyTimeoutMs: PATIENCE_MS,
    settings: {
      tls: { certFile: file("node.crt"), keyFile: file("node.key"), caFile: file("ca.crt") },
      auth: { usersFile: file("users"), admins: ["scram:alice"] },
    },
    connect: { tls: { ca: authority.cert }, auth: scramCredentials("alice", "wonderland") },
  });
  const [node] = cluster.nodes;
  const linesOf = (message: string): string[] =>
    readFileSync(node?.logFile ?? "", "utf8")
      .split("\n")
      .filter((line) => line.includes(message));
  const put = () =>
    dt(["kv", "put", "a", "b"], {
      cwd: directory,
      env: {
        DT_ENDPOINTS: cluster.endpoints,
        DT_TLS_CA: write("mine.crt", authority.cert),
        DT_USER: "alice",
        DT_PASSWORD_FILE: write("password", "wonderland\n"),
      },
    });
  expect(linesOf("a certificate expires soon")).toHaveLength(1);
  expect(linesOf("a certificate expires soon")[0]).toContain("node.crt");

  const expired = await authority.issue("node", -0.5);
  const bad: [Partial<Record<FileName, string>>, string][] = [
    [
      { "node.crt": expired.cert, "node.key": expired.key },
      "the certificate of CN=node expired at",
    ],
    [{ "ca.crt": "" }, "no certificate in PEM format"],
    [{ users: "alice" }, "expected a name and a value"],
  ];
  for (const [index, [files, reason]] of bad.entries()) {
    for (const [name, text] of Object.entries({ ...GOOD, ...files })) {
      write(name, text);
    }
    process.kill(node?.pid ?? 0, "SIGHUP");
    await until(() => linesOf("keeping the previous").length > index);
    expect(linesOf("keeping the previous")[index]).toContain(reason);
    expect(await put()).toMatchObject({ code: 0, stderr: "" });
  }
});

it("dt kv watch fails when its login is revoked", async () => {
  const auth = { usersFile: join(directory, "users"), anonymous: true, admins: ["scram:alice"] };
  const settings = { auth, reload: { everySeconds: 1 } };
  await using cluster = await startCluster({
    directory: scratchDirectory(),
    nodeCount: 1,
    settings,
  });
  const login = [
    "--endpoints",
    cluster.endpoints,
    "--user",
    "alice",
    "--password-file",
    write("password", "wonderland"),
  ];
  expect(await dt(["kv", "put", "key", "first", ...login])).toMatchObject({ code: CliExit.ok });
  const watch = new DtProcess(["kv", "watch", "key", "--initial", "--timeout", "5s", ...login]);
  await until(() => watch.stdout.includes("first"));
  write("users", "");
  const { code, stderr } = await watch.finished();
  expect(code).not.toBe(CliExit.ok);
  expect(stderr).toMatch(/DT_RAFT_LOGIN_REJECTED/u);
});
