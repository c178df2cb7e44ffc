import { join } from "node:path";
import { ServerError, type ConfigProblem } from "@dt/cluster";
import { describe, expect, it } from "vitest";
import { parseServerCommand } from "../process/arguments.ts";
import { loadConfig, parseConfig } from "./load-config.ts";

const FILE = "/etc/dt/server.yaml";

const MINIMAL = `
cluster:
  id: demo
  members:
    - { id: 1, host: 10.0.0.1, port: 7001 }
    - { id: 2, host: 10.0.0.2, port: 7001 }
node: { id: 2 }
dataDir: data
insecure: true
`;

const ADMINS = 'admins: ["scram:root"]';

function problemsOf(text: string, flags = {}, env: NodeJS.ProcessEnv = {}): ConfigProblem[] {
  try {
    parseConfig(text, FILE, flags, env);
  } catch (error) {
    if (error instanceof ServerError && error.fault.code === "DT_SERVER_CONFIG") {
      return [...error.fault.problems];
    }
    throw error;
  }
  throw new Error("the configuration was accepted");
}

function pathsOf(text: string, flags = {}, env: NodeJS.ProcessEnv = {}): string[] {
  return problemsOf(text, flags, env).map(({ path }) => path);
}

describe("a valid configuration", () => {
  it("is completed with the defaults of every package", () => {
    const config = parseConfig(MINIMAL, FILE);
    expect(config).toMatchObject({
      clusterId: "demo",
      nodeId: 2,
      dataDir: "/etc/dt/data",
      listen: { host: "10.0.0.2", port: 7001 },
      logLevel: "info",
      stopTimeoutMs: 10_000,
      reloadEveryMs: 10_000,
      group: { electionTimeoutMinMs: 1500, heartbeatMs: 300, maxEntryBytes: 2 << 20 },
      storage: { segmentBytes: 64 << 20, durability: "fsync" },
      rpc: {},
    });
    expect(config.members).toEqual([
      { nodeId: 1, host: "10.0.0.1", port: 7001 },
      { nodeId: 2, host: "10.0.0.2", port: 7001 },
    ]);
  });

  it("keeps an absolute data directory and a different listen address", () => {
    const text = `${MINIMAL.replace("data\n", "/var/lib/dt\n")}listen: { host: 0.0.0.0, port: 8000 }\n`;
    expect(parseConfig(text, FILE)).toMatchObject({
      dataDir: "/var/lib/dt",
      listen: { host: "0.0.0.0", port: 8000 },
    });
  });

  it("serves probes and metrics only if configured, on loopback by default", () => {
    expect(parseConfig(MINIMAL, FILE).http).toBe(null);
    const local = `${MINIMAL}http: { listen: { port: 7001 } }\n`;
    expect(parseConfig(local, FILE).http).toMatchObject({
      listen: { host: "127.0.0.1", port: 7001 },
      api: false,
    });
    const own = `${MINIMAL}http: { listen: { host: 10.0.0.2, port: 7001 } }\n`;
    expect(pathsOf(own)).toEqual(["http.listen"]);
    expect(pathsOf(`${MINIMAL}http: { listen: 7001, metrics: true }\n`)).toEqual([
      "http.listen",
      "http.metrics",
    ]);
    expect(pathsOf(`${MINIMAL}http: { api: true, allowedHosts: ["a:80"] }\n`)).toEqual([
      "http.allowedHosts[0]",
    ]);
    expect(pathsOf(`${MINIMAL}http: { api: true }\n`)).toEqual(["http.api"]);
  });

  it("is immutable", () => {
    const config = parseConfig(MINIMAL, FILE);
    expect(() => Object.assign(config, { nodeId: 1 })).toThrow(TypeError);
    expect(() => Object.assign(config.group, { heartbeatMs: 1 })).toThrow(TypeError);
    expect(() => Object.assign(config.listen, { port: 1 })).toThrow(TypeError);
  });
});

describe("aliases", () => {
  const copies = Array.from({ length: 9 }, (_, i) => {
    const ten = Array.from({ length: 10 }, () => (i === 0 ? "x" : `*c${i - 1}`)).join(", ");
    return `c${i}: &c${i} [${ten}]\n`;
  });

  it.each([
    [
      "of an undefined anchor",
      `${MINIMAL}log: { level: *nothing }\n`,
      /^line 10: the alias is not defined/u,
    ],
    ["of their own parent", `${MINIMAL}log: &log { level: [*log] }\n`, /circular alias$/u],
    ["that expand excessively", MINIMAL + copies.join(""), /more than 1000000 leaves/u],
  ])("%s are rejected", (_name, text, message) => {
    expect(problemsOf(text)).toEqual([{ path: "", message: expect.stringMatching(message) }]);
  });

  it("are expanded", () => {
    const text = MINIMAL.replace("host: 10.0.0.1", "host: &host 10.0.0.1").replace(
      "host: 10.0.0.2, port: 7001",
      "host: *host, port: 7002",
    );
    expect(parseConfig(text, FILE).listen).toEqual({ host: "10.0.0.1", port: 7002 });
  });
});

describe("environment variables in the file", () => {
  const text = `
cluster:
  id: \${CLUSTER:demo}
  members: [{ id: 1, host: "\${HOST:10.0.0.1}", port: 7001 }]
node: { id: "\${NODE}" }
dataDir: \${ROOT:/srv}/dt/$\${x}
insecure: true
`;

  it("are substituted as strings and as numbers", () => {
    const config = parseConfig(text, FILE, {}, { CLUSTER: "prod", NODE: "1", ROOT: "/mnt" });
    expect(config).toMatchObject({ clusterId: "prod", nodeId: 1, dataDir: "/mnt/dt/${x}" });
  });

  it("use their default if they are unset or empty", () => {
    const config = parseConfig(text, FILE, {}, { NODE: "1", CLUSTER: "" });
    expect(config).toMatchObject({ clusterId: "demo", dataDir: "/srv/dt/${x}" });
  });

  it("are an error if they are unset and have no default", () => {
    expect(problemsOf(text)).toEqual([
      {
        path: "node.id",
        message: "the environment variable NODE is not set, and ${NODE} has no default (line 5)",
      },
    ]);
  });

  it("cannot add structure", () => {
    const injected = problemsOf(text, {}, { NODE: "1", CLUSTER: "a, members: []" });
    expect(injected.map(({ path }) => path)).toEqual(["cluster.id"]);
  });
});

describe("a joining node", () => {
  const JOINING = `
cluster: { id: demo, join: true }
node: { id: 4 }
listen: { host: 10.0.0.4, port: 7001 }
dataDir: data
insecure: true
`;

  it("has an address and no members", () => {
    expect(parseConfig(JOINING, FILE)).toMatchObject({
      nodeId: 4,
      members: [],
      listen: { host: "10.0.0.4", port: 7001 },
    });
  });

  it("is rejected without an address, with members, or without cluster.join", () => {
    expect(pathsOf(JOINING.replace(/listen.*\n/u, ""))).toEqual(["listen"]);
    expect(pathsOf(JOINING.replace(", join: true", ""))).toEqual(["cluster.members"]);
    const both = MINIMAL.replace("id: demo", "id: demo\n  join: true");
    expect(pathsOf(`${both}listen: { host: 10.0.0.2, port: 7001 }\n`)).toEqual(["cluster.join"]);
  });
});

describe("a node whose id is auto", () => {
  const AUTO = `${MINIMAL.replace(/node:.*\n/u, "node: { id: auto }\n")}advertise: { host: dt-1.dt, port: 7001 }
`;

  it("is identified by its advertised address, and may listen on another one", () => {
    const nodeAddress = { host: "dt-1.dt", port: 7001 };
    expect(parseConfig(AUTO, FILE)).toMatchObject({
      nodeId: 0,
      advertise: nodeAddress,
      listen: nodeAddress,
    });
    const elsewhere = `${AUTO}listen: { host: 0.0.0.0, port: 7001 }\n`;
    expect(parseConfig(elsewhere, FILE)).toMatchObject({
      advertise: nodeAddress,
      listen: { host: "0.0.0.0", port: 7001 },
    });
  });

  it("is rejected without an advertised address, without initial members, or with cluster.join", () => {
    expect(pathsOf(AUTO.replace(/advertise.*\n/u, ""))).toEqual(["advertise"]);
    expect(pathsOf(AUTO.replace("id: demo", "id: demo\n  join: true"))).toEqual(["cluster.join"]);
    expect(pathsOf(AUTO.replace("id: auto", "id: 1, rejoin: true"))).toEqual(["node.rejoin"]);
    const withoutMembers = AUTO.replace(/  members:(?:\n {4}.*)*/u, "  members: []");
    expect(pathsOf(withoutMembers)).toEqual(["cluster.members"]);
  });
});

describe("flags and environment variables that override the file", () => {
  it("take precedence over the file, and a flag over its variable", () => {
    const env = {
      DT_NODE_ID: "1",
      DT_DATA_DIR: "elsewhere",
      DT_LISTEN: "[::1]:9",
      DT_LOG_LEVEL: "warn",
    };
    expect(parseConfig(MINIMAL, FILE, { logLevel: "debug" }, env)).toMatchObject({
      nodeId: 1,
      dataDir: join(process.cwd(), "elsewhere"),
      listen: { host: "::1", port: 9 },
      logLevel: "debug",
    });
  });

  it("set the memory budget", () => {
    const text = `${MINIMAL}memory: { budgetBytes: 100000000 }\n`;
    const env = { DT_MEMORY_BUDGET: "200000000" };
    const configs = [
      parseConfig(text, FILE),
      parseConfig(text, FILE, {}, env),
      parseConfig(text, FILE, { memoryBudget: "300000000" }, env),
    ];
    expect(configs.map((config) => config.memoryBudgetBytes)).toEqual([1e8, 2e8, 3e8]);
    expect(problemsOf(MINIMAL, { memoryBudget: "512" })).toMatchObject([
      { path: "memory.budgetBytes" },
    ]);
  });

  it("are named in the problems that they cause", () => {
    const problems = problemsOf(MINIMAL, { nodeId: "one" }, { DT_LISTEN: "nowhere" });
    expect(problems).toEqual([
      { path: "listen (from DT_LISTEN)", message: '"nowhere" is not host:port' },
      { path: "node.id", message: 'must be an integer, not "one" (from --node-id)' },
    ]);
  });
});

describe("an invalid configuration", () => {
  it("is rejected with every problem and its path", () => {
    const text = `
cluster:
  id: "de mo"
  nmae: x
  members:
    - { id: 1, host: a, port: 70000 }
    - { id: 1, host: b, port: 1 }
    - { id: 1, host: b, port: 1 }
    - { id: 2 }
node: { id: 7 }
raft: { heartbeatMs: 800, tickMs: 1.5, foo: 2 }
limits: { maxFrameBytes: 10, maxEntryBytes: many }
storage: { segmentBytes: 5000, durability: never }
log: { level: loud }
stop: { timeoutMs: 0 }
extra: 1
`;
    expect(pathsOf(text).toSorted()).toEqual(
      [
        "cluster.id",
        "cluster.nmae",
        "cluster.members[0].port",
        "cluster.members[2]",
        "cluster.members[2].id",
        "cluster.members[3].host",
        "cluster.members[3].port",
        "node.id",
        "dataDir",
        "raft.tickMs",
        "raft.foo",
        "raft.electionTimeoutMinMs",
        "limits.maxEntryBytes",
        "limits.maxFrameBytes",
        "storage.durability",
        "storage.segmentBytes",
        "log.level",
        "stop.timeoutMs",
        "extra",
      ].toSorted(),
    );
  });

  it("reports the line, the expected value and the actual value", () => {
    const text = MINIMAL.replace("port: 7001 }", "port: soon }");
    expect(problemsOf(text)).toEqual([
      {
        path: "cluster.members[0].port",
        message: 'must be an integer, not "soon" (line 5)',
      },
    ]);
  });

  it("is rejected for conflicting options of different packages", () => {
    const entry = `${MINIMAL}limits: { maxEntryBytes: 16777216 }\nstorage: { segmentBytes: 16777216 }\n`;
    expect(pathsOf(entry)).toEqual(["limits.maxFrameBytes", "storage.segmentBytes"]);
    const append = `${MINIMAL}raft: { maxAppendBytes: 16777216 }\n`;
    expect(pathsOf(append)).toEqual(["raft.maxAppendBytes"]);
  });

  it("is rejected for conflicting options of one package", () => {
    const text = `${MINIMAL}raft: { electionTimeoutMinMs: 500, electionTimeoutMaxMs: 400 }\n`;
    expect(pathsOf(text)).toEqual(["raft.electionTimeoutMinMs", "raft.electionTimeoutMaxMs"]);
  });

  it("is rejected when the node is not a member", () => {
    const problems = problemsOf(MINIMAL.replace("{ id: 2 }\ndata", "{ id: 3 }\ndata"));
    expect(problems).toEqual([
      {
        path: "node.id",
        message: "3 is not among the ids of cluster.members (1, 2) (line 7)",
      },
    ]);
  });

  it.each([
    ["nothing", ""],
    ["a list", "- 1\n"],
    ["text", "hello\n"],
  ])("is rejected when the document is %s", (_name, text) => {
    expect(pathsOf(text)).toEqual([""]);
  });

  it("is rejected for a syntax error, with the line", () => {
    const [first] = problemsOf("cluster:\n  id: [1\nnode: }\n");
    expect(first?.message).toMatch(/^line 3, column \d+: /u);
  });

  it.each([
    ["a tab", MINIMAL.replace("  id:", "\tid:"), /^line 3, column 1: Tabs/u],
    ["a no-break space", MINIMAL.replace("  id:", "\u00A0\u00A0id:"), /^line 3: a no-break/u],
    ["a code fence", `\`\`\`yaml${MINIMAL}\`\`\`\n`, /code fence/u],
    ["a conflict marker", `${MINIMAL}>>>>>>> topic\n`, /^line 10: a merge conflict/u],
    ["a second document", `${MINIMAL}---\ndataDir: other\n`, /several documents/u],
  ])("is rejected for %s, with a message that names it", (_name, text, message) => {
    expect(problemsOf(text)[0]?.message).toMatch(message);
  });

  it("is rejected for duplicate keys", () => {
    const [first] = problemsOf(`${MINIMAL}dataDir: other\n`);
    expect(first?.message).toMatch(/^line 10: duplicate key dataDir/u);
  });

  it("is rejected when the file cannot be read", () => {
    expect(() => loadConfig({ file: "/nowhere/server.yaml" })).toThrow(
      "DT_SERVER_CONFIG: /nowhere/server.yaml is invalid:\n  cannot be read: ENOENT",
    );
  });
});

describe("the tls and auth sections", () => {
  it("report every problem with its path", () => {
    expect(pathsOf(`${MINIMAL}tls: { certFile: a, clientCertificates: maybe, what: 1 }`)).toEqual([
      "tls.keyFile",
      "tls.caFile",
      "tls.clientCertificates",
      "tls.what",
    ]);
    const auth = "auth: { usersFile: 7, members: [alice], admins: x, self: { what: 1 } }";
    expect(pathsOf(`${MINIMAL}${auth}`)).toEqual([
      "auth.usersFile",
      "auth.self.what",
      "auth.members[0]",
      "auth.admins",
    ]);
  });

  it("report options that depend on each other", () => {
    expect(pathsOf(`${MINIMAL}auth: { ${ADMINS} }`)).toEqual(["auth", "auth.self", "auth.members"]);
    const self = "self: { tokenFile: t }";
    const token = `auth: { tokensFile: t, certificates: true, ${self}, members: ["token:node"], ${ADMINS} }`;
    expect(pathsOf(`${MINIMAL}${token}`)).toEqual(["auth.certificates", "auth.self.tokenFile"]);
    const both = "self: { user: node, passwordFile: p, certificate: true }";
    expect(
      pathsOf(`${MINIMAL}auth: { usersFile: u, ${both}, members: ["scram:node"], ${ADMINS} }`),
    ).toEqual(["auth.self", "auth.self.certificate"]);
    const half = "self: { user: node }";
    expect(
      pathsOf(`${MINIMAL}auth: { usersFile: u, ${half}, members: ["scram:node"], ${ADMINS} }`),
    ).toEqual(["auth.self"]);
  });

  it("validate the login throttling options", () => {
    const auth = `auth: { certificates: true, ${ADMINS}, maxLoginFailures: -1, loginFailureMs: soon }`;
    expect(pathsOf(`${MINIMAL}${auth}`)).toEqual(["auth.maxLoginFailures", "auth.loginFailureMs"]);
  });

  it("name every file that cannot be read, relative to the configuration", () => {
    const tls = "tls: { certFile: a, keyFile: /b, caFile: c }\n";
    const self = "self: { user: node, passwordFile: p }";
    const auth = `auth: { usersFile: u, tokensFile: t, ${self}, members: ["scram:node"], ${ADMINS} }`;
    const problems = problemsOf(`${MINIMAL}${tls}${auth}`);
    expect(problems.map(({ path }) => path)).toEqual([
      "tls.certFile",
      "tls.keyFile",
      "tls.caFile",
      "auth.usersFile",
      "auth.tokensFile",
      "auth.self.passwordFile",
    ]);
    expect(problems[0]?.message).toContain("/etc/dt/a cannot be read: ENOENT");
    expect(problems[1]?.message).toContain("/b cannot be read");
  });
});

describe("a node without logins", () => {
  const LOCAL =
    "cluster: { id: c, members: [{ id: 1, host: localhost, port: 1 }] }\nnode: { id: 1 }\ndataDir: data\n";

  it.each([
    LOCAL.replace("localhost", "db-1"),
    `${LOCAL}listen: { host: 0.0.0.0, port: 2 }`,
    `${LOCAL}http: { listen: { host: "::", port: 2 } }`,
    `${LOCAL}etcd: { listen: { host: 192.0.2.1, port: 2 } }`,
    `${LOCAL}kafka: { listen: { host: 192.0.2.1, port: 2 } }`,
  ])("needs insecure if other machines can reach a port: %j", (text) => {
    expect(pathsOf(text)).toEqual(["auth"]);
    expect(pathsOf(`${text}\ninsecure: true`, {}, { DT_INSECURE: "0" })).toEqual(["auth"]);
    expect(pathsOf(text, {}, { DT_INSECURE: "no" })).toEqual(["insecure"]);
    expect(parseConfig(`${text}\ninsecure: true`, FILE).insecure).toBe(true);
    expect(parseConfig(text, FILE, {}, { DT_INSECURE: "1" }).insecure).toBe(true);
  });

  it("needs no setting on loopback addresses, whatever it advertises", () => {
    const text = `${LOCAL.replace("localhost", "db-1")}listen: { host: "::1", port: 2 }\nhttp: { listen: { port: 3 } }`;
    expect(parseConfig(text, FILE).insecure).toBeUndefined();
  });

  it.each([
    ["ignore", true],
    ["optional", true],
    ["required", false],
  ])("with clientCertificates %s is open: %s", (value, isOpen) => {
    const tls = `tls: { certFile: a, keyFile: b, caFile: c, clientCertificates: ${value} }`;
    const paths = pathsOf(`${LOCAL}${tls}`, { listen: "0.0.0.0:2" });
    expect(paths.includes("auth")).toBe(isOpen);
  });
});

it.each(["", ", admins: []"])("requires administrators with logins (%j)", (more) => {
  expect(pathsOf(`${MINIMAL}auth: { usersFile: u${more} }`)).toEqual(["auth.admins"]);
});

it("reads cluster.seed from DT_CLUSTER_SEED", () => {
  const read = (text: string) => parseConfig(MINIMAL, FILE, {}, { DT_CLUSTER_SEED: text }).seed;
  expect(read("dt-all:7001")).toEqual({ host: "dt-all", port: 7001 });
  expect(read("")).toBeUndefined();
  expect(() => read("dt-all")).toThrow('"dt-all" is not host:port');
});

describe.each([
  ["zone", "DT_ZONE"],
  ["machine", "DT_MACHINE"],
] as const)("the node's %s", (name, variable) => {
  const labelled = MINIMAL.replace("{ id: 2 }", `{ id: 2, ${name}: file }`);
  const read = (argv: string[], text: string): string | undefined => {
    const command = parseServerCommand(["--config", FILE, ...argv]);
    expect(command.kind).toBe("run");
    const flags = command.kind === "run" ? command.flags : {};
    return parseConfig(labelled, FILE, flags, { [variable]: text })[name];
  };

  it("comes from the flag, then the variable, then the file", () => {
    expect(read([`--${name}`, "flag"], "variable")).toBe("flag");
    expect(read([], "variable")).toBe("variable");
    expect(read([], "")).toBe("file");
  });

  it("is removed by an empty flag", () => {
    expect(read([`--${name}=`], "variable")).toBeUndefined();
  });

  it("is reported with its origin if it is invalid", () => {
    expect([
      ...problemsOf(MINIMAL, { [name]: "a b" }),
      ...problemsOf(MINIMAL, {}, { [variable]: "a b" }),
    ]).toEqual(
      [`--${name}`, variable].map((origin) => ({
        path: `node.${name}`,
        message: expect.stringContaining(`(from ${origin})`),
      })),
    );
  });
});
