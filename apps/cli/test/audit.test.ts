import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { readAudit } from "@dt/cluster/internal";
import { connect } from "@dt/mq";
import { RaftClient } from "@dt/raft";
import { startCluster } from "@dt/server";
import { until } from "@dt/test-kit";
import type { Command } from "commander";
import { scratchDirectory } from "@dt/test-kit/scratch";
import { afterAll, expect, it } from "vitest";
import { CliContext } from "../src/cli-context.ts";
import { createProgram } from "../src/program.ts";
import { dt } from "./run-dt.kit.ts";

/** In order: a command with its arguments, and its record as `action target detail`. */
const AUDITED: readonly (readonly [command: string, words: string, record: RegExp])[] = [
  ["config publish", "web --from web.yml", /^publish web release 1$/u],
  ["config import", ". --prefix repo", /^publish repo\/web release 1$/u],
  ["config promote", "web other", /^publish other release 1$/u],
  ["config canary", "web 1 --label a=b", /^canary web release 1 for .*"a":"b"/u],
  ["config rollback", "web", /^(?:rollback|promote) web release 1$/u],
  ["config secret", "web a", /^policy web no schema; secret keys: a$/u],
  ["config schema", "web schema.json", /^policy web a schema/u],
  ["config delete", "other --yes", /^delete other/u],
  ["mq topic create", "orders --partitions 1 --replicas 1", /^topic orders .*"partitions":1/u],
  ["mq topic alter", "orders --partitions 2", /^topic orders .*"partitions":2/u],
  [
    "mq topic trim",
    "orders --partition 1 --before 0",
    /^trim orders partition 1 before offset 0$/u,
  ],
  ["mq queue set", "orders mail --concurrency 2", /^queue orders mail .*"concurrency":2/u],
  ["mq queue pause", "orders mail", /^queue orders mail \{"isPaused":true\}$/u],
  ["mq queue resume", "orders mail", /^queue orders mail \{"isPaused":false\}$/u],
  [
    "mq job remove",
    "orders --at 0/1 --queue mail",
    /^delete-jobs orders removed the job "b" at 0\/1/u,
  ],
  [
    "mq job run",
    "orders a --queue mail",
    /^retry-jobs orders promoted the job "a" at 0\/0 of mail$/u,
  ],
  ["mq job abort", "orders c --queue mail", /^delete-jobs orders canceled the job .* of mail$/u],
  ["mq queue drain", "orders mail", /^delete-jobs orders drained the .* jobs of mail$/u],
  ["mq queue delete", "orders mail --yes", /^delete-jobs orders deleted the queue mail$/u],
  ["mq schedule set", "orders daily x --cron @daily", /^schedule orders set daily$/u],
  ["mq schedule pause", "orders daily", /^schedule orders pause daily$/u],
  ["mq schedule resume", "orders daily", /^schedule orders resume daily$/u],
  ["mq schedule remove", "orders daily", /^schedule orders remove daily$/u],
  ["mq group delete", "readers", /^delete-offsets readers deleted/u],
  ["mq topic delete", "orders --yes", /^delete-topic orders/u],
  ["auth grant", "dev read app", /^permissions roles\/dev .*app/u],
  ["auth revoke", "dev app", /^permissions roles\/dev (?!.*app)/u],
  ["auth user", "scram:a --add dev --force", /^permissions users\/.*dev/u],
  ["auth quota", "app --keys 5", /^permissions quota.*5/u],
  ["backup save", "all.backup", /^backup node 1/u],
  ["cluster drain", "1 --yes", /^drain node 1 started$/u],
];

const BEFORE: Readonly<Record<string, readonly string[]>> = {
  "mq queue set": ["a", "b", "c"].map(
    (id) => `mq job add orders x --queue mail --key k --id ${id} --delay 1h`,
  ),
  "mq group delete": ["mq seek readers orders --to earliest"],
};

/** These need more nodes, logins or failed jobs. The server's tests cover their actions. */
const AUDITED_ELSEWHERE = [
  "cluster add, cluster remove, cluster change, cluster replace, cluster recover, cluster balance",
  "cluster add-group, cluster remove-group, cluster set-replicas, cluster set-leader-zones, auth enable, auth disable",
  "cluster transfer, mq job retry, mq dead-letters retry",
];

const EXEMPT: Readonly<Record<string, string>> = {
  "changes nothing in a cluster":
    "kv get, kv list, kv tree, kv history, kv diff, kv watch, kv export, config list, config get, config export, config exec, " +
    "config diff, config rollout, config history, config who, mq topic list, mq topic describe, mq group list, mq group describe, " +
    "mq queue list, mq queue status, mq job get, mq job list, mq job result, mq dead-letters list, mq schedule list, mq tail, " +
    "cluster status, cluster nodes, cluster members, cluster groups, top, auth role, auth can-i, audit, service status, service sql, service export",
  "works on local files or processes":
    "dev, server, log verify, log dump, log repair, log adopt, log recover, backup verify, backup restore, " +
    "auth secret, auth token, completion, sim",
  "is the traffic of applications; writes below config/ are recorded":
    "kv put, kv del, kv cas, kv keep, kv rollback, kv txn, kv lock, kv elect, kv import, mq produce, mq consume, mq work, " +
    "mq seek, mq job add, service call, rpc replay, bench",
  "reaches no instance before a publish": "config draft",
  "is maintenance that the cluster also does automatically":
    "mq topic compact, cluster snapshot, cluster renew-witnesses",
};

const cwd = scratchDirectory(afterAll);
const cluster = await startCluster({ directory: join(cwd, ".data"), nodeCount: 1 });
const raft = new RaftClient({ endpoints: cluster.endpoints });
afterAll(async () => {
  await raft.close();
  await cluster.close();
});

function leavesOf(command: Command, path = ""): string[] {
  return command.commands.length === 0 || command.name() === "bench"
    ? [path.trim()]
    : command.commands.flatMap((each) => leavesOf(each, `${path} ${each.name()}`));
}

it("lists every command as audited or exempt", async () => {
  const { stdin, stdout, stderr } = process;
  const program = await createProgram([], new CliContext({ env: {}, cwd, stdin, stdout, stderr }));
  const listed = [...AUDITED.map(([name]) => name), ...AUDITED_ELSEWHERE, ...Object.values(EXEMPT)];
  expect(leavesOf(program).toSorted()).toEqual(listed.join(", ").split(", ").toSorted());
});

it("records each audited command", async () => {
  writeFileSync(join(cwd, "web.yml"), "a: 1");
  writeFileSync(join(cwd, "schema.json"), "{}");
  const env = { DT_ENDPOINTS: cluster.endpoints };
  const run = (line: string) => dt([...line.split(" "), "--timeout", "60000"], { cwd, env });
  await until("topics", async () => (await run("mq topic create ready --replicas 1")).code === 0);
  for (const [command, words, record] of AUDITED) {
    for (const line of BEFORE[command] ?? []) {
      await run(line);
    }
    const { stderr } = await run(`${command} ${words}`);
    const lines = async (): Promise<string[]> =>
      (await readAudit(raft, { limit: 5 })).map(
        ({ action, target, detail }) => `${action} ${target} ${detail}`,
      );
    await expect
      .poll(lines, { message: `${command}: ${stderr}` })
      .toContainEqual(expect.stringMatching(record));
  }
}, 600_000);

it("records no request that has changed nothing", async () => {
  await using mq = await connect(cluster.endpoints, { timeoutMs: 60_000 });
  await mq.createTopic("idle", { partitions: 1, replicas: 1 });
  const queue = mq.topic<string>("idle").queue("q");
  const gone = await queue.send("x", { id: "a" });
  await queue.remove(gone);
  for (const job of [gone, "a"]) {
    for (const action of ["remove", "retry", "runNow", "cancel"] as const) {
      expect(await queue[action](job)).toBe(false);
    }
  }
  await queue.drain();
  await mq.schedules("idle").remove("absent");
  await queue.pause();
  const details = async (): Promise<string[]> =>
    (await readAudit(raft, { target: "idle", limit: 20 }))
      .filter(({ action }) => action !== "topic")
      .map(({ detail }) => detail);
  await expect.poll(details).toEqual(['q {"isPaused":true}', 'removed the job "a" at 0/0 of q']);
});
