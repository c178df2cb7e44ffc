import { LABEL } from "@dt/cluster/internal";
import type { DEFAULT_GROUP_OPTIONS } from "@dt/raft/internal";
import * as z from "zod";

const INTEGER_TEXT = /^-?\d+$/u;
const MAX_NODE_ID = 0xffff_ffff;
const MAX_PORT = 0xffff;
const MAX_SNAPSHOT_SECONDS = 31_536_000;
const MAX_COMPARE_SECONDS = 1_000_000;
const MAX_SNAPSHOTS = 100;
const MAX_STOP_TIMEOUT_MS = 3_600_000;
const MAX_HTTP_CONNECTIONS = 2 ** 20;
const MIN_MEMORY_BUDGET_BYTES = 16 << 20;
const MAX_LOGIN_FAILURES = 2 ** 20;
const MAX_LOGIN_FAILURE_MS = 86_400_000;

/** Accepts an integer as a string too, because environment variables and substitutions are strings. */
function integer(min = Number.MIN_SAFE_INTEGER, max = Number.MAX_SAFE_INTEGER) {
  return z.preprocess(
    (value) => (typeof value === "string" && INTEGER_TEXT.test(value) ? Number(value) : value),
    z.int().min(min).max(max),
  );
}

function boolean() {
  return z.preprocess(
    (value) => (value === "true" || value === "false" ? value === "true" : value),
    z.boolean(),
  );
}

const name = z
  .string()
  .regex(
    /^[A-Za-z0-9][A-Za-z0-9._-]{0,62}$/u,
    "1 to 63 letters, digits, dots, dashes, underscores",
  );
/** An empty label, such as an unset substitution, means none. YAML reads `zone: 1` as a number. */
const label = z
  .preprocess((value) => {
    const text = Number.isInteger(value) ? String(value) : value;
    return text === "" ? undefined : text;
  }, LABEL.optional())
  .optional();
const host = z.string().min(1, "empty").regex(/^\S*$/u, "a host without white space");
const hostName = z.string().regex(/^[^\s:/]+$/u, "a host name without a port");
const port = integer(1, MAX_PORT);

export const MEMBER = z.strictObject({ id: integer(1, MAX_NODE_ID), host, port });

/** Options that a package validates itself. The schema only checks their names and types. */
function numbers<K extends string>(keys: readonly K[]) {
  const shape = Object.fromEntries(keys.map((key) => [key, integer().optional()]));
  return shape as Record<K, z.ZodOptional<ReturnType<typeof integer>>>;
}

const RAFT_KEYS = [
  "electionTimeoutMinMs",
  "electionTimeoutMaxMs",
  "heartbeatMs",
  "tickMs",
  "leaseDriftPercent",
  "maxAppendBytes",
  "windowAppends",
  "windowBytes",
  "tailBytes",
  "catchUpEntries",
  "maxLevel",
  "noSpaceRetryMs",
] as const satisfies readonly (keyof typeof DEFAULT_GROUP_OPTIONS)[];

/** Limits that are options of the raft group. */
export const GROUP_LIMIT_KEYS = [
  "maxEntryBytes",
  "maxPendingProposals",
  "maxPendingBytes",
  "maxPendingReads",
  "maxUnsyncedBytes",
] as const satisfies readonly (keyof typeof DEFAULT_GROUP_OPTIONS)[];

/** Limits that are options of the @dt/rpc server. */
export const RPC_LIMIT_KEYS = [
  "maxFrameBytes",
  "maxConnections",
  "maxInFlightRequests",
  "maxInFlightBytes",
] as const;

export const LOG_LEVELS = ["trace", "debug", "info", "warn", "error", "fatal", "silent"] as const;
const DURABILITIES = ["fsync", "os"] as const;

const CLIENT_CERTIFICATES = ["ignore", "optional", "required"] as const;
const TLS_VERSIONS = ["TLSv1.2", "TLSv1.3"] as const;

const file = z.string().min(1, "empty");
const identity = z.string().regex(/^[a-z]+:.+$/u, "kind:name, such as scram:alice or mtls:node-1");

const TLS = z.strictObject({
  certFile: file.describe("The node's certificate, followed by any intermediate certificates."),
  keyFile: file.describe("The node's private key."),
  caFile: file.describe("The CAs that are trusted for members and clients."),
  clientCertificates: z
    .enum(CLIENT_CERTIFICATES)
    .default("ignore")
    .describe(
      "`optional` lets a client certificate serve as an identity. `required` rejects connections without a " +
        "trusted certificate. Members then present their own.",
    ),
  serverName: host
    .optional()
    .describe(
      "The name to expect in the certificates of other members. Default: each member's host.",
    ),
  minVersion: z
    .enum(TLS_VERSIONS)
    .default("TLSv1.2")
    .describe("The oldest accepted protocol version."),
});

const AUTH = z.strictObject({
  usersFile: file
    .optional()
    .describe("A file of `name secret` lines from `dt auth secret`, for password logins."),
  tokensFile: file.optional().describe("A file of `name digest` lines from `dt auth token`."),
  certificates: boolean()
    .default(false)
    .describe("Use the common name of a client certificate as the identity."),
  anonymous: boolean()
    .default(false)
    .describe(
      "Accept clients without credentials. They get the roles of the identity `anonymous:`.",
    ),
  self: z
    .strictObject({
      user: z.string().min(1, "empty").optional(),
      passwordFile: file.optional(),
      tokenFile: file.optional(),
      certificate: boolean().optional(),
    })
    .optional()
    .describe(
      "This node's login to other members: `user` and `passwordFile`, or `tokenFile`, or `certificate: true`.",
    ),
  members: z
    .array(identity)
    .default([])
    .describe("The identities that may act as members, such as `scram:node` or `mtls:node-1`."),
  admins: z
    .array(identity)
    .min(1, "must list at least one administrator")
    .describe(
      "The identities that may administer the cluster. Members may too, but cannot change the cluster " +
        "metadata or drain nodes.",
    ),
  allowStalePermissions: boolean()
    .default(false)
    .describe(
      "A node that cannot confirm its permissions keeps serving under the last known ones. A revocation " +
        "then reaches a disconnected node only when it reconnects.",
    ),
  maxLoginFailures: integer(0, MAX_LOGIN_FAILURES)
    .default(10)
    .describe(
      "The number of wrong passwords per user and client address before logins are throttled; 0 disables " +
        "throttling. Certificates and tokens are never throttled.",
    ),
  loginFailureMs: integer(1, MAX_LOGIN_FAILURE_MS)
    .default(1000)
    .describe("The interval at which one recorded failure expires."),
});

const address = z.strictObject({ host, port }).optional();
const localAddress = z.strictObject({ host: host.default("127.0.0.1"), port }).optional();

/** The node determines its id from its data, or gets a new one. */
export const AUTO = "auto";

/**
 * The sections of a configuration. The packages check the ranges and constraints of their own options. The
 * server reference is generated from the descriptions.
 */
export const SECTIONS = {
  cluster: z.strictObject({
    id: name.describe(
      "The cluster's name: 1 to 63 letters, digits, dots, dashes and underscores. The node rejects members " +
        "and clients of other clusters.",
    ),
    members: z
      .array(MEMBER)
      .default([])
      .describe(
        "The initial voters, as a list of `{ id, host, port }`. Must be the same on every node. A new cluster serves once all of them " +
          "have started. After that, only `dt cluster` commands change the membership, and a node refuses other ids until they do. Required without `cluster.join`.",
      ),
    join: boolean()
      .default(false)
      .describe(
        "Never found a cluster. A node without data listens on `listen`, and waits for `dt cluster add`. A node with data continues in its cluster.",
      ),
    seed: address.describe(
      "A `{ host, port }` that reaches all nodes, ready or not, such as a DNS name or rotating load balancer. An initial member without data " +
        "founds no cluster if a later node runs there. It waits while the TLS handshake fails or, unless it is the only " +
        "initial member, while no address responds. A node also looks for its cluster there after all addresses " +
        "change. `DT_CLUSTER_SEED=HOST:PORT` overrides it.",
    ),
  }),
  node: z.strictObject({
    id: z
      .union([z.literal(AUTO), integer(1, MAX_NODE_ID)])
      .describe(
        "This node's id. With `auto`, the node reads the id from its data, or gets a new one from the cluster.",
      ),
    rejoin: boolean()
      .default(false)
      .describe(
        "With `id: auto`: if the cluster has removed this node, rename its data directory to `DIR.removed-ID` after the next start, " +
          "and join as a new node. The directory's parent must be writable. The node runs with its old data until a leader confirms the removal.",
      ),
    deleteMovedReplicas: boolean()
      .optional()
      .describe(
        "Whether the files of a registered kind's replica are deleted after it has moved to another node. By default they are, unless the kind keeps a store outside its `directory`.",
      ),
    failoverBehindProxy: boolean()
      .default(true)
      .describe(
        "Starts fast failover also if the leader's address accepts connections and then closes them, as a container's published port does. " +
          "If one proxy carries all of a node's traffic, its restart then causes an election.",
      ),
    zone: label.describe(
      "The node's availability zone or data center: 1 to 253 letters, digits, dots, dashes and underscores.",
    ),
    machine: label.describe(
      "The node's host, in the same format. Set it if several nodes share a host.",
    ),
  }),
  dataDir: z
    .string()
    .min(1, "empty")
    .describe(
      "The data directory, relative to the file. After the first start it belongs to this node and cluster. " +
        "Only one process can open it.",
    ),
  listen: address.describe(
    "The `{ host, port }` to bind. On every port, the host `::` binds all IPv4 and IPv6 addresses. Default: the node's address in `cluster.members`.",
  ),
  advertise: address.describe(
    "The `{ host, port }` at which members and clients reach the node. Required with `node.id: auto`. " +
      "Default: the node's address in `cluster.members`, or else `listen`.",
  ),
  http: z
    .strictObject({
      listen: localAddress.describe(
        "The `{ host, port }` for probes and metrics. Without it, the port is closed. The default host, " +
          "127.0.0.1, accepts only local clients.",
      ),
      api: boolean().default(false).describe("Also serve the HTTP API."),
      console: boolean().default(false).describe("Also serve the console and the HTTP API."),
      allowedHosts: z
        .array(hostName)
        .default([])
        .describe("Additional host names that the `Host` header of a request may have."),
      maxConnections: integer(1, MAX_HTTP_CONNECTIONS)
        .default(1000)
        .describe("The number of open HTTP connections."),
    })
    .prefault({}),
  kafka: z
    .strictObject({
      listen: localAddress.describe(
        "The `{ host, port }` for Kafka clients. Without it, the port is closed. The default host, 127.0.0.1, " +
          "accepts only local clients.",
      ),
      advertise: address.describe(
        "The address given to Kafka clients. If the port binds `0.0.0.0` or `::`, the default uses the node's " +
          "host. Default: `kafka.listen`.",
      ),
      defaultPartitions: integer(1, 10_000)
        .default(1)
        .describe(
          "The partition count of a topic that a Kafka client creates without specifying a count.",
        ),
      autoCreateTopics: boolean()
        .default(true)
        .describe("Whether Kafka clients may create a topic by using it."),
    })
    .prefault({}),
  etcd: z
    .strictObject({
      listen: localAddress.describe(
        "The `{ host, port }` for etcd clients. Without it, the port is closed. The default host, 127.0.0.1, " +
          "accepts only local clients.",
      ),
      advertise: address.describe(
        "The address given to etcd clients, with the same rule as for Kafka. Default: `etcd.listen`.",
      ),
    })
    .prefault({}),
  log: z
    .strictObject({
      level: z.enum(LOG_LEVELS).default("info").describe("The lowest level that is logged."),
    })
    .prefault({}),
  stop: z
    .strictObject({
      timeoutMs: integer(1, MAX_STOP_TIMEOUT_MS)
        .default(10_000)
        .describe("The time limit for a graceful stop."),
    })
    .prefault({}),
  raft: z
    .strictObject({
      ...numbers(RAFT_KEYS),
      preVote: boolean().optional(),
      fastFailover: boolean().optional(),
      checkQuorum: boolean().optional(),
      leaseReads: boolean().optional(),
    })
    .prefault({})
    .describe(
      "Each key sets the group option of the same name. The defaults suit a local network.",
    ),
  storage: z
    .strictObject({
      segmentBytes: integer()
        .optional()
        .describe(
          "The size of a log file: a multiple of 4096 that can hold `limits.maxEntryBytes`. A larger entry from " +
            "a topic or another node gets its own file.",
        ),
      durability: z
        .enum(DURABILITIES)
        .optional()
        .describe("`os` acknowledges writes before the sync, so a power loss can lose them."),
    })
    .prefault({}),
  snapshot: z
    .strictObject({
      everySeconds: integer(1, MAX_SNAPSHOT_SECONDS)
        .default(3600)
        .describe("The time since the last snapshot, if anything was written."),
      everyBytes: integer(1 << 16)
        .default(1 << 30)
        .describe("The log bytes since the last snapshot."),
      everyEntries: integer(1)
        .default(100_000_000)
        .describe("The entries since the last snapshot."),
      keep: integer(1, MAX_SNAPSHOTS)
        .default(2)
        .describe(
          "The number of snapshots to keep. If the newest is corrupt, the node uses the previous one.",
        ),
      tailEntries: integer(0)
        .default(100_000)
        .describe(
          "The entries to keep before the oldest snapshot, for lagging followers. Fewer are kept if they " +
            "average over 10 KiB. Older entries are deleted.",
        ),
    })
    .prefault({})
    .describe(
      "A node takes a snapshot when it reaches any of the three `every` thresholds. At startup it loads the " +
        "newest snapshot and replays the later entries.",
    ),
  compare: z
    .strictObject({
      everySeconds: integer(0, MAX_COMPARE_SECONDS)
        .default(600)
        .describe("The interval between consistency checks of the replicas; 0 disables them."),
    })
    .prefault({}),
  scrub: z
    .strictObject({
      bytesPerSecond: integer(0, 2 ** 30)
        .default(4 << 20)
        .describe(
          "The rate at which logs and snapshots are checked for corruption in the background; 0 disables it.",
        ),
    })
    .prefault({}),
  audit: z
    .strictObject({
      retentionDays: integer(0, 3650)
        .default(90)
        .describe(
          "How long the audit trail keeps a record; 0 records nothing. Set it equally on all nodes.",
        ),
    })
    .prefault({}),
  reload: z
    .strictObject({
      everySeconds: integer(0, 86_400)
        .default(10)
        .describe(
          "The interval of the check for changed certificates, users and tokens; 0 leaves reloads to SIGHUP.",
        ),
    })
    .prefault({}),
  memory: z
    .strictObject({
      budgetBytes: integer(MIN_MEMORY_BUDGET_BYTES)
        .optional()
        .describe(
          "The memory budget for the clients of all ports. Default: an eighth of the memory.",
        ),
      treeBytes: integer(1)
        .optional()
        .describe("The size limit of all trees on the node. Default: 40% of the memory."),
    })
    .prefault({}),
  limits: z
    .strictObject({
      maxEntryBytes: integer()
        .optional()
        .describe("The largest write. Topics use their `maxBatchBytes` instead."),
      maxPendingProposals: integer()
        .optional()
        .describe("The number of writes that are not yet applied. A batch counts as one."),
      maxPendingBytes: integer()
        .optional()
        .describe("The total size of the writes that are not yet applied."),
      maxPendingReads: integer().optional().describe("The number of waiting reads."),
      maxUnsyncedBytes: integer()
        .optional()
        .describe(
          "How far the leader's disk may lag. Beyond this, the leader transfers leadership or rejects writes " +
            "with `DT_RAFT_PROPOSALS_FULL`.",
        ),
      maxFrameBytes: integer()
        .optional()
        .describe(
          "The largest message on a connection. Keep it above every node's `raft.maxAppendBytes` and above the " +
            "largest entry in any log, or this node cannot catch up.",
        ),
      maxConnections: integer()
        .optional()
        .describe(
          "The number of open connections. Unless you set it, a small memory budget lowers the limit.",
        ),
      maxInFlightRequests: integer()
        .optional()
        .describe("The number of in-flight requests per connection."),
      maxInFlightBytes: integer()
        .optional()
        .describe("The total size of in-flight requests per connection."),
    })
    .prefault({}),
  tls: TLS.optional().describe(
    "With this section, all ports accept only TLS. The files are in PEM format and must not be empty.",
  ),
  auth: AUTH.optional().describe(
    "Without this section, every client may do everything. All ports must then bind loopback addresses, unless " +
      "`tls.clientCertificates` is `required` or `insecure` is set. The users and tokens files may be empty.",
  ),
  insecure: boolean()
    .default(false)
    .describe(
      "Lets a node without `auth` bind any address. Anyone who reaches a port can then read and change all data. " +
        "`DT_INSECURE=1` overrides it.",
    ),
};

/**
 * `dt server --config FILE` runs one node from a YAML file. Unknown keys are errors, and a file may use at
 * most 1,000 aliases. The server reports all errors together, each with its path and line.
 *
 * Node 2 of a three-node cluster in a trusted network needs the following. Elsewhere, replace `insecure` with `tls` and `auth`.
 *
 * ```yaml
 * cluster:
 *   id: prod
 *   members:
 *     - { id: 1, host: 10.0.0.1, port: 7001 }
 *     - { id: 2, host: 10.0.0.2, port: 7001 }
 *     - { id: 3, host: 10.0.0.3, port: 7001 }
 * node:
 *   id: 2
 * dataDir: ${DT_ROOT:/var/lib}/dt
 * insecure: true
 * ```
 */
export const SCHEMA = z.strictObject(SECTIONS);

export type RawConfig = z.output<typeof SCHEMA>;
