import { existsSync, globSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { freePorts } from "@dt/raft/testing/internal";
import { makeScramSecret } from "@dt/rpc";
import { defineService, reject, serve, serviceSecurity } from "@dt/service";
import { STEADY, TIMEOUT_MS, until } from "@dt/test-kit";
import { scratchDirectory } from "@dt/test-kit/scratch";
import { expect, test } from "vitest";
import * as z from "zod";
import { CliExit } from "../src/exit-code.ts";
import { Authority } from "./certificates.kit.ts";
import { dt, DtProcess } from "./run-dt.kit.ts";

const Seats = defineService({
  name: "seats",
  database: "sqlite",
  shards: 2,
  migrations: ["CREATE TABLE seats (seat INTEGER PRIMARY KEY, owner TEXT)"],
  methods: ({ write, read }) => ({
    book: write(z.int(), (db, seat, { caller }) => {
      if (db.run`INSERT OR IGNORE INTO seats VALUES (${seat}, ${caller})`.changes === 0) {
        throw reject("TAKEN", "choose another seat", { data: { seat } });
      }
      return caller;
    }),
    // It fails while seat 13 is booked.
    check: write(() => {}, {
      dueAt: (db) => db.get`SELECT json('{' || seat) FROM seats WHERE seat = 13` && null,
    }),
    free: write(z.int(), (db, seat) => void db.run`DELETE FROM seats WHERE seat = ${seat}`),
    count: read((db) => db.all`SELECT 1 FROM seats`.length),
  }),
});

test("with TLS and logins, users call a service, and only administrators inspect it within limits", async () => {
  const cwd = scratchDirectory();
  const authority = await Authority.create();
  const secret = await makeScramSecret("secret", { iterations: 4096 });
  writeFileSync(join(cwd, "ca"), authority.cert);
  writeFileSync(join(cwd, "password"), "secret");
  const security = serviceSecurity({
    tls: { ca: authority.cert, ...(await authority.issue("node-1")) },
    nodes: ["mtls:node-1"],
    admins: ["scram:admin"],
    users: `# A comment\nadmin ${secret}\nann ${secret}\n`,
  });
  const members = `127.0.0.1:${(await freePorts(1)).join()}`;
  await using node = await serve(Seats, {
    members,
    dataDir: join(cwd, "data"),
    security,
    logger: { debug() {}, info() {}, warn() {}, error() {} },
    group: STEADY,
  });
  await node.ready({ timeoutMs: TIMEOUT_MS });
  const flags = [
    "--endpoints",
    members,
    "--tls-ca",
    "ca",
    "--password-file",
    "password",
    "--timeout",
    String(TIMEOUT_MS),
  ];
  const run = (user: string, ...argv: string[]) => dt([...argv, ...flags, "--user", user], { cwd });
  const failure = async (user: string, ...argv: string[]): Promise<string> => {
    const { code, stderr } = await run(user, ...argv);
    return `${code} ${stderr}`;
  };
  const sql = (query: string): string[] => ["service", "sql", "seats", "--shard", "1", query];

  const watch = new DtProcess(
    ["service", "call", "seats", "count", "--shard", "1", "--watch", ...flags, "--user", "ann"],
    { cwd },
  );
  await until(
    () => `the first result: ${watch.stderr}`,
    () => watch.stdout === "0\n",
  );
  expect((await run("ann", "service", "call", "seats", "book", "1")).stdout).toBe('"scram:ann"\n');
  await until(() => watch.stdout === "0\n1\n");
  watch.kill("SIGINT");
  expect(await watch.exit).toBe(0);
  expect(await failure("ann", "service", "call", "seats", "book", "1")).toBe(
    '1 dt: TAKEN: choose another seat\n  data: {"seat":1}\n',
  );
  expect(await failure("ann", "service", "call", "seats", "book", "ann")).toMatch(
    /^2 .*must be JSON/u,
  );
  expect(await failure("ann", "service", "call", "seats", "close")).toMatch(
    /^2 .*not the name of a method/u,
  );
  for (const [hint, ...argv] of [
    ["denyKeyValue", "kv", "put", "a", "b"],
    ["denyKeyValue", "kv", "get", "a"],
    ["log in as an administrator", "service", "status"],
    ["log in as an administrator", ...sql("SELECT 1")],
  ]) {
    expect(await failure("ann", ...argv)).toMatch(new RegExp(`DT_RPC_DENIED.*${hint}`, "su"));
  }

  expect((await run("admin", "kv", "put", "a", "b")).code).toBe(0);
  const status = await run("admin", "service", "status");
  expect([status.code, status.stdout]).toEqual([
    0,
    expect.stringMatching(/seats +1 +3 +1 +leader +\d+ +1 of 1 +ok\n/u),
  ]);
  await run("ann", "service", "call", "seats", "book", "13");
  await expect
    .poll(() => run("admin", "service", "status"))
    .toMatchObject({
      code: CliExit.failed,
      stdout: expect.stringContaining("timer check: its dueAt failed: malformed JSON") as unknown,
    });
  await run("ann", "service", "call", "seats", "free", "13");
  await expect.poll(() => run("admin", "service", "status")).toMatchObject({ code: 0 });
  expect((await run("admin", "service", "status", "other")).code).toBe(CliExit.notFound);
  const query = sql("SELECT *, 9223372036854775807 AS seat, x'00ff' AS b, NULL AS n FROM seats");
  expect(JSON.parse((await run("admin", ...query, "-o", "json")).stdout)).toEqual({
    columns: ["seat", "owner", "seat", "b", "n"],
    rows: [[1, "scram:ann", "9223372036854775807", "x'00ff'", null]],
  });
  expect(await failure("admin", "service", "sql", "seats", "SELECT 1")).toContain(
    "DT_SERVICE_SHARD",
  );
  for (const argv of [
    ["call", "seats", "count"],
    ["sql", "seats", "SELECT 1"],
  ]) {
    const inGroup = (group: string) => ["service", ...argv, "--shard", "0", "--group", group];
    expect(await failure("admin", ...inGroup("3"))).toContain("seats has the groupId 2, not 3");
    const missing = [...inGroup("9"), ...flags.with(-1, "2000"), "--user", "admin"];
    await expect.poll(async () => (await dt(missing, { cwd })).stderr).toContain("--group");
  }
  expect(await failure("admin", ...sql("SELECT missing"))).not.toContain("leader:");
  expect((await run("admin", ...sql("PRAGMA integrity_check"))).stdout).toMatch(/^ok$/mu);
  const save = ["service", "export", "seats", "--shard", "1", "seats.db"];
  expect(await failure("ann", ...save)).toContain("DT_RPC_DENIED");
  expect(globSync("seats.db*", { cwd })).toEqual([]);
  expect(await run("admin", ...save)).toMatchObject({ code: 0 });
  expect(await failure("admin", ...save)).toContain("seats.db already exists");
  using exported = new DatabaseSync(join(cwd, "seats.db"));
  expect(exported.prepare("SELECT name, owner FROM sqlite_schema, seats").all()).toEqual([
    { name: "seats", owner: "scram:ann" },
  ]);
  const copy = join(cwd, "copy.db");
  for (const text of [
    "DELETE FROM seats RETURNING seat",
    `VACUUM INTO '${copy}'`,
    `ATTACH '${copy}' AS other`,
    "PRAGMA query_only = OFF",
    "SELECT * FROM _dt_raft",
    "SELECT 1; SELECT 2",
  ]) {
    expect(await failure("admin", ...sql(text))).toMatch(/DT_SERVICE_SQL.*dt service call/su);
  }
  expect(existsSync(copy)).toBe(false);
  const endless = "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n)";
  expect(await failure("admin", ...sql(`${endless} SELECT zeroblob(100000) FROM n`))).toContain(
    "DT_SERVICE_LIMIT: the result exceeds 4 MiB",
  );
  const slow = failure("admin", ...sql(`${endless} SELECT count(*) FROM n`));
  expect((await run("ann", "service", "call", "seats", "count", "--shard", "1")).stdout).toBe(
    "1\n",
  );
  expect(await slow).toContain("DT_SERVICE_LIMIT: the query exceeds 5 seconds");
});
