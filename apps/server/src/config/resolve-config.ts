import assert from "node:assert/strict";
import { resolve } from "node:path";
import type { ConfigProblem } from "@dt/cluster";
import { labelsOf } from "@dt/cluster/internal";
import { isRecord } from "@dt/codec/internal";
import type * as z from "zod";
import { Security } from "../security/security.ts";
import {
  checkJoin,
  checkMembership,
  type JoinFacts,
  type LocatedMember,
} from "./check-membership.ts";
import { describeIssue, valueAt } from "./describe-issue.ts";
import { resolveOptions, type PackageOptions } from "./resolve-options.ts";
import { checkAccess, resolveSecurity } from "./resolve-security.ts";
import { AUTO, MEMBER, SCHEMA, SECTIONS, type RawConfig } from "./schema.ts";
import type { EndpointConfig, ServerConfig } from "./server-config.ts";

const EVERYWHERE: ReadonlySet<string> = new Set(["0.0.0.0", "::"]);

/**
 * Validates a configuration and fills in defaults. Reports the problems of all sections in `problems`,
 * and returns null if there are any. A relative `dataDir` is resolved against `baseDir`.
 */
export function resolveConfig(
  input: unknown,
  baseDir: string,
  problems: ConfigProblem[],
): ServerConfig | null {
  if (!isRecord(input)) {
    problems.push({
      path: "",
      message: "must be a map with the sections cluster, node and dataDir",
    });
    return null;
  }
  checkShape(input, problems);
  checkJoin(joinFacts(input), problems);
  checkMembership(validMembers(input), validNodeId(input), problems);
  const options = resolveOptions(
    validKeys("raft", input),
    validKeys("limits", input),
    validKeys("storage", input),
    validKeys("snapshot", input),
    problems,
  );
  if (problems.length > 0 || options === null) {
    return null;
  }
  const config = complete(input, baseDir, options, problems);
  return problems.length > 0 ? null : config;
}

/** Validates against the schema. Skips paths that already have a problem, such as a missing variable. */
function checkShape(input: object, problems: ConfigProblem[]): void {
  const reported = new Set(problems.map(({ path }) => path));
  for (const issue of SCHEMA.safeParse(input).error?.issues ?? []) {
    problems.push(...describeIssue(issue, input).filter(({ path }) => !reported.has(path)));
  }
}

function complete(
  input: object,
  baseDir: string,
  options: PackageOptions,
  problems: ConfigProblem[],
): ServerConfig {
  const raw = SCHEMA.parse(input);
  const { cluster, node, dataDir, listen, advertise, http, kafka, etcd, log, stop, compare } = raw;
  const security = resolveSecurity(raw, baseDir, problems);
  if (problems.length === 0) {
    // Also validate the contents of the files.
    Security.check(security, problems);
  }
  const members = cluster.members.map(({ id, host, port }) =>
    Object.freeze({ nodeId: id, host, port }),
  );
  const placed = members.find((member) => member.nodeId === node.id);
  const address = listen ?? placed ?? advertise;
  const known = advertise ?? placed ?? listen;
  assert(address !== undefined && known !== undefined, "the membership has been checked");
  const { host, port } = address;
  if (node.rejoin && node.id !== AUTO) {
    problems.push({ path: "node.rejoin", message: "needs node.id auto" });
  }
  checkAccess(raw, address, problems);
  checkHttp(raw, problems);
  checkEndpoints(raw, problems);
  if (http.listen?.port === port && http.listen.host === host) {
    problems.push({ path: "http.listen", message: "must differ from the node's listen address" });
  }
  return Object.freeze({
    clusterId: cluster.id,
    nodeId: node.id === AUTO ? 0 : node.id,
    ...(node.rejoin && { rejoins: true }),
    ...(cluster.seed && { seed: cluster.seed }),
    ...(!node.failoverBehindProxy && { failoverBehindProxy: false }),
    ...(node.deleteMovedReplicas !== undefined && {
      deleteMovedReplicas: node.deleteMovedReplicas,
    }),
    ...labelsOf(node),
    members: Object.freeze(members),
    dataDir: resolve(baseDir, dataDir),
    listen: Object.freeze({ host, port }),
    advertise: Object.freeze({ host: known.host, port: known.port }),
    http: http.listen === undefined ? null : Object.freeze({ ...http, listen: http.listen }),
    kafka: resolveEndpoint(kafka, known.host),
    etcd: resolveEndpoint(etcd, known.host),
    logLevel: log.level,
    stopTimeoutMs: stop.timeoutMs,
    compareEveryMs: compare.everySeconds * 1000,
    scrubBytesPerSecond: raw.scrub.bytesPerSecond,
    auditRetentionMs: raw.audit.retentionDays * 86_400_000,
    reloadEveryMs: raw.reload.everySeconds * 1000,
    memoryBudgetBytes: raw.memory.budgetBytes,
    treeMemoryBytes: raw.memory.treeBytes,
    ...options,
    security,
    ...(raw.insecure && { insecure: true }),
  });
}

/** An endpoint that listens on all interfaces advertises the node's host. */
function resolveEndpoint(
  { listen, advertise, ...settings }: RawConfig["kafka" | "etcd"],
  nodeHost: string,
): EndpointConfig | null {
  if (listen === undefined) {
    return null;
  }
  const host = EVERYWHERE.has(listen.host) ? nodeHost : listen.host;
  return Object.freeze({
    ...settings,
    listen,
    advertise: advertise ?? { host, port: listen.port },
  });
}

function checkEndpoints(raw: RawConfig, problems: ConfigProblem[]): void {
  for (const name of ["kafka", "etcd"] as const) {
    const { listen, advertise } = raw[name];
    if (listen !== undefined && raw.auth !== undefined) {
      checkActing(name, raw.auth, problems);
    }
    if (listen === undefined && advertise !== undefined) {
      problems.push({ path: `${name}.advertise`, message: `needs ${name}.listen` });
    }
  }
}

/** The node calls the cluster under its own identity on behalf of Kafka and etcd clients. */
function checkActing(
  name: string,
  { self, members, admins }: NonNullable<RawConfig["auth"]>,
  problems: ConfigProblem[],
): void {
  if (self === undefined) {
    const message = "needs auth.self: the node logs in to the cluster on behalf of its clients";
    problems.push({ path: `${name}.listen`, message });
  }
  if (members.some((member) => !admins.includes(member))) {
    const message = `needs auth.members in auth.admins: nodes create groups on behalf of ${name} clients`;
    problems.push({ path: `${name}.listen`, message });
  }
}

function checkHttp({ http, auth }: RawConfig, problems: ConfigProblem[]): void {
  for (const name of (["api", "console"] as const).filter((each) => http[each])) {
    if (http.listen === undefined) {
      problems.push({ path: `http.${name}`, message: "needs http.listen" });
    }
    if (auth !== undefined && auth.self === undefined) {
      problems.push({
        path: `http.${name}`,
        message: "needs auth.self: the node logs in to the cluster on behalf of its clients",
      });
    }
  }
}

/** Returns the individually valid members, so that they can be compared with each other. */
function validMembers(input: unknown): LocatedMember[] {
  const list = valueAt(input, ["cluster", "members"]);
  return (Array.isArray(list) ? list : []).flatMap((given: unknown, index) => {
    const result = MEMBER.safeParse(given);
    return result.success ? [{ index, ...result.data }] : [];
  });
}

function joinFacts(input: object): JoinFacts {
  const cluster = valueAt(input, ["cluster"]);
  const members = valueAt(cluster, ["members"]);
  const join = valueAt(cluster, ["join"]);
  return {
    hasMembers: members !== undefined && !(Array.isArray(members) && members.length === 0),
    joins: join === true || join === "true",
    isAuto: valueAt(input, ["node", "id"]) === AUTO,
    hasListen: valueAt(input, ["listen"]) !== undefined,
    hasAdvertise: valueAt(input, ["advertise"]) !== undefined,
  };
}

function validNodeId(input: unknown): number | null {
  const result = SECTIONS.node.safeParse(valueAt(input, ["node"]));
  return result.success && result.data.id !== AUTO ? result.data.id : null;
}

/** Returns the options of a section that have the right type, for further validation. */
function validKeys<K extends "raft" | "limits" | "storage" | "snapshot">(
  name: K,
  input: unknown,
): RawConfig[K] {
  const given = valueAt(input, [name]);
  const { shape } = SECTIONS[name].unwrap();
  const valid: Record<string, unknown> = {};
  if (typeof given === "object" && given !== null) {
    for (const [key, value] of Object.entries(given)) {
      const schema = (shape as Record<string, z.ZodType>)[key];
      const result = schema?.safeParse(value);
      if (result?.success === true) {
        valid[key] = result.data;
      }
    }
  }
  return valid as RawConfig[K];
}
