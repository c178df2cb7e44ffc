import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { RaftClient } from "@dt/raft";
import { freePorts } from "@dt/raft/testing/internal";
import { makeScramSecret, scramCredentials } from "@dt/rpc";
import { TIMEOUT_MS } from "@dt/test-kit";
import { scratchDirectory } from "@dt/test-kit/scratch";
import { onTestFinished } from "vitest";
import type { Cluster, ClusterNode } from "../../src/index.ts";
import { selfSignedCertificate } from "../certificate.ts";
import { preparedCluster, QUICK } from "../e2e/scratch.ts";
import { mountSmallDisk } from "../e2e/small-disk.ts";
import { ask, type Asked, type Asking } from "../monitored-nodes.ts";
import { hideBehindBalancer, OUTSIDE_NAME } from "./one-address.ts";

/** The user of the workloads, and the users whose permissions change. `root` is the administrator. */
export const APP = "app";
export const VISITORS = ["alice", "bob", "carol"] as const;
export const PASSWORD = "password";

const DISK_BYTES = 256 << 20;

/** Three server processes with TLS, logins and all four ports. Each has a small disk of its own. */
export class SecuredCluster {
  readonly cluster: Cluster;
  readonly ca: string;
  /** The only address that clients outside the cluster's network can reach. */
  readonly balancer: string;
  readonly #disks: readonly string[];

  private constructor(cluster: Cluster, ca: string, balancer: string, disks: readonly string[]) {
    this.balancer = balancer;
    this.cluster = cluster;
    this.ca = ca;
    this.#disks = disks;
  }

  /** Resolves with null if this user cannot mount disks. */
  static async start(): Promise<SecuredCluster | null> {
    const disks = [1, 2, 3].flatMap(() => mountSmallDisk("tmpfs", DISK_BYTES) ?? []);
    if (disks.length < 3) {
      return null;
    }
    const directory = scratchDirectory();
    const save = (name: string, content: string): string => {
      writeFileSync(join(directory, name), content);
      return join(directory, name);
    };
    const { cert, key } = await selfSignedCertificate();
    const secret = await makeScramSecret(PASSWORD, { iterations: 4096 });
    const users = ["node", "root", APP, ...VISITORS].map((name) => `${name} ${secret}\n`);
    const certFile = save("node.crt", cert);
    const [kafka] = await freePorts(3);
    const [etcd] = await freePorts(3);
    const cluster = await preparedCluster({
      program: fileURLToPath(new URL("./ledger-server.kit.js", import.meta.url)),
      http: true,
      kafka,
      etcd,
      connect: { tls: { ca: cert }, auth: scramCredentials("root", PASSWORD) },
      settings: {
        ...QUICK,
        tls: { certFile, keyFile: save("node.key", key), caFile: certFile },
        auth: {
          usersFile: save("users", users.join("")),
          self: { user: "node", passwordFile: save("password", PASSWORD) },
          members: ["scram:node"],
          admins: ["scram:root", "scram:node"],
        },
        storage: { segmentBytes: 1 << 20 },
        limits: { maxEntryBytes: 256 << 10 },
        // A follower that lags for a few seconds needs a snapshot.
        snapshot: { everyEntries: 40, tailEntries: 10 },
      },
    });
    for (const [at, { dataDir }] of cluster.nodes.entries()) {
      const data = join(disks[at] ?? "", "data");
      mkdirSync(data);
      symlinkSync(data, dataDir);
    }
    await cluster.start();
    await cluster.waitUntilServing();
    return new SecuredCluster(cluster, cert, await hideBehindBalancer(cluster), disks);
  }

  diskOf({ nodeId }: ClusterNode): string {
    return this.#disks[nodeId - 1] ?? "";
  }

  /** The end of each node's log, without routine lines. */
  lastWarnings(): string {
    const isWarning = (line: string): boolean =>
      /"level":[456]0/u.test(line) && !line.includes('"component":"audit"');
    return this.cluster.nodes
      .flatMap(({ logFile }) =>
        readFileSync(logFile, "utf8").split("\n").filter(isWarning).slice(-20),
      )
      .join("\n");
  }

  /** The options of a native connection. */
  login(user: string) {
    return { tls: { ca: this.ca }, auth: scramCredentials(user, PASSWORD) };
  }

  connect(user: string, timeoutMs: number = TIMEOUT_MS): RaftClient {
    const rpc = this.login(user);
    const client = new RaftClient({ endpoints: this.cluster.nodes, rpc, timeoutMs });
    onTestFinished(() => client.close());
    return client;
  }

  loginFromOutside(user: string) {
    return { ...this.login(user), tls: { ca: this.ca, serverName: OUTSIDE_NAME } };
  }

  /** Connects through the load balancer, and reaches the other nodes through tunnels. */
  connectFromOutside(user: string, timeoutMs: number = 5000): RaftClient {
    const rpc = this.loginFromOutside(user);
    const client = new RaftClient({ endpoints: this.balancer, rpc, timeoutMs });
    onTestFinished(() => client.close());
    return client;
  }

  http(node: ClusterNode, user: string, path: string, asking: Asking = {}): Promise<Asked> {
    const headers = { Authorization: `Basic ${btoa(`${user}:${PASSWORD}`)}` };
    return ask(node.httpPort ?? 0, path, { ...asking, headers, ca: this.ca });
  }

  /** Logs in to the etcd port and makes one call. */
  async etcd(node: ClusterNode, name: string, method: string, message: object): Promise<Asked> {
    const post = (path: string, body: object, token: string = ""): Promise<Asked> =>
      ask(node.etcdPort ?? 0, `/v3/${path}`, {
        method: "POST",
        headers: { Authorization: token },
        body: JSON.stringify(body),
        ca: this.ca,
      });
    const login = await post("auth/authenticate", { name, password: PASSWORD });
    return login.status === 200 ? post(method, message, JSON.parse(login.body).token) : login;
  }
}
