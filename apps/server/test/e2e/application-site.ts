import assert from "node:assert/strict";
import { execFile, spawn, type SpawnOptions } from "node:child_process";
import { once } from "node:events";
import { chmodSync, globSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { ClusterAcl, restoreBackup, saveBackup } from "@dt/cluster";
import { offlineQueue } from "@dt/mq/broker";
import { RaftClient } from "@dt/raft";
import { freePorts } from "@dt/raft/testing/internal";
import { makeScramSecret, scramCredentials } from "@dt/rpc";
import { TIMEOUT_MS } from "@dt/test-kit";
import { scratchDirectory } from "@dt/test-kit/scratch";
import { onTestFinished } from "vitest";
import { selfSignedCertificate } from "../certificate.ts";
import { preparedCluster } from "./scratch.ts";

/** The password in the guides. */
const PASSWORD = "secret";
const USERS = ["root", "patroni", "traefik", "rsyslog"];
/** `.ci/run --full` unpacks here the Debian packages that the machine lacks. */
const ROOT = process.env["DT_APPLICATIONS_ROOT"] ?? "/";

/** Finds a file of an unpacked or installed Debian package. Returns "" if there is none. */
export function packaged(pattern: string): string {
  return [ROOT, "/"].flatMap((root) => globSync(join(root, pattern)))[0] ?? "";
}

export type Site = Awaited<ReturnType<typeof startSite>>;

/** Starts three nodes with TLS, logins and permissions, and prepares a directory for applications. */
export async function startSite(endpoint: "etcd" | "kafka") {
  const directory = scratchDirectory();
  chmodSync(directory, 0o711);
  const save = (name: string, text: string): string => {
    writeFileSync(join(directory, name), text);
    return join(directory, name);
  };
  const { cert, key } = await selfSignedCertificate();
  const secret = await makeScramSecret(PASSWORD, { iterations: 4096 });
  const caFile = save("ca.crt", cert);
  const rpc = { tls: { ca: cert }, auth: scramCredentials("root", PASSWORD) };
  const ports = await freePorts(3);
  const addresses = ports.map((port) => `127.0.0.1:${port}`);
  const cluster = await preparedCluster({
    [endpoint]: ports[0],
    connect: rpc,
    settings: {
      tls: { certFile: caFile, keyFile: save("node.key", key), caFile },
      auth: {
        usersFile: save("users", USERS.map((name) => `${name} ${secret}\n`).join("")),
        self: { user: "root", passwordFile: save("password", PASSWORD) },
        members: ["scram:root"],
        admins: ["scram:root"],
      },
    },
  });
  await cluster.start();
  await cluster.waitUntilServing();
  const members = cluster.nodes.map(({ nodeId, host, port }) => ({ nodeId, host, port }));
  const connection = { endpoints: members, rpc, timeoutMs: TIMEOUT_MS };
  const raft = new RaftClient(connection);
  onTestFinished(() => raft.close());
  await new ClusterAcl(raft).turn(true);

  // Nothing else is inherited, so that no proxy or setting of this machine applies.
  const env = {
    PATH: process.env["PATH"],
    HOME: directory,
    PYTHONPATH: join(ROOT, "usr/lib/python3/dist-packages"),
    LD_LIBRARY_PATH: globSync(join(ROOT, "{usr/,}lib/*-linux-gnu")).join(":"),
    ETCDCTL_ENDPOINTS: addresses.map((address) => `https://${address}`).join(),
    ETCDCTL_CACERT: caFile,
    ETCDCTL_USER: `root:${PASSWORD}`,
    ETCDCTL_DIAL_TIMEOUT: "30s",
    ETCDCTL_COMMAND_TIMEOUT: "30s",
  };
  return {
    directory,
    addresses,
    raft,
    endpoints: members,
    login: { tls: rpc.tls, user: "root", password: PASSWORD, timeoutMs: TIMEOUT_MS },
    save,

    /** Returns a file of the endpoint's guide, with the addresses of this cluster. */
    fromGuide(title: string): string {
      const page = new URL(`../../../../../docs/guides/${endpoint}-clients.md`, import.meta.url);
      const block = readFileSync(page, "utf8").split(`title="${title}"\n`)[1]?.split("```")[0];
      assert.ok(block, title);
      return block
        .replaceAll("/etc/dt", directory)
        .replaceAll(/db-(\d):\d+/gu, (_, id: string) => addresses[Number(id) - 1] ?? "");
    },

    async run(program: string, ...args: string[]): Promise<string> {
      const options = { cwd: directory, env, timeout: TIMEOUT_MS };
      return (await promisify(execFile)(program, args, options)).stdout.trim();
    },

    /** Runs an application until the test ends or the returned function is called. Prints its log after a failure. */
    launch(program: string, args: string[], options: SpawnOptions = {}): () => Promise<void> {
      const child = spawn(program, args, { ...options, cwd: directory, env });
      let log = "";
      for (const stream of [child.stdout, child.stderr]) {
        stream?.on("data", (chunk: Buffer) => (log = (log + chunk.toString()).slice(-8000)));
      }
      const exited = once(child, "exit");
      const stop = async (): Promise<void> => {
        // On SIGTERM, Patroni also stops PostgreSQL.
        child.kill("SIGTERM");
        const timer = setTimeout(() => child.kill("SIGKILL"), TIMEOUT_MS);
        await exited;
        clearTimeout(timer);
      };
      onTestFinished(async ({ task }) => {
        if (task.result?.state === "fail") {
          process.stderr.write(`${program} ${args.join(" ")}:\n${log}\n`);
        }
        await stop();
      });
      return stop;
    },

    /** Calls `check` in each phase. Every node is killed once, so that includes each leader and the application's node. */
    async throughFailures(check: (phase: string) => Promise<void>): Promise<void> {
      await check("started");
      for (const node of cluster.nodes) {
        await node.kill();
        await check(`without${node.nodeId}`);
        await node.start();
        await cluster.waitUntilServing();
      }
      const file = join(directory, "backup");
      await saveBackup(file, { ...connection, messages: ["all"], queue: offlineQueue });
      await check("lost");
      await Promise.all(cluster.nodes.map((node) => node.kill()));
      let history: string | undefined;
      for (const { nodeId, dataDir } of cluster.nodes) {
        rmSync(dataDir, { recursive: true });
        const node = { clusterId: cluster.clusterId, nodeId, members, dataDir };
        ({ history } = await restoreBackup(file, { ...node, history, queue: offlineQueue }));
      }
      await cluster.start();
      await cluster.waitUntilServing();
      await check("restored");
    },
  };
}
