import { existsSync } from "node:fs";
import { join } from "node:path";
import { RaftClient } from "@dt/raft";
import { freePorts } from "@dt/raft/testing/internal";
import { scratchDirectory } from "@dt/test-kit/scratch";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import {
  KvClient,
  openSettings,
  Releases,
  type DraftEdit,
  type Instance,
  type Settings,
  type SettingsSchema,
} from "../src/index.ts";
import { listNamespaces } from "../src/releases/list-namespaces.ts";
import { toDocument } from "../src/internal.ts";
import { GROUP_ID, startKvCluster, type KvCluster } from "./kv-cluster.ts";
import { whenKnown } from "./when-known.ts";

interface Web {
  readonly port: number;
}

const SCHEMA: SettingsSchema<Web> = {
  "~standard": {
    version: 1,
    vendor: "test",
    validate: (input) => {
      const { port = 80 } = input as Partial<Web>;
      return typeof port === "number"
        ? { value: { port } }
        : { issues: [{ message: "is no number", path: ["port"] }] };
    },
  },
};

let cluster: KvCluster;
let kv: KvClient;

beforeAll(async () => {
  cluster = await startKvCluster(3);
  kv = new KvClient(cluster.client, { groupId: GROUP_ID });
  // Releases need the same feature level as transactions.
  await whenKnown(() => kv.txn({}));
});

afterAll(() => cluster?.close());

function portIs(value: number | string): DraftEdit {
  return { op: "put", key: "port", value: String(value) };
}

async function publish(
  releases: Releases,
  edit: DraftEdit,
  only?: Parameters<Releases["publish"]>[1]["only"],
): Promise<number> {
  await releases.edit([edit], "ann");
  const seen = await releases.state();
  return (await releases.publish(seen, { author: "ann", comment: "because", only })).release;
}

async function follow(namespace: string, instance: Partial<Instance> = {}): Promise<Settings<Web>> {
  const settings = await openSettings(kv, {
    schema: SCHEMA,
    namespace,
    releases: true,
    instance,
    onProblem: () => undefined,
    timeoutMs: 60_000,
  });
  onTestFinished(() => settings.close());
  return settings;
}

describe("settings", () => {
  const validate = () => ({ issues: [{ message: "is required", path: ["port"] }] });
  const schema: SettingsSchema<Web> = { "~standard": { version: 1, vendor: "test", validate } };

  it("that are incomplete name the namespaces without a release", async () => {
    await publish(new Releases(kv, "published"), portIs(1));
    const namespace = ["published", "unpublished"];
    const options = { schema, namespace, releases: true, onProblem: () => undefined };
    await expect(openSettings(kv, { ...options, timeoutMs: 60_000 })).rejects.toThrow(
      'DT_KV_SETTINGS_INVALID: namespace "unpublished" has no published release for this instance; port: is required',
    );
  });

  it("without a cluster or a local copy give both reasons", async () => {
    const [port = 0] = await freePorts(1);
    await using away = new RaftClient({ endpoints: [{ host: "127.0.0.1", port }] });
    const lonely = new KvClient(away, { groupId: GROUP_ID });
    await expect(openSettings(lonely, { schema, namespace: "web", timeoutMs: 1 })).rejects.toThrow(
      /^DT_KV_SETTINGS_LOCAL: cannot load the settings from the cluster \(DT_RAFT_NO_LEADER: .*\); there is no local copy to start from$/u,
    );
  });

  it("without a local copy wait as long as connect does", async () => {
    const [port = 0] = await freePorts(1);
    await using away = new RaftClient({ endpoints: [{ host: "127.0.0.1", port }] });
    const lonely = new KvClient(away, { groupId: GROUP_ID });
    await expect(openSettings(lonely, { schema, namespace: "web" })).rejects.toThrow("10000 ms");
  });

  it("follow publications and rollbacks, not drafts", async () => {
    const releases = new Releases(kv, "back");
    const settings = await follow("back");
    expect([settings.current.port, settings.releases.size]).toEqual([80, 0]);

    expect(await publish(releases, portIs(1))).toBe(1);
    await expect.poll(() => settings.current.port).toBe(1);
    expect(settings.releases).toEqual(new Map([["back", 1]]));

    await releases.edit([portIs(2)], "ann");
    const edited = await releases.state();
    expect(edited.values.get("port")?.toString()).toBe("2");
    const second = await releases.publish(edited, { author: "bob" });
    await expect.poll(() => settings.current.port).toBe(2);
    expect((await releases.state()).draft).toEqual([]);

    const seen = await releases.state();
    await releases.assign(seen, { release: 1, rules: [] }, { author: "ann", comment: "too slow" });
    await expect.poll(() => settings.current.port).toBe(1);
    expect(settings.releases.get("back")).toBe(1);

    expect(await releases.release(2)).toEqual(second);
    expect(await releases.history()).toMatchObject([
      { change: 3, kind: "rollback", release: 1, author: "ann", comment: "too slow" },
      { change: 2, kind: "publish", release: 2, author: "bob", comment: "" },
      { change: 1, kind: "publish", release: 1, author: "ann", comment: "because" },
    ]);
  });

  it("record the end of an older release's canary as a rollback", async () => {
    const releases = new Releases(kv, "older");
    const note = { author: "ann" };
    await releases.replace(await releases.state(), new Map([["a", Buffer.from("1")]]), note);
    await releases.replace(await releases.state(), new Map([["a", Buffer.from("2")]]), note);
    const rules = [{ release: 1, percent: 10 }];
    await releases.assign(await releases.state(), { release: 2, rules }, note);
    const change = await releases.assign(await releases.state(), { release: 2, rules: [] }, note);
    expect(change.kind).toBe("rollback");
  });

  it("from the local file report their release while the cluster is unavailable", async () => {
    const directory = scratchDirectory();
    const options = {
      schema: SCHEMA,
      namespace: "kept",
      releases: true,
      file: join(directory, "settings.json"),
      onProblem: () => undefined,
    };
    await publish(new Releases(kv, "kept"), portIs(1));
    await publish(new Releases(kv, "kept"), portIs(2));
    using settings = await openSettings(kv, options);
    await expect.poll(() => existsSync(options.file)).toBe(true);

    const [port = 0] = await freePorts(1);
    const away = new RaftClient({ endpoints: [{ host: "127.0.0.1", port }] });
    onTestFinished(() => away.close());
    const lonely = new KvClient(away, { groupId: GROUP_ID });
    using kept = await openSettings(lonely, { ...options, timeoutMs: 100 });
    expect([kept.source, kept.current.port]).toEqual(["file", 2]);
    expect(kept.releases).toEqual(new Map([["kept", 2]]));
    expect(kept.releases).toEqual(settings.releases);
  });

  it("of canary instances get a release before the others", async () => {
    const releases = new Releases(kv, "canary");
    const [eu, us] = await Promise.all([
      follow("canary", { id: "eu", labels: { zone: "eu" } }),
      follow("canary", { id: "us", labels: { zone: "us" } }),
    ]);
    await publish(releases, portIs(1));
    expect(await publish(releases, portIs(2), { labels: { zone: "eu" } })).toBe(2);
    await expect.poll(() => [eu.current.port, us.current.port]).toEqual([2, 1]);
    await expect
      .poll(() => releases.instances())
      .toEqual(
        expect.arrayContaining([
          expect.objectContaining({ id: "eu", release: 2, due: 2, problem: null }),
          expect.objectContaining({ id: "us", release: 1, due: 1, problem: null }),
        ]),
      );

    // A fix builds on the canary release and goes to the same instances.
    await publish(releases, { op: "put", key: "more", value: "x" }, { labels: { zone: "eu" } });
    const seen = await releases.state();
    expect([...seen.values.keys()]).toEqual(["more", "port"]);
    expect(seen.current?.rules).toEqual([{ release: 3, labels: { zone: "eu" } }]);
    await releases.assign(seen, { release: 3, rules: [] }, { author: "ann" });
    await expect.poll(() => [eu.releases.get("canary"), us.releases.get("canary")]).toEqual([3, 3]);
    us.close();
    await expect.poll(() => releases.instances()).toHaveLength(1);
  });

  it("stay unchanged if a release is invalid, and the instance reports the problem", async () => {
    const releases = new Releases(kv, "broken");
    await publish(releases, portIs(1));
    const settings = await follow("broken");
    await publish(releases, portIs("many"));
    await expect
      .poll(() => releases.instances())
      .toMatchObject([
        { release: 1, due: 2, problem: "DT_KV_SETTINGS_INVALID: port: is no number" },
      ]);
    expect([settings.current.port, settings.releases.get("broken")]).toEqual([1, 1]);
  });
});

it("a preview shows what each audience gets, and which instances move", async () => {
  const releases = new Releases(kv, "preview");
  const eu = { labels: { zone: "eu" } };
  await publish(releases, portIs(1));
  await publish(releases, { op: "put", key: "payments", value: "new" }, eu);
  await Promise.all([follow("preview", { id: "eu", ...eu }), follow("preview", { id: "us" })]);
  await expect.poll(() => releases.instances()).toHaveLength(2);
  await releases.edit([portIs(2)], "ann");
  const seen = await releases.state();
  const [port, payments] = [{ key: "port" }, { key: "payments" }];

  expect(await releases.preview(seen)).toMatchObject({
    assignment: { release: 3, rules: [] },
    audiences: [
      { from: 1, to: 3, changes: [payments, port], instances: ["us"] },
      { from: 2, to: 3, changes: [port], instances: ["eu"] },
    ],
    canaryKeys: ["payments"],
  });
  expect(await releases.preview(seen, { only: eu })).toMatchObject({
    audiences: [{ from: 2, to: 3, changes: [port], instances: ["eu"] }],
    canaryKeys: [],
    unmatched: [],
  });
  const asia = { labels: { zone: "asia" } };
  expect(await releases.preview(seen, { only: asia })).toMatchObject({
    audiences: [{ from: 1, to: 3, changes: [payments, port], instances: [] }],
    unmatched: [asia],
  });
  expect(await releases.preview(seen, { release: 1, rules: [] })).toMatchObject({
    audiences: [
      { from: 2, to: 1, changes: [{ ...payments, after: undefined }], instances: ["eu"] },
    ],
  });
});

describe("a schema", () => {
  const note = { author: "ann" };
  const schema = {
    properties: { port: { type: "integer" }, pin: { type: "string" } },
    required: ["port"],
    additionalProperties: false,
  };

  it("rejects violating releases on every path", async () => {
    const releases = new Releases(kv, "schema");
    await publish(releases, portIs("many"));
    const violation = "DT_KV_RELEASE_INVALID: release 1: port: must be integer";
    await expect(releases.setPolicy(await releases.state(), { schema })).rejects.toThrow(violation);
    await publish(releases, portIs(1));
    await releases.edit([{ op: "put", key: "prot", value: "2" }], "ann");
    const before = await releases.state();
    await releases.setPolicy(before, { schema });
    await expect(releases.publish(before, note)).rejects.toThrow("changed the schema");

    const seen = await releases.state();
    const unknown = "release 3: prot: is not a key of the schema";
    expect((await releases.preview(seen)).violations).toEqual([unknown]);
    await expect(releases.publish(seen, note)).rejects.toThrow(unknown);
    await expect(releases.publish(seen, { ...note, only: { percent: 1 } })).rejects.toThrow(
      unknown,
    );
    await expect(releases.replace(seen, new Map(), note)).rejects.toThrow(
      "required property 'port'",
    );
    await expect(releases.assign(seen, { release: 1, rules: [] }, note)).rejects.toThrow(violation);
    const canary = { release: 2, rules: [{ release: 1, percent: 1 }] };
    await expect(releases.assign(seen, canary, note)).rejects.toThrow(violation);
    expect(await releases.state()).toEqual(seen);
  });

  it.each([
    "http://json-schema.org/draft-07/schema#",
    "https://json-schema.org/draft/2019-09/schema",
    "https://json-schema.org/draft/2020-12/schema",
  ])("of %s decides the type of a value", async ($schema) => {
    const values = new Map(["port", "pin"].map((key) => [key, Buffer.from("80")]));
    expect(await toDocument(values, { ...schema, $schema })).toEqual({ port: 80, pin: "80" });
  });

  it("that is invalid or too slow is reported", async () => {
    const releases = new Releases(kv, "unusable");
    const seen = await releases.state();
    const unusable = "DT_KV_RELEASE_INVALID: the schema cannot be used";
    for (const wrong of [{ type: "text" }, { $ref: "other.json" }]) {
      await expect(releases.setPolicy(seen, { schema: wrong })).rejects.toThrow(unusable);
    }
    await releases.setPolicy(seen, { schema: { properties: { port: { pattern: "^(a+)+$" } } } });
    expect(await listNamespaces(kv, "unusable")).toEqual(["unusable"]);
    await expect(publish(releases, portIs(`${"a".repeat(60)}b`))).rejects.toThrow(unusable);
  });
});

it.each([
  ["at its path", ["db", "keys", 0], "db/keys/0: the secret value is invalid"],
  ["at another path", ["db"], 'db: got {"db":{"keys":["******"]}}'],
  ["in an exception", null, "the validator threw SyntaxError; its message may contain a secret"],
])("a secret that the validator quotes %s is not reported", async (name, path, problem) => {
  const releases = new Releases(kv, name);
  await releases.setPolicy(await releases.state(), { secrets: ["db/keys"] });
  await publish(releases, { op: "put", key: "db/keys/@0", value: 'hunter"2' });
  const validate = (input: unknown) => {
    const message = `got ${JSON.stringify(input)}`;
    if (path === null) {
      throw new SyntaxError(message);
    }
    return { issues: [{ path, message }] };
  };
  const schema: SettingsSchema<Web> = { "~standard": { version: 1, vendor: "test", validate } };
  const options = { schema, namespace: name, releases: true, onProblem: () => undefined };
  await expect(openSettings(kv, { ...options, timeoutMs: 60_000 })).rejects.toMatchObject({
    message: `DT_KV_SETTINGS_INVALID: ${problem}`,
  });
});

it("an instance keeps the values of a deleted namespace, and then loads its new release 1", async () => {
  const releases = new Releases(kv, "deleted");
  await publish(releases, portIs(1));
  const settings = await follow("deleted");
  await releases.delete(await releases.state());
  const problem = expect.stringContaining("DT_KV_SETTINGS_MISSING");
  await expect.poll(() => releases.instances()).toMatchObject([{ release: 0, problem }]);
  expect([settings.current.port, await releases.history()]).toEqual([1, []]);
  expect(await publish(releases, portIs(2))).toBe(1);
  await expect.poll(() => [settings.current.port, settings.problem]).toEqual([2, null]);

  // An instance that was disconnected sees both steps as one change.
  await publish(new Releases(kv, "twin"), portIs(3));
  const copies = await Promise.all(
    ["current", "releases/0000000001"].map(async (name) => {
      const node = await kv.get(`config/twin/${name}`);
      return {
        success: [
          {
            op: "put",
            key: `config/deleted/${name}`,
            value: node?.kind === "value" ? node.value : "",
          },
        ],
      } as const;
    }),
  );
  await kv.batch([{ success: [{ op: "delete", key: "config/deleted/current" }] }, ...copies]);
  await expect.poll(() => settings.current.port).toBe(3);
});

describe("with two concurrent authors", () => {
  it("one publishes, and the other gets a conflict that lists the changes", async () => {
    const releases = new Releases(kv, "race");
    await publish(releases, portIs(1));
    await releases.edit([portIs(2), { op: "put", key: "db/host", value: "secret" }], "ann");
    const seen = await releases.state();
    const results = await Promise.allSettled(
      ["ann", "bob"].map((author) => releases.publish(seen, { author, comment: "mine" })),
    );
    const won = results.findIndex(({ status }) => status === "fulfilled");
    const lost = results[1 - won];
    const winner = won === 0 ? "ann" : "bob";
    expect(lost).toMatchObject({
      status: "rejected",
      reason: {
        code: "DT_KV_RELEASE_CONFLICT",
        mayHaveExecuted: false,
        fault: {
          problems: [
            `"${winner}" published release 2 concurrently ("mine"), which changes "db/host", "port"`,
          ],
        },
      },
    });
    expect((await releases.release(2)).author).toBe(winner);
    expect(await releases.history()).toHaveLength(2);
  });

  it("no edit is lost, and an author cannot publish unseen edits", async () => {
    const releases = new Releases(kv, "edits");
    const seen = await releases.state();
    const edits = Array.from({ length: 20 }, (_, i) =>
      releases.edit([{ op: "put", key: `key-${i}`, value: "x" }], `author-${i}`),
    );
    await Promise.all(edits);
    expect((await releases.state()).values.size).toBe(20);
    await expect(releases.publish(seen, { author: "ann" })).rejects.toThrow(
      /"author-\d+".* edited the draft concurrently, which changes "key-0", .* and 10 more/u,
    );
    expect((await releases.state()).current).toBeNull();
    await expect(releases.discard(seen)).rejects.toThrow("DT_KV_RELEASE_CONFLICT");
    await releases.discard(await releases.state());
    expect((await releases.state()).values.size).toBe(0);
  });
});

it("namespaces are listed, including nested ones", async () => {
  await publish(new Releases(kv, "found"), portIs(1));
  expect(() => new Releases(kv, "found/history")).toThrow("DT_KV_REQUEST_MALFORMED");
  await new Releases(kv, "found/deep/er").edit([portIs(1)], "ann");
  const namespaces = await listNamespaces(kv);
  expect(namespaces.filter((name) => name.startsWith("found"))).toEqual(["found", "found/deep/er"]);
});

describe("a release", () => {
  it("preserves arbitrary values", async () => {
    const releases = new Releases(kv, "odd");
    const values = new Map<string, Buffer | null>([
      ["__proto__/x", Buffer.from("y")],
      ["a", Buffer.from('<script>alert("1")</script>\u0000\u001B[31m\r\n\u2028')],
      ["bytes", Buffer.from([0xff, 0x00, 0xfe])],
      ["empty", null],
      ["none", Buffer.alloc(0)],
      ["ünï/\u202E", Buffer.from('{"base64":"AA=="}')],
    ]);
    await releases.edit([portIs(1)], "ann");
    const seen = await releases.state();
    const made = await releases.replace(seen, values, { author: "\u001B[2J", comment: "ü" });
    expect(await releases.release(1)).toEqual(made);
    expect((await releases.release(1)).values).toEqual(values);
    // The draft is kept for the next release.
    expect((await releases.state()).values.get("port")?.toString()).toBe("1");
    const same = await releases.replace(await releases.state(), new Map([...values].toReversed()), {
      author: "ann",
    });
    expect(same.hash).toBe(made.hash);
  });

  it("that was modified directly is rejected", async () => {
    const releases = new Releases(kv, "damaged");
    await publish(releases, portIs(1));
    const key = "config/damaged/releases/0000000001";
    const node = await kv.get(key);
    const text = node?.kind === "value" ? node.value.toString() : "";
    await kv.put(key, text.replace('["port","1"]', '["port","2"]'));
    await expect(releases.state()).rejects.toMatchObject({ code: "DT_KV_RELEASE_DAMAGED" });
    await kv.put("config/damaged/current", "{");
    await expect(releases.state()).rejects.toMatchObject({ code: "DT_KV_RELEASE_DAMAGED" });
  });

  it("lists its valid instances and changes when some records are corrupt", async () => {
    const releases = new Releases(kv, "listed");
    await publish(releases, portIs(1));
    await follow("listed", { id: "here" });
    await expect.poll(() => releases.instances()).toHaveLength(1);
    const record = { format: 1, id: "x", addresses: [], labels: {}, release: 1, problem: null };
    for (const [name, text] of [
      ["a", "{"],
      ["b", JSON.stringify({ ...record, timeMs: 1e300 })],
      ["c", JSON.stringify({ ...record, timeMs: 1, labels: null })],
    ] as const) {
      await kv.put(`config/listed/instances/${name}`, text);
    }
    await kv.put("config/listed/history/9", "null");
    const damaged = (key: string): object => ({
      code: "DT_KV_RELEASE_DAMAGED",
      message: expect.stringContaining(`"config/listed/${key}"`) as string,
    });
    const instances = await releases.instances();
    expect(instances).toHaveLength(4);
    expect(instances).toEqual(
      expect.arrayContaining([
        expect.objectContaining({ id: "here", release: 1 }),
        ...["a", "b", "c"].map((name) => expect.objectContaining(damaged(`instances/${name}`))),
      ]),
    );
    expect(await releases.history()).toMatchObject([damaged("history/9"), { change: 1 }]);
  });

  it("cannot be assigned if it does not exist, and invalid arguments change nothing", async () => {
    const releases = new Releases(kv, "wrong");
    const seen = await releases.state();
    const note = { author: "ann" };
    await expect(releases.assign(seen, { release: 7, rules: [] }, note)).rejects.toMatchObject({
      code: "DT_KV_RELEASE_UNKNOWN",
    });
    await expect(releases.publish(seen, { ...note, only: {} })).rejects.toMatchObject({
      code: "DT_KV_REQUEST_MALFORMED",
    });
    await expect(releases.edit([{ op: "put", key: "a//b", value: "" }], "ann")).rejects.toThrow(
      "DT_KV_KEY_EMPTY_SEGMENT",
    );
    for (const misspelt of [
      () => releases.publish(seen, { ...note, onyl: { percent: 1 } } as never),
      () => releases.publish(seen, { ...note, only: { percent: 50, label: {} } as never }),
      () => releases.publish(seen, { ...note, rolling: { wave: [1] } as never }),
      () => releases.assign(seen, { release: 0, rules: [] }, { ...note, only: {} } as never),
      () => releases.setPolicy(seen, { secret: ["a"] } as never),
      () => releases.edit([{ op: "put", key: "a", value: "", ifAbsent: true } as never], "ann"),
    ]) {
      await expect(misspelt()).rejects.toMatchObject({ code: "DT_KV_OPTIONS" });
    }
    expect(() => new Releases(kv, "")).toThrow("DT_KV_REQUEST_MALFORMED");
    expect(await releases.state()).toEqual(seen);
  });
});
