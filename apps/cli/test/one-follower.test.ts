// Runs every command that calls a cluster from outside its network, where only one follower is reachable.
import { AsyncLocalStorage } from "node:async_hooks";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { Socket, type TcpSocketConnectOpts } from "node:net";
import { join } from "node:path";
import { PassThrough, Readable, Writable } from "node:stream";
import { connect as connectMq } from "@dt/mq";
import { freePorts } from "@dt/raft/testing/internal";
import { makeScramSecret, parseScramSecret, RpcServer, scramAuth, scramCredentials } from "@dt/rpc";
import { startCluster, type ClusterNode } from "@dt/server";
import { defineService, serve } from "@dt/service";
import { STEADY, TIMEOUT_MS, until } from "@dt/test-kit";
import type { Command } from "commander";
import { scratchDirectory } from "@dt/test-kit/scratch";
import { afterAll, beforeEach, expect, test, vi } from "vitest";
import { CliContext } from "../src/cli-context.ts";
import { main } from "../src/main.ts";
import { createProgram } from "../src/program.ts";
import { dt, type Finished } from "./run-dt.kit.ts";

const cwd = scratchDirectory(afterAll);
const save = (name: string, text: string): string => {
  writeFileSync(join(cwd, name), text);
  return join(cwd, name);
};
const secret = await makeScramSecret("secret", { iterations: 4096 });
const cluster = await startCluster({
  directory: join(cwd, "cluster"),
  http: true,
  zones: 3,
  readyTimeoutMs: TIMEOUT_MS,
  settings: {
    auth: {
      usersFile: save("users", `root ${secret}\n`),
      self: { user: "root", passwordFile: save("password", "secret") },
      members: ["scram:root"],
      admins: ["scram:root"],
    },
  },
  connect: { auth: scramCredentials("root", "secret") },
});
afterAll(() => cluster.close());
const follower = cluster.node(3);
const addressOf = ({ host, port }: ClusterNode): string => `${host}:${port}`;

/** The commands run in this process. Their connections to any other node go to a closed port. */
const outside = new AsyncLocalStorage<true>();
const hiddenPorts = new Set<number>();
const [closedPort = 0] = await freePorts(1);
const connect = Reflect.get(Socket.prototype, "connect") as (...args: unknown[]) => Socket;
vi.spyOn(Socket.prototype, "connect").mockImplementation(function (
  this: Socket,
  ...args: unknown[]
) {
  const [options] = args.flat() as [TcpSocketConnectOpts];
  const isHidden =
    hiddenPorts.has(options.port) ||
    cluster.nodes.some((node) => node !== follower && node.port === options.port);
  if (outside.getStore() === true && isHidden) {
    options.port = closedPort;
  }
  return connect.apply(this, args);
});

const env = {
  PATH: process.env["PATH"],
  DT_ENDPOINTS: addressOf(follower),
  DT_USER: "root",
  DT_PASSWORD_FILE: "password",
};
const terminal = {
  env,
  cwd,
  stdin: Readable.from([]),
  stdout: new PassThrough(),
  stderr: new PassThrough(),
};
/** The commands that have run. */
const lines: string[] = [];

function attempt(line: string, variables: NodeJS.ProcessEnv = env): Promise<Finished> {
  lines.push(line);
  const [command = "", ...child] = line.split(" -- ");
  const argv = [...command.split(" "), "--timeout", String(TIMEOUT_MS)];
  return outside.run(true, () =>
    dt([...argv, ...child.flatMap((each) => ["--", each])], { cwd, env: variables }),
  );
}

/** Each command must succeed, and reach every node. Resolves with the last output. */
async function run(script: string, variables: NodeJS.ProcessEnv = env): Promise<string> {
  let output = "";
  for (const line of script.trim().split(/\n\s*/u)) {
    const { code, stdout, stderr } = await attempt(line, variables);
    expect.soft({ line, code, stderr }).toEqual({ line, code: 0, stderr });
    expect.soft(stdout + stderr, line).not.toMatch(/unreachable|DT_RPC_|no leader|not respond/u);
    output = stdout;
  }
  return output;
}

/** Runs a command that lasts until a signal. */
async function runUntil(line: string, isDone: () => Promise<boolean>): Promise<void> {
  const listeners = process.listenerCount("SIGHUP");
  const finished = attempt(line);
  await until(line, async () => process.listenerCount("SIGHUP") > listeners && (await isDone()));
  process.emit("SIGHUP", "SIGHUP");
  expect(await finished).toMatchObject({ code: 0 });
}

// A drained node leads no group, so every call of a leader needs a tunnel.
beforeEach(async () => void (await run("cluster drain 3 --yes")));

test("dt kv", async () => {
  save("app.json", '{"app": {"b": "2"}}');
  save("txn.json", '{"success": [{"op": "put", "key": "app/c", "value": "3"}]}');
  const { revision } = JSON.parse(await run("kv put app/a 1 -o json")) as { revision: number };
  await run(`
    kv keep --revisions 1000
    kv cas app/a 2 --expect-value 1
    kv import app.json --yes
    kv txn txn.json
    kv del app/c
    kv list app
    kv tree app
    kv history app/a
    kv diff ${revision}
    kv export -
    kv watch app/a --initial --limit 1
    kv lock mine -- true
    kv elect chief -- true
    kv rollback ${revision} app --yes`);
  expect(await run("kv get app/a")).toBe("1");
});

test("dt config", async () => {
  save("schema.json", '{"type": "object"}');
  mkdirSync(join(cwd, "repo"));
  save("repo/web.yml", "a: 1");
  await run(`
    config schema web schema.json
    config secret web token
    config draft web color=red
    config diff web
    config publish web --yes
    config draft web color=blue
    config publish web --yes --percent 50
    config canary web 2 --replace --percent 60 --yes
    config canary web --all --yes
    config promote web shop --yes
    config rollout web
    config rollback web 1 --yes
    config import repo --prefix repo --yes
    config list
    config history web
    config who web
    config export web --format json --no-cache
    config exec web --once --no-cache -- true
    config delete shop --yes`);
  expect(await run("config get web color")).toBe("red");
});

test("dt mq", async () => {
  await run(`
    mq topic create orders --partitions 3
    mq topic create users --cleanup compact
    mq topic alter orders --partitions 4
    mq topic list
    mq produce orders one two --partition 0
    mq topic trim orders --partition 0 --before 1
    mq topic describe orders
    mq produce users ann --key 1
    mq topic compact users
    mq topic delete users --yes
    mq consume orders --group billing --from earliest --count 1
    mq group list
    mq group describe billing
    mq seek billing orders --to earliest
    mq group delete billing
    mq schedule set orders yearly tick --cron @yearly
    mq schedule pause orders yearly
    mq schedule resume orders yearly
    mq schedule list orders
    mq schedule remove orders yearly
    backup save all.backup --messages all`);
  expect(await run("mq consume orders --from earliest")).toContain("two");
  // This command ends when its reader does.
  let tailed = "";
  const stdout = new Writable({
    write(chunk: Buffer, _, done) {
      tailed += chunk.toString();
      done(Object.assign(new Error("the reader has exited"), { code: "EPIPE" }));
    },
  }).on("error", () => {});
  lines.push("mq tail");
  await outside.run(true, () => main(["mq", "tail", "orders"], { ...terminal, stdout }));
  expect(tailed).toContain("two");
});

test("dt mq with jobs", async () => {
  await run(`
    mq topic create jobs
    mq topic create dead
    mq queue set jobs mail --concurrency 2
    mq queue pause jobs mail
    mq job add jobs x --queue mail --id a --delay 1h
    mq job add jobs x --queue mail --id b --delay 1h
    mq job add jobs x --queue mail --id c --delay 1h
    mq job add jobs x --queue mail --id d --delay 1h
    mq job abort jobs d --queue mail
    mq job get jobs a --queue mail
    mq job list jobs --queue mail
    mq job remove jobs b --queue mail
    mq job run jobs c --queue mail
    mq queue resume jobs mail`);
  const isDead = async (): Promise<boolean> =>
    (await run("mq consume dead --from earliest")) !== "";
  await runUntil("mq work jobs --queue mail --tries 1 --dead-letters dead -- false", isDead);
  await run(`
    mq dead-letters list dead
    mq job retry jobs c --queue mail
    mq dead-letters retry dead
    mq queue drain jobs mail`);
  const added = await run("mq job add jobs x --queue mail --keep-result -o json");
  const { partition, offset } = JSON.parse(added) as { partition: number; offset: number };
  const hasResult = async (): Promise<boolean> =>
    (await attempt(`mq job result jobs ${partition}/${offset} --queue mail`)).code === 0;
  await runUntil("mq work jobs --queue mail --results -- true", hasResult);
  await run(`
    mq queue list jobs
    mq queue status jobs mail
    mq queue delete jobs mail --yes`);
});

test("dt rpc replay", async () => {
  await run("mq topic create calls");
  await using mq = await connectMq(cluster.endpoints, { user: "root", password: "secret" });
  const value = readFileSync(
    new URL("../../test/released/b04252e8/calls.recording", import.meta.url),
  );
  await mq.producer({ timeoutMs: TIMEOUT_MS }).send("calls", { key: "monday", value });
  await using server = new RpcServer({
    auth: { mechanisms: [scramAuth(() => parseScramSecret(secret))] },
  });
  server.commands.on(256, (request, body, start, end) =>
    request.replyBytes(Buffer.from(`${body.toString("utf8", start, end)}!`)),
  );
  const [port = 0] = await freePorts(1);
  await server.listen({ host: "127.0.0.1", port });
  expect(await run(`rpc replay --topic calls --endpoint 127.0.0.1:${port}`)).toMatch(/equal +3/u);
});

test("dt auth and dt audit", async () => {
  await run(`
    auth grant dev read app
    auth user scram:bob --add dev --force
    auth role dev
    auth quota app --keys 100
    auth enable
    auth can-i read app --as scram:bob
    auth revoke dev app
    auth disable`);
  expect(await run("audit")).toContain("scram:bob");
});

test("dt cluster and dt top", async () => {
  const status = JSON.parse(await run("cluster status -o json")) as object;
  expect(status).toMatchObject({ nodes: [{ nodeId: 3, role: "follower" }, { role: "leader" }] });
  await run(`
    top --interval 100
    cluster snapshot
    cluster nodes
    cluster members
    cluster add-group --id 900 --replicas 2
    cluster renew-witnesses
    cluster groups`);
  expect((await attempt("cluster recover")).stderr).toContain("every group has its majority");
  const [fourth, fifth] = [await cluster.startJoining(), await cluster.startJoining()];
  const voters = [1, 2, 3, 4].map((id) => `--voter ${id}=${addressOf(cluster.node(id))}`);
  await run(`
    cluster set-replicas 3 --group 900 --yes
    cluster set-leader-zones a --group 900
    cluster remove-group 900 --yes
    cluster transfer 2
    cluster add 4=${addressOf(fourth)} --observer
    cluster change ${voters.join(" ")}
    cluster drain 3 --end
    cluster balance
    cluster replace 4 5=${addressOf(fifth)} --yes
    cluster remove 5 --yes`);
});

test("dt service", async () => {
  const Visits = defineService({
    name: "visits",
    database: "sqlite",
    migrations: ["CREATE TABLE visits (id INTEGER PRIMARY KEY)"],
    methods: ({ write }) => ({
      add: write((db) => void db.run`INSERT INTO visits DEFAULT VALUES`),
    }),
  });
  const ports = await freePorts(3);
  const members = ports.map((port) => `127.0.0.1:${port}`).join();
  await using stack = new AsyncDisposableStack();
  const nodes = await Promise.all(
    [1, 2, 3].map(async (nodeId) => {
      const dataDir = join(cwd, `visits-${nodeId}`);
      return stack.use(await serve(Visits, { members, nodeId, dataDir, group: STEADY }));
    }),
  );
  await Promise.all(nodes.map((each) => each.ready({ timeoutMs: TIMEOUT_MS })));
  const at = nodes.findIndex(({ node }) => node.raft.groups().every((group) => !group.isLeader));
  ports.filter((port) => port !== ports[at]).forEach((port) => hiddenPorts.add(port));
  const reachable = {
    ...env,
    DT_ENDPOINTS: `127.0.0.1:${ports[at]}`,
    DT_USER: undefined,
    DT_PASSWORD_FILE: undefined,
  };
  const script = `
    service call visits add
    service status
    service export visits visits.db
    service sql visits SELECT(SELECT(count(*))FROM(visits))+41`;
  expect(await run(script, reachable)).toContain("42");
});

test("the tests above run every command that has --endpoints", async () => {
  const namesOf = (command: Command, name: string): string[] => [
    ...(command.options.some(({ long }) => long === "--endpoints") ? [name] : []),
    ...command.commands.flatMap((child) => namesOf(child, `${name}${child.name()} `)),
  ];
  const names = namesOf(await createProgram(["kv"], new CliContext(terminal)), "");
  expect(names.filter((name) => !lines.some((line) => `${line} `.startsWith(name)))).toEqual([]);
});
