import { mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { MemoryLog, RaftClient, RaftServer } from "@dt/raft";
import { freePorts } from "@dt/raft/testing/internal";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import {
  addKvCommands,
  KvClient,
  KvStateMachine,
  openSettings,
  type KvError,
  type SchemaIssue,
  type Settings,
  type SettingsOptions,
  type SettingsSchema,
} from "../src/index.ts";
import { GROUP_ID, startKvCluster, type KvCluster } from "./kv-cluster.ts";

interface Web {
  readonly port: number;
  readonly hosts: readonly string[];
  readonly tls: boolean;
  readonly password: string;
}

/** A minimal validator. */
const SCHEMA: SettingsSchema<Web> = {
  "~standard": {
    version: 1,
    vendor: "test",
    validate: (input) => {
      const given = input as Partial<Web>;
      const value = { port: 80, hosts: [], tls: false, password: "", ...given };
      const issues: SchemaIssue[] = [];
      const want = (name: keyof Web, type: string): void => {
        if (typeof value[name] !== type) {
          issues.push({ message: `is no ${type}`, path: [name] });
        }
      };
      want("port", "number");
      want("tls", "boolean");
      want("password", "string");
      return issues.length === 0 ? { value } : { issues };
    },
  },
};

const directory = mkdtempSync(join(tmpdir(), "dt-settings-"));
let cluster: KvCluster;
let kv: KvClient;

beforeAll(async () => {
  cluster = await startKvCluster(1);
  kv = new KvClient(cluster.client, { groupId: GROUP_ID });
});

afterAll(async () => {
  await cluster.close();
  rmSync(directory, { recursive: true, force: true });
});

interface Opened {
  readonly settings: Settings<Web>;
  readonly problems: KvError[];
}

async function open(
  options: Pick<SettingsOptions<Web>, "namespace" | "file" | "timeoutMs" | "staleMs">,
  client: KvClient = kv,
): Promise<Opened> {
  const problems: KvError[] = [];
  const onProblem = (problem: KvError): void => void problems.push(problem);
  const settings = await openSettings(client, { schema: SCHEMA, onProblem, ...options });
  onTestFinished(() => settings.close());
  return { settings, problems };
}

it.each([-1, 0, Number.NaN, "5"])("rejects a timeoutMs of %o", async (timeoutMs) => {
  await expect(open({ namespace: "web", timeoutMs: timeoutMs as number })).rejects.toThrow(
    /timeoutMs.*a number above 0/u,
  );
});

/** Returns a client whose endpoints are unreachable. */
async function lonely(): Promise<KvClient> {
  const [port = 0] = await freePorts(1);
  const raft = new RaftClient({ endpoints: [{ host: "127.0.0.1", port }] });
  onTestFinished(() => raft.close());
  return new KvClient(raft, { groupId: GROUP_ID });
}

describe("settings", () => {
  it("are typed by their schema, which also decides what is a string", async () => {
    await kv.put("typed/port", "8080");
    await kv.put("typed/password", "007");
    await kv.put("typed/hosts/@0", "a");
    await kv.put("typed/hosts/@1", "b");
    const { settings } = await open({ namespace: "typed" });
    expect(settings.current).toEqual({
      port: 8080,
      hosts: ["a", "b"],
      tls: false,
      password: "007",
    });
    expect(settings.source).toBe("server");
  });

  it("reach every listener even if one throws, without reporting a problem", async () => {
    await kv.put("throws/port", "1");
    const { settings, problems } = await open({ namespace: "throws" });
    const thrown: unknown[] = [];
    process.setUncaughtExceptionCaptureCallback((error) => void thrown.push(error));
    onTestFinished(() => process.setUncaughtExceptionCaptureCallback(null));
    settings.onChange(() => {
      throw new Error("of the program");
    });
    const heard = new Promise((resolve) => {
      settings.onChange(({ port }) => resolve(port));
    });
    await kv.put("throws/port", "2");
    expect(await heard).toBe(2);
    await expect.poll(() => thrown).toEqual([new Error("of the program")]);
    expect(problems).toEqual([]);
  });

  it("are found when the namespace has a leading slash", async () => {
    await kv.put("slash/port", "8080");
    const { settings } = await open({ namespace: "/slash" });
    expect([settings.source, settings.current.port]).toEqual(["server", 8080]);
  });

  it("follow the server and pass the previous values to listeners", async () => {
    await kv.put("hot/port", "1");
    const { settings } = await open({ namespace: "hot" });
    const changed = new Promise((resolve) => {
      settings.onChange((now, before) => resolve([before.port, now.port, settings.current.port]));
    });
    await kv.put("hot/port", "2");
    expect(await changed).toEqual([1, 2, 2]);
  });

  it("stay unchanged when a new value is invalid, which is reported once", async () => {
    await kv.put("bad/port", "1");
    const { settings, problems } = await open({ namespace: "bad" });
    await kv.put("bad/port", "many");
    await expect.poll(() => problems).toHaveLength(1);
    expect(problems[0]).toMatchObject({
      code: "DT_KV_SETTINGS_INVALID",
      fault: { problems: ["port: is no number"] },
    });
    expect(settings.current.port).toBe(1);
    await kv.put("bad/port", "3");
    await expect.poll(() => settings.current.port).toBe(3);
  });

  it("merge several namespaces, and the last one wins", async () => {
    await kv.put("common/port", "1");
    await kv.put("common/tls", "true");
    await kv.put("own/port", "2");
    const { settings } = await open({ namespace: ["common", "own"] });
    expect(settings.current).toMatchObject({ port: 2, tls: true });
    await kv.delete("own/port");
    await expect.poll(() => settings.current.port).toBe(1);
  });

  it.each([
    [{ "hosts/@0": "root" }, ["root"]],
    [{ hosts: "[]" }, []],
    [{ "hosts/name": "root" }, { name: "root" }],
  ])("take a list whole from the last namespace: %j", async (values, hosts) => {
    await kv.delete("lists", { recursive: true });
    await kv.batchPut([
      ...["ann", "bob", "eve"].map((value, i) => ({ key: `lists/base/hosts/@${i}`, value })),
      ...Object.entries(values).map(([key, value]) => ({ key: `lists/own/${key}`, value })),
    ]);
    const { settings } = await open({ namespace: ["lists/base", "lists/own"] });
    expect(settings.current.hosts).toEqual(hosts);
  });

  it("that are invalid at the start are rejected", async () => {
    await kv.put("wrong/tls", "perhaps");
    await expect(open({ namespace: "wrong" })).rejects.toMatchObject({
      code: "DT_KV_SETTINGS_INVALID",
    });
  });
});

describe("a missing namespace", () => {
  it("keeps its values and the file, through a restart, until it exists again", async () => {
    const options = { namespace: "gone", file: join(directory, "gone.json") };
    await kv.put("gone/port", "7");
    const { settings, problems } = await open(options);
    const saved = readFileSync(options.file, "utf8");
    await kv.delete("gone", { recursive: true });
    await expect.poll(() => problems).toHaveLength(1);
    expect(problems[0]?.message).toBe(
      'DT_KV_SETTINGS_MISSING: namespace "gone" does not exist; keeping its last values',
    );
    expect([settings.current.port, settings.problem]).toEqual([7, problems[0]]);

    const restarted = await open(options);
    expect([restarted.settings.source, restarted.settings.current.port]).toEqual(["file", 7]);
    expect(restarted.problems).toMatchObject([{ code: "DT_KV_SETTINGS_MISSING" }]);
    expect(readFileSync(options.file, "utf8")).toBe(saved);

    await kv.mkdir("gone");
    await expect.poll(() => settings.problem).toBeNull();
    expect(settings.current.port).toBe(80);
  });

  it("that is mistyped is reported, and does not replace the file", async () => {
    const file = join(directory, "typo.json");
    await kv.put("right/port", "7");
    await open({ namespace: "right", file });
    const saved = readFileSync(file, "utf8");
    const alone = await open({ namespace: "rihgt", file });
    expect(alone.settings.source).toBe("defaults");
    expect(alone.problems.at(-1)?.message).toMatch(/namespace "rihgt" does not exist$/u);
    await open({ namespace: ["right", "rihgt"], file });
    expect(readFileSync(file, "utf8")).toBe(saved);
  });

  it("does not stop the updates of other namespaces", async () => {
    await kv.put("present/port", "1");
    const { settings, problems } = await open({ namespace: ["present", "absent"] });
    await kv.put("present/port", "2");
    await expect.poll(() => settings.current.port).toBe(2);
    expect(problems).toMatchObject([{ code: "DT_KV_SETTINGS_MISSING" }]);
  });
});

/** Starts a node. The same log restores the state of an earlier one. */
async function startNode(port: number, log: MemoryLog = new MemoryLog()): Promise<RaftServer> {
  const members = [{ nodeId: 1, host: "127.0.0.1", port }];
  const server = new RaftServer({ clusterId: "late", nodeId: 1, members });
  onTestFinished(() => server.close());
  const stateMachine = new KvStateMachine();
  const group = await server.addGroup({ groupId: GROUP_ID, stateMachine, log });
  addKvCommands(server.commands(GROUP_ID), group, stateMachine);
  await server.listen();
  return server;
}

describe("without the cluster", () => {
  it("running settings report each outage, and recover from it", async () => {
    const [port = 0] = await freePorts(1);
    const log = new MemoryLog();
    let server = await startNode(port, log);
    const raft = new RaftClient({ endpoints: `127.0.0.1:${port}` });
    onTestFinished(() => raft.close());
    const client = new KvClient(raft, { groupId: GROUP_ID });
    await client.put("outage/port", "5");
    const options = { namespace: "outage", timeoutMs: 30_000, staleMs: 400 };
    const { settings, problems } = await open(options, client);
    for (let round = 0; round < 2; round++) {
      problems.length = 0;
      await server.close();
      await expect.poll(() => problems).toMatchObject([{ code: "DT_KV_SETTINGS_LOCAL" }]);
      expect([settings.current.port, settings.problem]).toEqual([5, problems[0]]);
      server = await startNode(port, log);
      await expect.poll(() => settings.problem).toBeNull();
    }
  });

  it("the settings come from the local file, which only its owner can read", async () => {
    const file = join(directory, "kept.json");
    await kv.put("kept/port", "7");
    await open({ namespace: "kept", file });
    await expect.poll(() => statSync(file).mode & 0o777).toBe(0o600);
    const { settings, problems } = await open(
      { namespace: "kept", file, timeoutMs: 100 },
      await lonely(),
    );
    expect(settings.source).toBe("file");
    expect(settings.current.port).toBe(7);
    expect(problems.map(({ code }) => code)).toEqual(["DT_KV_SETTINGS_LOCAL"]);
  });

  it("a modified file is ignored, and the defaults do not replace it", async () => {
    const file = join(directory, "changed.json");
    await kv.put("changed/port", "7");
    await open({ namespace: "changed", file });
    await expect.poll(() => statSync(file).size).toBeGreaterThan(64);
    writeFileSync(file, readFileSync(file, "utf8").replace("Nw==", "OA=="));
    const problems: KvError[] = [];
    const onProblem = (problem: KvError): void => void problems.push(problem);
    const options = { schema: SCHEMA, namespace: "changed", file, timeoutMs: 100, onProblem };
    await expect(openSettings(await lonely(), options)).rejects.toMatchObject({
      code: "DT_KV_SETTINGS_LOCAL",
    });
    expect(problems.map(({ code }) => code)).toEqual(["DT_KV_SETTINGS_FILE"]);
  });

  it("the settings switch to the server's as soon as it responds", async () => {
    const options = { namespace: "late", file: join(directory, "late.json") };
    await kv.put("late/port", "4");
    await open(options);
    const [port = 0] = await freePorts(1);
    const node = { nodeId: 1, host: "127.0.0.1", port };
    const raft = new RaftClient({ endpoints: [node] });
    onTestFinished(() => raft.close());
    const client = new KvClient(raft, { groupId: GROUP_ID });
    const { settings } = await open({ ...options, timeoutMs: 50 }, client);
    expect(settings.source).toBe("file");
    await startNode(port);
    await client.put("late/port", "5");
    await expect.poll(() => settings.current.port).toBe(5);
    expect(settings.source).toBe("server");
  });
});

it("starts neither from the file of another cluster nor on defaults, if the namespace is missing", async () => {
  const options = { namespace: "staged", file: join(directory, "staged.json"), timeoutMs: 60_000 };
  await kv.put("staged/port", "7");
  await open(options);
  const [port = 0] = await freePorts(1);
  await startNode(port);
  const raft = new RaftClient({ endpoints: `127.0.0.1:${port}` });
  onTestFinished(() => raft.close());
  await expect(open(options, new KvClient(raft, { groupId: GROUP_ID }))).rejects.toThrow(
    /belongs to the cluster .*, not to late.*no settings in "staged"/u,
  );
});
