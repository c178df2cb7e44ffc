import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { ClusterAcl } from "@dt/cluster";
import { RaftClient } from "@dt/raft";
import { freePorts } from "@dt/raft/testing/internal";
import { makeScramSecret, scramCredentials } from "@dt/rpc";
import { until } from "@dt/test-kit";
import { scratchDirectory } from "@dt/test-kit/scratch";
import { startNodes, type AtEnd } from "./monitored-nodes.ts";
import { selfSignedCertificate } from "./certificate.ts";

/** A node with authentication, access control and an etcd or Kafka endpoint. */
export interface SecuredNode {
  readonly host: string;
  readonly port: number;
  readonly httpPort: number;
  /** Empty without TLS. */
  readonly ca: string;
  readonly caFile: string;
  readonly acl: ClusterAcl;
  /** Connects as a user whose password equals the name. */
  connect(user: string): RaftClient;
}

/** The users are root (an administrator), alice and bob. */
export async function startSecured(
  endpoint: "kafka" | "etcd",
  hasTls: boolean,
  atEnd?: AtEnd,
): Promise<SecuredNode> {
  const directory = scratchDirectory(atEnd);
  const names = ["node", "root", "alice", "bob"];
  const lines = await Promise.all(
    names.map(async (name) => `${name} ${await makeScramSecret(name, { iterations: 4096 })}\n`),
  );
  const { cert, key } = await selfSignedCertificate();
  const files = { users: lines.join(""), password: "node", "node.crt": cert, "node.key": key };
  for (const [name, content] of Object.entries(files)) {
    writeFileSync(join(directory, name), content);
  }
  const [port = 0] = await freePorts(1);
  const sections = {
    ...(hasTls ? { tls: { certFile: "node.crt", keyFile: "node.key", caFile: "node.crt" } } : {}),
    auth: {
      usersFile: "users",
      self: { user: "node", passwordFile: "password" },
      members: ["scram:node"],
      admins: ["scram:root", "scram:node"],
    },
    http: { api: true },
    [endpoint]: { listen: { host: "127.0.0.1", port }, advertise: { host: "localhost", port } },
  };
  const [node] = await startNodes(1, 1, sections, directory, atEnd);
  const connect = (user: string): RaftClient => {
    const client = new RaftClient({
      endpoints: [{ host: "127.0.0.1", port: node?.port ?? 0 }],
      rpc: { auth: scramCredentials(user, user), ...(hasTls ? { tls: { ca: cert } } : {}) },
    });
    atEnd?.(() => client.close());
    return client;
  };
  const acl = new ClusterAcl(connect("root"));
  await until("the ACL", () =>
    acl.show().then(
      () => true,
      () => null,
    ),
  );
  const caFile = join(directory, "node.crt");
  return {
    host: "localhost",
    port,
    httpPort: node?.httpPort ?? 0,
    ca: hasTls ? cert : "",
    caFile,
    acl,
    connect,
  };
}
