import { mkdirSync, truncateSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { connect, connectSettings, Releases } from "@dt/kv";
import { startCluster } from "@dt/server";
import { scratchDirectory } from "@dt/test-kit/scratch";
import { afterAll, describe, expect, it } from "vitest";
import * as z from "zod";
import { CliExit } from "../src/exit-code.ts";
import { dt, type Finished } from "./run-dt.kit.ts";

const cwd = scratchDirectory(afterAll);
const cluster = await startCluster({ directory: join(cwd, "data"), nodeCount: 1 });
const kv = await connect(cluster.endpoints);
afterAll(async () => {
  await kv.close();
  await cluster.close();
});

function config(line: string): Promise<Finished> {
  return dt(["config", ...line.split(" ")], { cwd, env: { DT_ENDPOINTS: cluster.endpoints } });
}

async function must(...lines: string[]): Promise<void> {
  for (const line of lines) {
    const { code, stderr } = await config(line);
    expect(code === CliExit.ok ? "" : `${line}: ${stderr}`).toBe("");
  }
}

function file(name: string, text: string | Buffer): string {
  mkdirSync(dirname(join(cwd, name)), { recursive: true });
  writeFileSync(join(cwd, name), text);
  return name;
}

/** Returns the values of the newest release that is assigned. */
async function valuesOf(namespace: string): Promise<Record<string, string>> {
  const { base } = await new Releases(kv, namespace).state();
  return Object.fromEntries(Array.from(base?.values ?? [], ([key, value]) => [key, String(value)]));
}

function withPassword(namespace: string, password = "hunter2"): Promise<void> {
  return must(
    `secret ${namespace} db/password`,
    `draft ${namespace} db/host=a db/password=${password}`,
    `publish ${namespace}`,
  );
}

describe("a secret", () => {
  it("survives files that lack it, until it is deleted explicitly", async () => {
    await withPassword("web");
    const publish = `publish web --from ${file("web.yaml", "db: {host: a}")}`;
    expect((await config(publish)).stdout).toContain("nothing to publish");
    file("web.yaml", "db: {host: b}");
    const json = JSON.parse((await config(`${publish} --dry-run -o json`)).stdout) as unknown;
    expect(json).toMatchObject({ keptSecrets: ["db/password"] });
    expect((await config(publish)).stderr).toContain("keep their values: db/password\n");
    expect(await valuesOf("web")).toEqual({ "db/host": "b", "db/password": "hunter2" });
    const { stdout } = await config(`${publish} --delete-secret db/password`);
    expect(stdout).toContain("- db/password: ******\n");
    expect(await valuesOf("web")).toEqual({ "db/host": "b" });
  });

  it.for([
    ["empty.yaml", 'db: {password: ""}', { "db/password": "hunter2" }],
    ["null.yaml", "db:\n  password:\n", { "db/password": "hunter2" }],
    ["section.yaml", "db:\n#  host: a\n", { "db/password": "hunter2" }],
    ["empty.env", "DB_PASSWORD=\n", { "db/password": "hunter2" }],
    ["new.yaml", "db: {password: new}", { "db/password": "new" }],
    ["new.properties", "db.password=new", { "db.password": "new" }],
  ] as const)("has the right value after %s", async ([name, text, expected]) => {
    await withPassword(name);
    await must(`publish ${name} --from ${file(name, text)}`);
    expect(await valuesOf(name)).toEqual(expected);
  });

  it("is replaced whole if it is a list, and needs its item if it is inside one", async () => {
    await must("secret lists tokens users/@1/password");
    await must(
      "draft lists tokens/@0=a tokens/@1=b users/@0/id=1 users/@1/id=2 users/@1/password=p",
    );
    await must("publish lists");
    file("lists.yaml", "tokens: [b]\nusers: [{id: 1}, {id: 2}]");
    await must("publish lists --from lists.yaml");
    expect(await valuesOf("lists")).toEqual({
      "tokens/@0": "b",
      "users/@0/id": "1",
      "users/@1/id": "2",
      "users/@1/password": "p",
    });
    for (const text of ["users: [{id: 1}]", "users: all"]) {
      expect(await config(`publish lists --from ${file("lists.yaml", text)}`)).toMatchObject({
        code: CliExit.failed,
        stderr: expect.stringContaining("the secret users/@1/password cannot be kept"),
      });
    }
  });

  it.for([
    ["swapped", "[{name: bob}, {name: ann}]"],
    ["inserted", "[{name: eve}, {name: ann}, {name: bob}]"],
    ["changed", "[{name: ann}, {name: bob, host: b}]"],
  ] as const)("is not given to another list item: %s", async ([name, users]) => {
    await must(`secret ${name} users/@0/password`);
    file("users.yaml", "users: [{name: ann, password: a}, {name: bob, password: b}]");
    await must(`publish ${name} --from users.yaml`);
    const before = await valuesOf(name);
    const publish = `publish ${name} --from ${file("users.yaml", `users: ${users}`)}`;
    const refusal = "the secret users/@1/password cannot be kept, because its list item";
    expect((await config(publish)).stderr).toContain(refusal);
    await must(`secret ${name}-next users/@0/password`, `publish ${name}-next --from users.yaml`);
    expect((await config(`promote ${name}-next ${name}`)).stderr).toContain(refusal);
    expect(await valuesOf(name)).toEqual(before);
  });

  it("is deleted only from the list item that --delete-secret names", async () => {
    await must("secret items users/@0/password");
    file("items.yaml", "users: [{name: ann, password: a}, {name: bob, password: b}]");
    await must("publish items --from items.yaml");
    file("items.yaml", "users: [{name: ann}]");
    await must("publish items --from items.yaml --delete-secret users/@1/password");
    expect(await valuesOf("items")).toEqual({ "users/@0/name": "ann", "users/@0/password": "a" });
  });

  it("names the file or the namespace that replaces it", async () => {
    await withPassword("placeholder");
    file("base.yaml", "db: {host: a, password: dev}");
    file("over.yaml", "db: {host: b}");
    const publish = "publish placeholder --from base.yaml --from over.yaml";
    const change = "the secret db/password with the value from base.yaml\n";
    expect((await config(`${publish} --dry-run`)).stdout).toContain(`this replaces ${change}`);
    expect(JSON.parse((await config(`${publish} --dry-run -o json`)).stdout)).toMatchObject({
      replacedSecrets: [{ key: "db/password", from: "base.yaml" }],
    });
    expect((await config(publish)).stdout).toContain(`replaced ${change}published release 2`);
    file("over.yaml", "db: {host: c}");
    expect((await config(publish)).stdout).not.toContain("replace");
    await withPassword("origin");
    expect((await config("promote origin placeholder --copy-secret db")).stdout).toContain(
      "replaced the secret db/password with the value from origin\n",
    );
  });

  it("is not shown as a mask if it is blank", async () => {
    await must("secret blank password token");
    file("blank.yaml", 'password:\ntoken: ""');
    const { stdout } = await config("publish blank --from blank.yaml");
    expect(stdout).toContain("+ password: null\n+ token: \n");
  });

  it("must be what --delete-secret and --copy-secret name", async () => {
    await withPassword("wrong");
    await withPassword("wrong-next");
    for (const line of [
      `publish wrong --from ${file("wrong.yaml", "a: 1")} --delete-secret db/host`,
      "promote wrong-next wrong --delete-secret db/pasword",
      "promote wrong-next wrong --copy-secret db/host",
    ]) {
      expect(await config(line)).toMatchObject({
        code: CliExit.usage,
        stderr: expect.stringContaining("no secret is marked at or below this key"),
      });
    }
    // A pipeline may repeat a deletion.
    const deletion = "publish wrong --from wrong.yaml --delete-secret db.password";
    await must(deletion, deletion);
    expect(await valuesOf("wrong")).toEqual({ a: "1" });
  });

  it("neither spreads from a canary release nor reverts in it", async () => {
    await withPassword("canary");
    await must("draft canary db/password=next", "publish canary --label zone=eu");
    const publish = `publish canary --from ${file("canary.yaml", "db: {host: b}")}`;
    expect((await config(publish)).stderr).toContain("has another value in a canary");
    await must(`${publish} --label zone=eu`);
    expect(await valuesOf("canary")).toEqual({ "db/host": "b", "db/password": "next" });
  });

  it("survives the import of a repository, also in a profile", async () => {
    await must("secret orders db/password", "draft orders/prod db/password=p");
    await must("publish orders/prod");
    file("repo/orders.yml", "a: 1");
    file("repo/orders-prod.yml", "a: 2");
    await must("import repo");
    expect(await valuesOf("orders/prod")).toEqual({ a: "2", "db/password": "p" });
    await must("import repo --delete-secret db");
    expect(await valuesOf("orders/prod")).toEqual({ a: "2" });
  });

  it("survives Releases.replace", async () => {
    await withPassword("library");
    const releases = new Releases(kv, "library");
    const values = new Map([["a", Buffer.from("1")]]);
    await releases.replace(await releases.state(), values, { author: "ci" });
    expect(await valuesOf("library")).toEqual({ a: "1", "db/password": "hunter2" });
    await releases.replace(await releases.state(), values, { author: "ci", deleteSecrets: ["db"] });
    expect(await valuesOf("library")).toEqual({ a: "1" });
  });

  it("keeps the target's value in a promotion, and is copied only on request", async () => {
    await withPassword("prod");
    await must("draft staging db/host=b db/password=test", "publish staging");
    expect((await config("promote staging prod")).stderr).toContain("their values: db/password\n");
    const promoted = { "db/host": "b", "db/password": "hunter2" };
    expect(await valuesOf("prod")).toEqual(promoted);
    await must("secret staging token", "draft staging token=test", "publish staging");
    expect((await config("promote staging prod")).stderr).toContain("for these secrets: token");
    await must("promote staging prod --delete-secret token");
    expect(await valuesOf("prod")).toEqual(promoted);
    await must("promote staging prod --copy-secret token");
    expect(await valuesOf("prod")).toEqual({ ...promoted, token: "test" });
  });
});

it("merges repeated files as layers, in the order of the options", async () => {
  file("z-base.yaml", "db: {host: localhost, tls: true}\nzones: [a, b]");
  file("layers/prod.json", '{"db": {"host": "prod"}, "zones": ["c"]}');
  await must("publish layers --from z-base.yaml --from layers");
  expect(await valuesOf("layers")).toEqual({
    "db/host": "prod",
    "db/tls": "true",
    "zones/@0": "c",
  });
  const broken = await config(`publish layers --from z-base.yaml --from ${file("bad.json", "{")}`);
  expect(broken.stderr).toContain("bad.json: not JSON");
});

it.for([
  ["windows-1252", Buffer.from("price=5 \x80", "latin1"), "5 €"],
  ["utf-16le", Buffer.from("price=5", "utf16le"), "5"],
] as const)("reads a file in %s only with --encoding", async ([encoding, bytes, price]) => {
  const path = file(`${encoding}/${encoding}.properties`, bytes);
  for (const line of [`publish ${encoding} --from ${path}`, `import ${encoding}`]) {
    expect((await config(line)).stderr).toContain(`--encoding ${encoding}`);
    await must(`${line} --encoding ${encoding}`);
    expect(await valuesOf(encoding)).toEqual({ price });
  }
});

it("rejects --encoding for a file that it would garble, because it is UTF-8", async () => {
  const publish = (text: string): Promise<Finished> =>
    config(`publish garbled --encoding windows-1252 --from ${file("utf8.properties", text)}`);
  expect((await publish("price=5 €")).stderr).toContain("is UTF-8, not windows-1252");
  expect((await publish("price=5")).code).toBe(CliExit.ok);
});

it("stops reading a file at the limit", async () => {
  truncateSync(join(cwd, file("huge.yaml", "")), 2 ** 33);
  for (const line of ["publish huge --from huge.yaml", "list --user a --password-file huge.yaml"]) {
    expect((await config(line)).stderr).toMatch(/huge.yaml: .* larger than the limit of 128 MiB/u);
  }
});

it("compares two namespaces, and masks a key that either one marks", async () => {
  await withPassword("left");
  await must("draft right db/host=a db/password=other port=1", "publish right");
  await must("draft right port=2", "publish right --label zone=eu");
  expect((await config("diff right left")).stdout).toBe(
    "- db/password: ******\n+ db/password: ******\n- port: 1\n",
  );
  expect((await config("diff right left --reveal")).stdout).toContain("+ db/password: hunter2");
  expect((await config("diff left typo")).code).toBe(CliExit.notFound);
  expect((await config("diff left right 1")).code).toBe(CliExit.usage);
});

it("needs no rollback after a rolling publish that made no release", async () => {
  for (const pool of [1, 2]) {
    await must(`draft unwatched pool=${pool}`, "publish unwatched");
  }
  const publish = `publish unwatched --from ${file("unwatched.yaml", "pool: 3")} --rolling`;
  expect(await config(publish)).toMatchObject({
    code: CliExit.failed,
    stderr: expect.stringContaining("nothing was changed"),
  });
  expect(await valuesOf("unwatched")).toEqual({ pool: "2" });
});

it("takes back a release that has passed its rollout only by number", async () => {
  await must("draft passed pool=1", "publish passed");
  await using _settings = await connectSettings(cluster.endpoints, {
    namespace: "passed",
    schema: z.object({ pool: z.number() }),
    instance: { id: "one" },
  });
  await expect.poll(async () => (await config("who passed")).stdout).toContain("one");
  await must("draft passed pool=2", "publish passed --rolling --healthy-for 1ms");
  const publish = `publish passed --from ${file("passed.yaml", "pool: [")} --rolling`;
  expect((await config(publish)).code).not.toBe(CliExit.ok);
  expect(await config("rollback passed --yes")).toMatchObject({
    code: CliExit.usage,
    stderr: expect.stringContaining("pass the release number 1"),
  });
  expect(await valuesOf("passed")).toEqual({ pool: "2" });
  await must("rollback passed --dry-run", "rollback passed 1");
  expect(await valuesOf("passed")).toEqual({ pool: "1" });
});

it.for(["automatically", "by hand"])(
  "does not go further back after a rollout was taken back %s",
  async (how) => {
    const namespace = how.replace(" ", "-");
    for (const pool of [1, 2]) {
      await must(`draft ${namespace} pool=${pool}`, `publish ${namespace}`);
    }
    await using _settings = await connectSettings(cluster.endpoints, {
      namespace,
      schema: z.object({ pool: z.number() }),
      instance: { id: "one" },
      onProblem: () => {},
    });
    await expect.poll(async () => (await config(`who ${namespace}`)).stdout).toContain("one");
    if (how === "automatically") {
      await must(`draft ${namespace} pool=many`);
      expect((await config(`publish ${namespace} --rolling`)).code).toBe(CliExit.failed);
    } else {
      await must(`draft ${namespace} pool=3`, `publish ${namespace} --healthy-for 1h --detach`);
      await must(`rollback ${namespace}`);
    }
    expect(await config(`rollback ${namespace} --wait`)).toMatchObject({
      code: CliExit.ok,
      stdout: expect.stringContaining("release 2 for all\n"),
      stderr: expect.stringContaining("release 3 was already rolled back"),
    });
    expect(await valuesOf(namespace)).toEqual({ pool: "2" });
    await must(`rollback ${namespace} 1`);
    expect(await valuesOf(namespace)).toEqual({ pool: "1" });
  },
);
