import { spawnSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { KvClient, KvCommand } from "@dt/kv";
import { asJob, ConsumerGroups, MqClient } from "@dt/mq";
import { TopicAdmin } from "@dt/mq/broker";
import { RaftClient } from "@dt/raft";
import {
  makeScramSecret,
  RpcClient,
  scramCredentials,
  tokenCredentials,
  tokenDigest,
} from "@dt/rpc";
import { needsPrograms, until } from "@dt/test-kit";
import { scratchDirectory } from "@dt/test-kit/scratch";
import { afterAll, beforeAll, expect, it } from "vitest";
import {
  ask,
  startNodes,
  type Asked,
  type Asking,
  type AtEnd,
  type MonitoredNode,
} from "./monitored-nodes.ts";
import { readSeries } from "./series.ts";
import { selfSignedCertificate } from "./certificate.ts";

const DOCS = new URL("../../../../docs/", import.meta.url);
const TOKEN = "a-long-random-token";
const PASSWORD = "correct horse";

const ends: (() => void | Promise<void>)[] = [];
const atEnd: AtEnd = (end) => void ends.unshift(end);

let ca = "";
let usersFile = "";
let nodes: readonly MonitoredNode[] = [];
let texts: readonly string[] = [];

function scrape({ httpPort }: MonitoredNode, authorization?: string): Promise<Asked> {
  const headers = authorization === undefined ? {} : { Authorization: authorization };
  return ask(httpPort, "/metrics", { ca, headers });
}

function basic(user: string, password: string): string {
  return `Basic ${Buffer.from(`${user}:${password}`).toString("base64")}`;
}

/** Two nodes with TLS and logins that have elected a leader, rejected a request and taken a snapshot. */
beforeAll(async () => {
  const directory = scratchDirectory(atEnd);
  const { cert, key } = await selfSignedCertificate();
  ca = cert;
  usersFile = join(directory, "users");
  const files = {
    "node.crt": cert,
    "node.key": key,
    users: `alice ${await makeScramSecret(PASSWORD, { iterations: 4096 })}\n`,
    tokens: `node ${tokenDigest(TOKEN)}\n`,
    token: TOKEN,
  };
  for (const [name, content] of Object.entries(files)) {
    writeFileSync(join(directory, name), content);
  }
  const sections = {
    tls: { certFile: "node.crt", keyFile: "node.key", caFile: "node.crt" },
    auth: {
      usersFile: "users",
      tokensFile: "tokens",
      self: { tokenFile: "token" },
      members: ["token:node"],
      admins: ["scram:alice"],
    },
    snapshot: { everySeconds: 1 },
    http: { api: true },
    endpointsOf: (id: number) => ({ node: { id, zone: `zone-${id}` } }),
  };
  nodes = await startNodes(2, 2, sections, directory, atEnd);
  const client = new RaftClient({
    endpoints: nodes.map(({ port }) => ({ host: "127.0.0.1", port })),
    rpc: { tls: { ca }, auth: scramCredentials("alice", PASSWORD) },
  });
  atEnd(() => client.close());
  await new KvClient(client, { groupId: 1 }).put("a", "b");
  await new TopicAdmin(client, { timeoutMs: 60_000 }).create({ name: "orders" });
  await new ConsumerGroups(client).seek("billing", "orders", "latest");
  await using producer = new MqClient(client).producer();
  await producer.send("orders", asJob("later", { delayMs: 3_600_000 }));
  for (const { port } of nodes) {
    const rpc = new RpcClient({
      address: { host: "127.0.0.1", port },
      tls: { ca },
      auth: tokenCredentials(TOKEN),
    });
    atEnd(() => rpc.close());
    await rpc.connect();
    // A follower rejects any put, and the leader rejects this malformed one.
    const rejected = rpc.request(KvCommand.put, "", { groupId: 1 });
    await expect(rejected).rejects.toMatchObject({ code: "DT_RPC_REMOTE" });
  }
  // The nodes store their labels although they are not administrators.
  await until("both zones", async () => {
    const pages = await Promise.all(nodes.map((node) => scrape(node, `Bearer ${TOKEN}`)));
    return pages.every(({ body }) => body.includes("zone-1") && body.includes("zone-2")) || null;
  });
  const withEverything = async (): Promise<string[] | null> => {
    const asked = await Promise.all(nodes.map((node) => scrape(node, `Bearer ${TOKEN}`)));
    const bodies = asked.map(({ body }) => body);
    const needed = [
      "dt_raft_snapshot_timestamp_seconds{",
      "dt_raft_follower_lag_entries{",
      "dt_mq_messages_total{",
      "dt_mq_consumer_offset{",
      'dt_mq_queue_jobs{topic="orders",partition="0",queue="(no worker yet)",state="unread"} 1',
      'dt_mq_queue_failed_jobs{topic="orders",partition="0",queue="(no worker yet)"} 0',
    ];
    return needed.every((series) => bodies.some((body) => body.includes(series))) ? bodies : null;
  };
  texts = await until("a snapshot, and a leader with a follower", withEverything);
});

afterAll(async () => {
  for (const end of ends) {
    await end();
  }
});

it("accepts the logins of the native port, and serves probes without a login", async () => {
  const [node] = nodes;
  if (node === undefined) {
    throw new Error("no node");
  }
  const statuses = async (...given: (string | undefined)[]): Promise<number[]> => {
    const asked = given.map((authorization) => scrape(node, authorization));
    return (await Promise.all(asked)).map(({ status }) => status);
  };
  expect(await statuses(basic("alice", PASSWORD), `Bearer ${TOKEN}`)).toEqual([200, 200]);
  expect(
    await statuses(
      undefined,
      basic("alice", "wrong"),
      basic("bob", PASSWORD),
      basic("", ""),
      "Bearer x",
      "Digest x",
    ),
  ).toEqual([401, 401, 401, 401, 401, 401]);
  // On a busy machine an election may be in progress.
  await until("a ready response without a login", async () => {
    const { status } = await ask(node.httpPort, "/readyz", { ca });
    return status === 200 ? true : null;
  });

  writeFileSync(usersFile, `alice ${await makeScramSecret("another", { iterations: 4096 })}\n`);
  node.server.reloadSecurity();
  expect(await statuses(basic("alice", PASSWORD), basic("alice", "another"))).toEqual([401, 200]);
});

it("requires the same logins for the key-value API", async () => {
  const put = async ({ httpPort }: MonitoredNode, headers: Asking["headers"] = {}) =>
    (await ask(httpPort, "/v1/kv/secured", { method: "PUT", body: "x", ca, headers })).status;
  for (const node of nodes) {
    expect(await put(node, { Authorization: `Bearer ${TOKEN}` })).toBe(200);
    expect(await put(node)).toBe(401);
    expect(await put(node, { Authorization: "Bearer x" })).toBe(401);
  }
});

it("reports no internal errors", () => {
  const errors = texts.flatMap((text) => text.match(/^dt_internal_errors_total.*$/gmu) ?? []);
  expect(errors.length).toBeGreaterThan(0);
  expect(errors.filter((line) => !line.endsWith(" 0"))).toEqual([]);
});

it("exports the metrics and labels that docs/reference/metrics.md lists", () => {
  const page = readFileSync(new URL("reference/metrics.md", DOCS), "utf8");
  const listed = page.split("\n").filter((line) => /^\| `(?:dt|process)_/u.test(line));
  // Only the state machines of applications have a digest.
  const absent = [
    'dt_raft_replica_diverged{group="7"} 0',
    // http-config.test.ts checks these.
    'dt_http_requests_total{route="/metrics",status="200"} 0',
    'dt_http_rejections_total{code="DT_HTTP_BUSY"} 0',
    'dt_config_instances{namespace="web",status="current"} 0',
    // The CLI's health.test.ts checks this.
    'dt_config_rollout_failed{namespace="web"} 1',
  ];
  const withDigest = texts.map((text) => `${text}${absent.join("\n")}\n`);
  const shown = Array.from(readSeries(withDigest), ([name, { help, labels }]) => {
    const names = [...labels].filter((label) => label !== "le").map((label) => `\`${label}\``);
    const type = new RegExp(`^# TYPE ${name} (\\w+)`, "mu").exec(texts.join(""))?.[1];
    return `| \`${name}\` | ${type} | ${names.join(", ") || "None"} | ${help} |`;
  });
  expect(listed.toSorted()).toEqual(shown.toSorted());
});

it("has every metric and label of the dashboard and of the alerts", () => {
  const metrics = readSeries(texts);
  const dashboard = readFileSync(new URL("grafana.json", DOCS), "utf8");
  const alerts = readFileSync(new URL("operations/monitoring.md", DOCS), "utf8").matchAll(
    /^ +expr: (.*)$/gmu,
  );
  const queries = [
    ...queriesOf(JSON.parse(dashboard)),
    ...Array.from(alerts, ([, expr = ""]) => expr),
  ];
  expect(queries.length).toBeGreaterThan(20);
  expect(queries.flatMap((query) => unknownIn(query, metrics))).toEqual([]);
});

/** Returns the problems that promtool reports. */
function lint(what: "metrics" | "rules", input: string): string {
  const file = join(scratchDirectory(), "rules.yaml");
  writeFileSync(file, input);
  const argv = what === "metrics" ? ["check", what] : ["check", what, file];
  const { status, stdout, stderr } = spawnSync("promtool", argv, { encoding: "utf8", input });
  return status === 0 && what === "rules" ? "" : stdout + stderr;
}

it(
  "passes promtool's checks of the metrics, alerts and dashboard queries",
  needsPrograms("promtool"),
  () => {
    expect(texts.map((text) => lint("metrics", text))).toEqual(texts.map(() => ""));
    expect(lint("metrics", "# TYPE calls counter\ncalls 1\n")).toContain('"_total" suffix');

    const [, alerts = ""] =
      /```yaml\n(groups:.*?)```/su.exec(
        readFileSync(new URL("operations/monitoring.md", DOCS), "utf8"),
      ) ?? [];
    expect(lint("rules", alerts)).toBe("");
    const dashboard = queriesOf(JSON.parse(readFileSync(new URL("grafana.json", DOCS), "utf8")));
    // Grafana substitutes its variables before it sends a query.
    const rules = dashboard
      .filter((query) => !query.startsWith("label_values("))
      .map((query) => query.replaceAll("$__rate_interval", "1m").replaceAll(/\$\w+/gu, "x"))
      .map((expr, at) => ({ record: `panel:${at}`, expr }));
    expect(rules.length).toBeGreaterThan(10);
    expect(lint("rules", JSON.stringify({ groups: [{ name: "dashboard", rules }] }))).toBe("");
  },
);

/** Returns the queries of all panels and variables. */
function queriesOf(value: unknown): string[] {
  if (typeof value !== "object" || value === null) {
    return [];
  }
  return Object.entries(value).flatMap(([key, inner]: [string, unknown]) =>
    (key === "expr" || key === "definition") && typeof inner === "string"
      ? [inner]
      : queriesOf(inner),
  );
}

/** Labels that Prometheus adds itself. */
const TARGET_LABELS = ["instance", "job"];

function unknownIn(query: string, metrics: ReturnType<typeof readSeries>): string[] {
  const used = [...query.matchAll(/\b((?:dt|process)_[a-z_]+)(?:\{([^}]*)\})?/gu)];
  const found = used.map(([, series = ""]) =>
    metrics.get(series.replace(/_(?:bucket|sum|count)$/u, "")),
  );
  const grouped = [...query.matchAll(/\b(?:by|on|without) ?\(([^)]*)\)/gu)].flatMap(
    ([, list = ""]) => list.split(",").map((label) => label.trim()),
  );
  const matched = used.flatMap(([, , matchers = ""]) =>
    Array.from(matchers.matchAll(/(\w+) ?(?:=|!)/gu), ([, label = ""]) => label),
  );
  const known = new Set([
    ...TARGET_LABELS,
    ...found.flatMap((metric) => [...(metric?.labels ?? [])]),
  ]);
  const problems = [...grouped, ...matched].filter((label) => label !== "" && !known.has(label));
  const isFound = (used.length > 0 || query.startsWith("up{")) && !found.includes(undefined);
  return isFound && problems.length === 0 ? [] : [`${query}: ${problems.join(", ")}`];
}
