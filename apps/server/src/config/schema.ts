import { LABEL } from "@dt/cluster/internal";
import type { DEFAULT_GROUP_OPTIONS } from "@dt/raft";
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
    (value) => (value === "true" ? true : value === "false" ? false : value),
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
  .preprocess(
    (value) => (value === "" ? undefined : Number.isInteger(value) ? String(value) : value),
    LABEL.optional(),
  )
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
  certFile: file,
  keyFile: file,
  caFile: file,
  clientCertificates: z.enum(CLIENT_CERTIFICATES).default("ignore"),
  serverName: host.optional(),
  minVersion: z.enum(TLS_VERSIONS).default("TLSv1.2"),
});

const AUTH = z.strictObject({
  usersFile: file.optional(),
  tokensFile: file.optional(),
  certificates: boolean().default(false),
  anonymous: boolean().default(false),
  self: z
    .strictObject({
      user: z.string().min(1, "empty").optional(),
      passwordFile: file.optional(),
      tokenFile: file.optional(),
      certificate: boolean().optional(),
    })
    .optional(),
  members: z.array(identity).default([]),
  admins: z.array(identity).optional(),
  maxLoginFailures: integer(0, MAX_LOGIN_FAILURES).default(10),
  loginFailureMs: integer(1, MAX_LOGIN_FAILURE_MS).default(1000),
});

/** A Kafka or etcd endpoint. */
const ENDPOINT = z
  .strictObject({
    listen: z.strictObject({ host: host.default("127.0.0.1"), port }).optional(),
    advertise: z.strictObject({ host, port }).optional(),
  })
  .prefault({});

/** The node determines its id from its data, or gets a new one. */
export const AUTO = "auto";

/** The sections of a configuration. The packages check the ranges and constraints of their own options. */
export const SECTIONS = {
  cluster: z.strictObject({
    id: name,
    members: z.array(MEMBER).default([]),
    join: boolean().default(false),
  }),
  node: z.strictObject({
    id: z.union([z.literal(AUTO), integer(1, MAX_NODE_ID)]),
    zone: label,
    machine: label,
  }),
  dataDir: z.string().min(1, "empty"),
  listen: z.strictObject({ host, port }).optional(),
  advertise: z.strictObject({ host, port }).optional(),
  http: z
    .strictObject({
      listen: z.strictObject({ host: host.default("127.0.0.1"), port }).optional(),
      api: boolean().default(false),
      console: boolean().default(false),
      allowedHosts: z.array(hostName).default([]),
      maxConnections: integer(1, MAX_HTTP_CONNECTIONS).default(1000),
    })
    .prefault({}),
  kafka: ENDPOINT.unwrap()
    .extend({
      defaultPartitions: integer(1, 10_000).default(1),
      autoCreateTopics: boolean().default(true),
    })
    .prefault({}),
  etcd: ENDPOINT,
  log: z.strictObject({ level: z.enum(LOG_LEVELS).default("info") }).prefault({}),
  stop: z.strictObject({ timeoutMs: integer(1, MAX_STOP_TIMEOUT_MS).default(10_000) }).prefault({}),
  raft: z
    .strictObject({
      ...numbers(RAFT_KEYS),
      preVote: boolean().optional(),
      checkQuorum: boolean().optional(),
      leaseReads: boolean().optional(),
    })
    .prefault({}),
  storage: z
    .strictObject({
      segmentBytes: integer().optional(),
      durability: z.enum(DURABILITIES).optional(),
    })
    .prefault({}),
  snapshot: z
    .strictObject({
      everySeconds: integer(1, MAX_SNAPSHOT_SECONDS).default(3600),
      everyBytes: integer(1 << 16).default(1 << 30),
      everyEntries: integer(1).default(100_000_000),
      keep: integer(1, MAX_SNAPSHOTS).default(2),
      tailEntries: integer(0).default(100_000),
    })
    .prefault({}),
  compare: z
    .strictObject({ everySeconds: integer(0, MAX_COMPARE_SECONDS).default(600) })
    .prefault({}),
  audit: z.strictObject({ retentionDays: integer(0, 3650).default(90) }).prefault({}),
  reload: z.strictObject({ everySeconds: integer(0, 86_400).default(0) }).prefault({}),
  memory: z
    .strictObject({
      budgetBytes: integer(MIN_MEMORY_BUDGET_BYTES).optional(),
      treeBytes: integer(1).optional(),
    })
    .prefault({}),
  limits: z.strictObject(numbers([...GROUP_LIMIT_KEYS, ...RPC_LIMIT_KEYS])).prefault({}),
  tls: TLS.optional(),
  auth: AUTH.optional(),
};

export const SCHEMA = z.strictObject(SECTIONS);

export type RawConfig = z.output<typeof SCHEMA>;
