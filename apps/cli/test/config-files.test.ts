import { mkdirSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { connect, Releases } from "@dt/kv";
import { startCluster } from "@dt/server";
import { scratchDirectory } from "@dt/test-kit/scratch";
import { afterAll, describe, expect, it } from "vitest";
import { dt, DtProcess, type Finished } from "./run-dt.kit.ts";

const cwd = scratchDirectory(afterAll);
const cluster = await startCluster({ directory: join(cwd, "data"), nodeCount: 1, http: true });
afterAll(() => cluster.close());
const env = { DT_ENDPOINTS: cluster.endpoints };

function config(line: string, stdin = ""): Promise<Finished> {
  return dt(["config", ...line.split(" ")], { cwd, env, stdin });
}

function write(directory: string, files: Record<string, string>): void {
  for (const [name, text] of Object.entries(files)) {
    const path = join(cwd, directory, name);
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, text);
  }
}

/** Publishes a directory with these files. */
function publish(line: string, files: Record<string, string>): Promise<Finished> {
  const [namespace = ""] = line.split(" ");
  write(namespace, files);
  return config(`publish ${line} --from ${namespace}`);
}

/** Returns the properties of a Spring application, for which the first source wins. */
async function spring(path: string): Promise<object> {
  const response = await fetch(`http://127.0.0.1:${cluster.nodes[0]?.httpPort}/v1/spring/${path}`);
  expect(response.status).toBe(200);
  const { propertySources } = (await response.json()) as { propertySources: { source: object }[] };
  return Object.assign({}, ...propertySources.map(({ source }) => source).toReversed()) as object;
}

it("names the edits of another author that a draft command replaces", async () => {
  const draft = async (line: string): Promise<string[]> =>
    (await config(`draft shared ${line}`)).stderr.match(/(?<=unpublished edits by ).*/gu) ?? [];
  await draft("a=1 b=1 c/d=1 --author ann");
  expect(await draft("a=2 --author ann")).toEqual([]);
  expect(await draft("e=1 --author bob")).toEqual([]);
  expect(await draft("a=3 --delete c --author bob")).toEqual(["ann: c/d, a"]);
  expect(await draft("--discard --author bob")).toEqual(["ann: b"]);
});

it("reports the release of a namespace that is given with a slash", async () => {
  const { stdout } = await config("publish /slash --from - -o json", "a: 1");
  expect(JSON.parse(stdout)).toMatchObject({ release: 1 });
});

describe("Spring profiles", () => {
  const SHOP = `db: {url: memory}
---
spring.config.activate.on-profile: prod
db: {url: prod, password: hunter2}
---
spring: {profiles: "test, ci", main: {banner: off}}
db: {wipe: true}
---
spring: {config: {activate: {onProfile: "!prod & !test"}}}
debug: true
---
pool: 5
`;

  it("serves each document only to its profiles", async () => {
    await config("secret shop db/password");
    const { stdout } = await publish("shop", { "shop.yml": SHOP });
    expect(stdout).toContain("shop/prod: published release 1");
    expect(stdout).not.toContain("hunter2");
    expect(await spring("shop/prod/main")).toEqual({
      "db.url": "prod",
      "db.password": "hunter2",
      pool: 5,
    });
    expect(await spring("shop/test")).toEqual({
      "db.url": "memory",
      "db.wipe": true,
      "spring.main.banner": "off",
      pool: 5,
    });
    expect(await spring("shop/ci")).toMatchObject({ "db.wipe": true, debug: true });
    expect(JSON.parse((await config("publish shop --from shop -o json")).stdout)).toMatchObject({
      release: null,
      profiles: ["prod", "test", "ci", "!prod&!test"].map((name) => ({
        namespace: `shop/${name}`,
        release: null,
      })),
    });
    const { stderr } = await publish("shop", { "shop.yml": SHOP.replace("test, ci", "test") });
    expect(stderr).toContain("keep their releases: shop/ci");
  });

  it("splits properties documents and profile files", async () => {
    await publish("cart", {
      "application.properties":
        "a=base\r\n#---\r\nspring.config.activate.on-profile=prod\r\na=prod\r\n",
      "application-test.yml": "a: test\n---\nspring.config.activate.on-profile: eu\nb: both",
      "cart-eu.properties": "c=eu",
    });
    expect(await spring("cart/default")).toEqual({ a: "base" });
    expect(await spring("cart/prod,eu")).toEqual({ a: "prod", c: "eu" });
    expect(await spring("cart/test,eu")).toMatchObject({ a: "test", b: "both" });
  });

  it("lets the later document win, in whatever order the profiles are requested", async () => {
    const documents = ["a: us\nl: [1, 2]\nb: prod", "a: eu\nl: [3]", "a: test"];
    const text = ["prod", "prod & eu", "test"]
      .map((profile, i) => `spring.profiles: ${profile}\n${documents[i]}`)
      .join("\n---\n");
    await publish("order", { "application.yml": `a: local\n---\n${text}\n---\nb: last` });
    expect(await spring("order/prod")).toEqual({ a: "us", "l[0]": 1, "l[1]": 2, b: "last" });
    const both = await spring("order/eu,prod");
    expect([both, "l[1]" in both]).toMatchObject([{ a: "eu", "l[0]": 3 }, false]);
    expect(await spring("order/test,prod,draft")).toMatchObject({ a: "test" });
    expect((await publish("order", {})).stdout).not.toContain("published release");
    const { stderr } = await publish("order", { "application.yml": "a: local" });
    expect(stderr).toContain("keep their releases: order/prod");
  });

  it("serves the later of two spellings", async () => {
    const text = "a.b: 1\na: {b: 2}\nc: {d: 1, l: [1, 2]}\nc.d: 2\nc.l[0]: 3\ne.f: 1\ne: {f: 1}";
    await config("publish spellings --from -", text);
    expect(await spring("spellings/default")).toEqual({
      "a.b": 2,
      "c.d": 2,
      "c.l[0]": 3,
      "c.l[1]": 2,
      "e.f": 1,
    });
  });

  it("serves the spelling that was edited last", async () => {
    await publish("edited", { "a.properties": "db.pool=a\nl[0]=x\nl[1]=y" });
    for (const [edit, pool] of [
      ["db/pool=b l/@0=z", "b"],
      ["db.pool=a", "a"],
      ["db.pool=c db/pool=d", "d"],
      ["other=1", "d"],
      ["--delete db", "c"],
    ]) {
      await config(`draft edited ${edit}`);
      await config("publish edited");
      expect(await spring("edited/default")).toMatchObject({
        "db.pool": pool,
        "l[0]": "z",
        "l[1]": "y",
      });
    }
  });

  it("warns of an edit in another spelling", async () => {
    await publish("spelled", { "a.properties": "api.secret-key=a" });
    const { stderr } = await config("draft spelled api/secretKey=b");
    expect(stderr).toContain("dt: warning: api/secretKey is another spelling of api.secret-key");
  });

  it("serves no other application's file to one that was named or published", async () => {
    write("apart", { "web.yml": "db: web", "web-admin.yml": "db: admin", "pay-prod.yml": "x: 1" });
    await config("import apart --prefix apart --application web --application web-admin");
    await config("import apart --prefix named");
    await config("import apart --prefix named --application pay-prod");
    await expect(spring("pay/prod/named")).rejects.toThrow("404");
    await config("publish apart/pay --from -", "db: own");
    await config("publish apart/foo-bar --from -", "a: 1");
    expect(await spring("web/admin/apart")).toEqual({ db: "web" });
    expect(await spring("pay/prod/apart")).toEqual({ db: "own" });
    await expect(spring("foo/default/apart")).rejects.toThrow("404");
  });

  it("settles a name in an import, but not in a promotion of unchanged values", async () => {
    write("settle", { "pay-eu.yml": "x: 1" });
    await config("import settle --prefix from --application pay-eu");
    await config("import settle --prefix to");
    expect(await config("promote from/pay-eu to/pay-eu --rolling")).toMatchObject({
      code: 0,
      stdout: expect.stringContaining("nothing to publish"),
    });
    const { stdout } = await config("import settle --prefix to --application pay-eu --dry-run");
    expect(stdout).toContain("to/pay-eu: nothing was published");
  });

  it("splits a directory after one of its profile files was published alone", async () => {
    write("alone", { "application-prod.yml": "a: prod" });
    await config("publish alone --from alone/application-prod.yml");
    await publish("alone", { "application.yml": "a: local" });
    expect(await spring("alone/prod")).toEqual({ a: "prod" });
    expect(await spring("alone/default")).toEqual({ a: "local" });
  });

  it("lets YAML override a properties file of the same name only on request", async () => {
    const { code, stderr } = await publish("twins", {
      "a.properties": "port=1",
      "application.properties": "db.pool=1\nname=a",
      "application.yml": "db: {pool: 2}\nport: 2\nname: a",
    });
    expect([code, stderr.match(/\S+: \S+ would override \S+/gu)]).toEqual([
      2,
      ["db.pool: twins/application.yml would override twins/application.properties,"],
    ]);
    for (const [extension, pool] of Object.entries({ properties: "1", yml: "2" })) {
      await config(`publish twins --from twins --from twins/application.${extension}`);
      const served = (await spring("twins/default")) as Record<string, unknown>;
      expect(String(served["db.pool"])).toBe(pool);
    }
  });

  it("rejects layers that give two spellings of a property different values", async () => {
    write("relaxed", {
      "pool.yml": "db: {max-size: 1, min-size: 1, all-hosts: [a, b]}\nlog: {a.Cart: info}",
      "pool.properties": "db.maxSize=2\ndb.minSize=1\ndb.allHosts[0]=a\nlog.a.cart=warn",
    });
    for (const line of [
      "import relaxed",
      "publish pool --from relaxed/pool.yml --from relaxed/pool.properties",
    ]) {
      const { code, stderr } = await config(line);
      expect([code, stderr.match(/\S+(?=, so neither)/gu)?.toSorted()]).toEqual([
        2,
        ["db.all-hosts", "db.max-size"],
      ]);
    }
    await expect(spring("pool/default")).rejects.toThrow("404");
    // Spring itself ranks the sources of two namespaces.
    await config("publish ranked --from -", "other: 1");
    const files = { "application.yml": "max-size: 1", "application-prod.yml": "maxSize: 2" };
    expect((await publish("ranked", files)).code).toBe(0);
  });

  it("rejects two spellings in any format, and in namespaces that Spring would rank differently", async () => {
    write("mixed", { "a.yml": "max-size: 1", "b.json": '{"maxSize": 2}' });
    write("misranked", {
      "application.yml": "spring.config.activate.on-profile: prod\nmax-size: 1",
      "cart.yml": "maxSize: 2",
    });
    for (const line of ["publish mixed --from mixed", "import misranked --prefix misranked"]) {
      expect(await config(line)).toMatchObject({
        code: 2,
        stderr: expect.stringContaining("use one spelling"),
      });
    }
  });

  it("serves an imported file for every application and profile that its name can mean", async () => {
    write("names", {
      "orders-dev.yml": "db: dev",
      "orders-prod.yml": "db: prod\nold: 1\n---\nspring.profiles: eu\ndb: eu",
      "orders-prod-us.yml": "db: us",
      "user.yml": "user: 1",
      "user-api.yml": "db: api\nport: 1\n---\nspring.profiles: eu\nport: 2",
      "user-api-test.yml": "db: test",
      "user-jobs-test.yml": "db: jobs",
    });
    expect((await config("import names --prefix names")).stderr).toMatch(
      /orders-prod, .*user\/api, .*--application/u,
    );
    await config("draft names/orders-dev edited=1");
    await config("publish names/orders-dev");
    await config("publish names/orders-admin --from -", "unrelated: 1");
    for (const [path, expected] of Object.entries({
      "orders/default": {},
      "orders/dev,admin": { db: "dev", edited: 1 },
      "orders/prod,dev": { db: "dev", edited: 1, old: 1 },
      "orders/prod,us": { db: "prod", old: 1 },
      "orders/prod,eu": { db: "eu", old: 1 },
      "orders/prod-us": { db: "us" },
      "user/history": { user: 1 },
      "user-api/history": { db: "api", port: 1 },
      "user-api/test,eu": { db: "test", port: 2, "spring.config.activate.on-profile": "(eu)" },
      "user-jobs/default": {},
      "user-history,user/default": { user: 1 },
    })) {
      expect([path, await spring(`${path}/names`)]).toEqual([path, expected]);
    }
    write("names", { "orders-prod.yml": "db: new" });
    const { stderr } = await config(
      "import names --prefix names --application orders --application user",
    );
    expect(stderr).not.toContain("ambiguous");
    expect(await spring("orders/prod/names")).toEqual({ db: "new" });
  });

  it("prints the application's result last", async () => {
    await publish("last", { "application.yml": "a: 1", "application-prod.yml": "b: 1" });
    expect((await publish("last", { "application.yml": "a: 2" })).stdout).toMatch(
      /\nlast\/prod: nothing to publish.*\nlast: published release 2 for all instances\n$/u,
    );
  });

  it("masks a key in the profiles that were published before it became secret", async () => {
    await publish("late", {
      "application.yml": "db: {password: a}",
      "application-prod.properties": "db.password=hunter2",
    });
    await config("secret late db/password");
    expect((await config("get late/prod")).stderr).toContain("db.password is secret");
    await config("draft late/new db/password=hunter3");
    expect((await config("diff late/new")).stdout).toBe("+ db/password: ******\n");
    // The copy is for logins that may not read the parent.
    await config("delete late --yes");
    expect((await config("secret late/prod")).stdout).toBe("db/password\n");
  });

  it("imports a repository with Spring's precedence between its files", async () => {
    const files = {
      "application.yml":
        "a: shared\nb: shared\n---\nspring.config.activate.on-profile: docker\na: docker\nb: docker",
      "application-prod.yml": "c: shared-prod\nd: shared-prod",
      "order-service.yml": "a: own\nc: own\ne: yml\nkey: '{cipher}AQ'",
      "order-service.properties": "e=properties",
      "order-service-prod.yml": "d: own-prod",
      "order-service-prod-eu.yml": "d: eu",
      "bills-docker.yaml": "b: bills",
      "notes.json": "{}",
    };
    mkdirSync(join(cwd, "repo"));
    Object.entries(files).forEach(([name, text]) => writeFileSync(join(cwd, "repo", name), text));
    const { stderr } = await config("import repo --prefix stage");
    expect(stderr).toMatch(/skipped.*notes\.json[^]*order-service: key is a \{cipher\} value/u);
    expect(await spring("order-service/prod,docker/stage")).toEqual({
      a: "own",
      b: "docker",
      c: "shared-prod",
      d: "own-prod",
      e: "properties",
      key: "{cipher}AQ",
    });
    expect(await spring("order-service/prod-eu/stage")).toMatchObject({ c: "own", d: "eu" });
    expect(await spring("bills/docker/stage")).toEqual({ a: "docker", b: "bills" });
    expect((await config("import repo --prefix stage")).stdout).not.toContain("published release");
    const { stdout } = await config("import repo --application bills-docker --dry-run");
    expect(stdout).toContain("bills-docker: nothing was published");
  });

  it("imports a file whose settings are commented out, unless all files are empty", async () => {
    const load = (name: string, text: string): Promise<Finished> => {
      writeFileSync(join(cwd, "emptied", name), text);
      return config("import emptied --prefix emptied");
    };
    mkdirSync(join(cwd, "emptied"));
    await load("web.yml", "debug: false");
    await load("web-prod.yml", "debug: true");
    await load("web-prod.yml", "# debug: true");
    expect((await load("web.yml", "")).stderr).toContain("no documents found");
    expect(await spring("web/prod/emptied")).toEqual({ debug: false });
  });

  it("imports the settings of a section that a later document leaves empty", async () => {
    mkdirSync(join(cwd, "sections"));
    writeFileSync(join(cwd, "sections/web.yaml"), "db: {pool: {size: 1}}\nname: a");
    writeFileSync(join(cwd, "sections/web.yml"), "log: {level: 2}\n---\nlog:\nname:\ndb:\n  pool:");
    await config("import sections --prefix sections");
    expect(await spring("web/default/sections")).toEqual({
      "db.pool.size": 1,
      "log.level": 2,
      name: "",
    });
  });

  it("merges other files, and everything with --no-profiles", async () => {
    const { stderr } = await publish("plain", { "plain.yml": "a: 1", "plain-db.yml": "b: 2" });
    expect(stderr).toMatch(/--profiles .* all instances get the values of db/u);
    expect(await spring("plain/default")).toEqual({ a: 1, b: 2 });
    await publish("merged --no-profiles", {
      "application.yml": "a: 1",
      "application-db.yml": "b: 2",
    });
    expect(await spring("merged/default")).toEqual({ a: 1, b: 2 });
    await config("publish own/prod --from -", "spring.profiles: prod\na: 1");
    expect(await spring("own/prod")).toEqual({ a: 1 });
  });

  it.each([
    "on-profile: a & b | c",
    "on-profile: draft",
    "on-profile: a/b",
    "on-cloud-platform: kubernetes",
  ])("publishes nothing for %s", async (condition) => {
    const { code } = await config(
      "publish wrong --from -",
      `a: 1\n---\nspring.config.activate.${condition}\na: 2`,
    );
    expect([code === 0, (await config("get wrong")).code]).toEqual([false, 3]);
  });
});

describe("a namespace whose release merges its profiles", () => {
  const json = async (namespace: string): Promise<unknown> =>
    JSON.parse((await config(`export ${namespace} --format json`)).stdout);
  const FILES = { "application.yml": "a: 1", "application-db.yml": "host: h\npool: 1" };

  it("stays merged until --profiles splits it", async () => {
    await publish("old --no-profiles", FILES);
    const { stderr } = await publish("old", { "application-db.yml": "host: h\npool: 2" });
    expect(stderr).toContain("the profiles are merged");
    expect(await json("old")).toEqual({ a: 1, host: "h", pool: 2 });
    await publish("old --profiles", {});
    await publish("old", { "application.yml": "a: 2" });
    expect([await json("old"), await json("old/db")]).toEqual([{ a: 2 }, { host: "h", pool: 2 }]);
  });

  it("keeps the values of merged documents", async () => {
    const text = "a: 1\n---\nspring.profiles: prod\na: 2\n";
    await config("publish old-documents --no-profiles --from -", text);
    await config("publish old-documents --from -", `${text}b: 3`);
    expect(await json("old-documents")).toMatchObject({ a: 2, b: 3 });
  });

  /** Publishes the merged files without a record of how they were read, as 0.4.0 did. */
  async function publishUnrecorded(namespace: string): Promise<void> {
    await publish(`${namespace} --no-profiles`, FILES);
    await using kv = await connect(cluster.endpoints, { timeoutMs: 60_000 });
    const releases = new Releases(kv, namespace);
    const seen = await releases.state();
    await releases.replace(seen, seen.values, { author: "test" });
  }

  it("stays merged through an edit and a promotion, but does not take in a new profile", async () => {
    await publish("kept --no-profiles", FILES);
    await config("draft kept a=2");
    await config("publish kept");
    await config("promote kept copy");
    await publish("copy", { ...FILES, "application-db.yml": "new: 1" });
    expect(await json("copy")).toEqual({ a: 1, new: 1 });
    expect((await publish("copy", { "application-prod.yml": "b: 1" })).code).toBe(2);
  });

  it("is not confused with one whose keys move into its first profile files", async () => {
    await publish("first", { "application.yml": "a: 1\ndb: prod" });
    await publish("first", {
      "application.yml": "a: 1",
      "application-dev.yml": "db: dev",
      "application-prod.yml": "db: prod",
    });
    expect(await spring("first/dev")).toEqual({ a: 1, db: "dev" });
  });

  it("needs a flag in a script and asks a terminal if the release has no record", async () => {
    await publishUnrecorded("asked");
    const { code, stderr } = await publish("asked", { "application.yml": "a: 2" });
    expect(stderr).toMatch(/may merge the profiles db; pass --profiles .* --no-profiles/u);
    expect([code, await json("asked")]).toEqual([2, { a: 1, host: "h", pool: 1 }]);
    const reply = (stdin: string): Promise<Finished> =>
      dt("config publish asked --from asked --dry-run".split(" "), {
        cwd,
        env,
        stdin,
        isTerminal: true,
        canAsk: true,
      });
    expect((await reply("y\n")).stdout).toContain("asked/db:");
    expect((await reply("n\n")).stdout).not.toContain("asked/db:");
    expect((await reply("\n")).code).toBe(2);
  });

  it("asks for a flag if a split would remove keys", async () => {
    await publishUnrecorded("unclear");
    const { code, stderr } = await publish("unclear", { "application-db.yml": "host: h\nnew: 1" });
    expect([code, await json("unclear")]).toEqual([2, { a: 1, host: "h", pool: 1 }]);
    expect(stderr).toMatch(/--profiles .* --no-profiles/u);
  });

  it("gives a first profile its namespace, and names the keys that move", async () => {
    await config("publish grown --from -", "a: 1\nb: 2");
    const { stderr } = await config(
      "publish grown --from -",
      "a: 1\n---\nspring.profiles: prod\nb: 2",
    );
    expect(stderr).toContain("these keys move from grown to its profiles: b");
    expect(await json("grown/prod")).toEqual({ b: 2 });
  });
});

it("keeps the type that a property has in the current release", async () => {
  const json = async (): Promise<unknown> =>
    JSON.parse((await config("export typed --format json")).stdout);
  await config("publish typed --from -", 'on: false\nport: 80\nzip: "80"\nlimit: none');
  const text = "on=true\nport=81\nzip=81\nlimit=5\nadded=1\n";
  await publish("typed", { "a.properties": text });
  const expected = { on: true, port: 81, zip: "81", limit: "5", added: "1" };
  expect(await json()).toEqual(expected);
  await publish("typed --property-types infer", { "a.properties": `${text}more=2` });
  expect(await json()).toEqual({ ...expected, more: 2 });
});

it("rejects two keys with one name only if an instance reads that format", async () => {
  const url = `http://127.0.0.1:${cluster.nodes[0]?.httpPort}/v1/config`;
  const text = "sign-in: 1\nsign_in: 2";
  await config("publish similar --from -", "sign-in: 1");
  await fetch(`${url}/similar?id=a`);
  expect(await config("publish similar --from -", text)).toMatchObject({
    code: 0,
    stderr: expect.stringContaining("warning: the release cannot be read as env"),
  });
  await config("rollback similar");
  await fetch(`${url}/similar?id=b&format=env`);
  expect(await config("publish similar --from -", text)).toMatchObject({
    code: 1,
    stderr: expect.stringContaining("the instance b reads that format"),
  });
  await config("publish similar-exec --from -", "sign-in: 1");
  const command = new DtProcess(
    "config exec similar-exec --id c --no-cache -- sleep 600".split(" "),
    { cwd, env },
  );
  await expect.poll(async () => (await config("who similar-exec")).stdout).toMatch(/^c /mu);
  expect((await config("publish similar-exec --from -", text)).stderr).toContain(
    "instance c reads",
  );
  command.kill("SIGTERM");
});

it("rejects the losses that --format-check names, and warns of the others", async () => {
  await publish("formats", { "a.properties": "db.pool=10" });
  await config("draft formats db-pool=20");
  expect(await config("publish formats --format-check collisions")).toMatchObject({
    code: 1,
    stderr: expect.stringContaining("both become DB_POOL"),
  });
  expect(await spring("formats/default")).toEqual({ "db.pool": "10" });
  await config("draft formats --discard");
  await config("draft formats path=/x");
  expect((await config("publish formats --format-check strict")).code).toBe(1);
  expect(await config("publish formats")).toMatchObject({
    code: 0,
    stderr: expect.stringContaining("PATH is reserved"),
  });
  await config("draft formats db-pool=20");
  expect((await config("publish formats --format-check warn")).code).toBe(0);
});

it("keeps a property as text, unless the schema requires another type", async () => {
  const text = 'a=null\nb=[]\nc="1"\nd=80\ne=true\n';
  await publish("text", { "a.properties": text });
  expect((await config("export text --format properties")).stdout).toBe(text);
  const json = async (): Promise<unknown> =>
    JSON.parse((await config("export text --format json")).stdout);
  expect(await json()).toEqual({ a: "null", b: "[]", c: '"1"', d: "80", e: "true" });
  await config(
    "schema text -",
    '{"properties": {"d": {"type": "integer"}, "e": {"type": "boolean"}}}',
  );
  expect(await json()).toMatchObject({ a: "null", d: 80, e: true });
});

it("rejects an env file that would not override an earlier file", async () => {
  const { code, stderr } = await publish("ignored", {
    "a.yaml": "db: {host: a, pool: 1, user: '${DB_USER:me}'}\nhosts: [a]\nmaxSize: 1",
    "b.env": "MAX_SIZE=2\nDB_HOST=b\nDB_POOL=1\nDB_USER=b\nHOSTS_0=b\nOTHER=b",
  });
  expect([code, stderr.match(/(?<=would not override )\S+/gu)]).toEqual([
    2,
    ["maxSize", "db.host", "hosts[0]"],
  ]);
});

it("gives a command the variables as its files spell them", async () => {
  await publish("vars", {
    "a.env": "TF_VAR_region=eu\nno_proxy=a\nNO_PROXY=b\npath=/x\nDRIVER=null\nnode.name=n",
    "b.yaml": 'blank:\nword: "null"',
  });
  await config("draft vars TF_VAR_region=us");
  await config("publish vars");
  expect((await config("export vars --format env")).stdout.split("\n").toSorted()).toEqual([
    "",
    "BLANK=",
    "DRIVER=null",
    "NODE_NAME=n",
    "NO_PROXY=b",
    "TF_VAR_REGION=us",
    "TF_VAR_region=us",
    "WORD=null",
    "no_proxy=a",
    "path=/x",
  ]);
  const words = "config exec vars --once -- printenv node.name TF_VAR_region".split(" ");
  expect((await new DtProcess(words, { cwd, env }).finished()).stdout).toBe("n\nus\n");
});
