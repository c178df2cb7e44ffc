import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { GroupRow } from "@dt/cluster";
import { makeScramSecret } from "@dt/rpc";
import type { Cluster, ClusterNode } from "@dt/server";
import { prepareCluster } from "@dt/server/internal";
import { until } from "@dt/test-kit";
import { scratchDirectory } from "@dt/test-kit/scratch";
import { afterAll, beforeAll, expect, it } from "vitest";
import { parse } from "yaml";
import { CliExit } from "../src/exit-code.ts";
import { dt as run } from "./run-dt.kit.ts";
import { QUICK } from "./cluster.kit.ts";

const directory = scratchDirectory(afterAll);
const RIGHT = join(directory, "node.password");
const WRONG = join(directory, "old.password");
let cluster: Cluster;
let rejected: ClusterNode;

function replaceInConfig({ configFile }: ClusterNode, text: string, by: string): void {
  writeFileSync(configFile, readFileSync(configFile, "utf8").replace(text, by));
}

beforeAll(async () => {
  const users = join(directory, "users");
  const secret = await makeScramSecret("between nodes", { iterations: 4096 });
  writeFileSync(users, `node ${secret}\n`);
  writeFileSync(RIGHT, "between nodes\n");
  writeFileSync(WRONG, "before it was changed\n");
  const self = { user: "node", passwordFile: RIGHT };
  cluster = await prepareCluster({
    directory: join(directory, "cluster"),
    nodeCount: 3,
    settings: {
      ...QUICK,
      auth: {
        usersFile: users,
        anonymous: true,
        self,
        members: ["scram:node"],
        admins: ["scram:node"],
      },
    },
  });
  rejected = cluster.nodes[2] as ClusterNode;
});

afterAll(() => cluster.close());

/** Polls `dt cluster status` until it succeeds and its output contains all `texts`. Returns the output. */
function statusWith(...texts: readonly string[]): Promise<string> {
  let output = "";
  return until(
    () => `the status; the last one was:\n${output}`,
    async () => {
      const { code, stdout } = await run(["cluster", "status"], {
        cwd: directory,
        env: { DT_ENDPOINTS: cluster.endpoints },
      });
      output = stdout;
      return code === CliExit.ok && texts.every((text) => stdout.includes(text)) && stdout;
    },
  );
}

it("dt cluster status shows a node whose login is rejected", async () => {
  replaceInConfig(rejected, RIGHT, WRONG);
  await cluster.start();
  const line = "node 3 has no connection to node 1, node 2: DT_RPC_UNAUTHENTICATED";
  expect(await statusWith(line)).toContain(`\n${line}`);
  await rejected.kill("SIGTERM");
  replaceInConfig(rejected, WRONG, RIGHT);
  await rejected.start();
});

it("dt cluster status shows a node that is rejected for its wiped disk, and dt cluster add fails", async () => {
  await cluster.waitUntilServing();
  await rejected.kill("SIGTERM");
  rmSync(rejected.dataDir, { recursive: true });
  // An initial member would exit.
  const config = parse(readFileSync(rejected.configFile, "utf8"));
  const listen = { host: rejected.host, port: rejected.port };
  const joining = { ...config, listen, cluster: { id: config.cluster.id, join: true } };
  writeFileSync(rejected.configFile, JSON.stringify(joining));
  await rejected.start();
  const status = await statusWith(
    "node 1 has no connection to node 3: DT_RAFT_WRONG_STORE",
    "node 2 has no connection to node 3: DT_RAFT_WRONG_STORE",
  );
  expect(status).toContain("its data directory was replaced");
  const login = ["--user", "node", "--password-file", RIGHT];
  for (const role of [[], ["--observer"]]) {
    const node = `3=${rejected.host}:${rejected.port}`;
    const added = await run(["cluster", "add", node, ...role, ...login], {
      env: { DT_ENDPOINTS: cluster.endpoints },
    });
    expect(added.code).not.toBe(CliExit.ok);
    expect(added.stderr).toContain("node 3: is a member, but has another data directory");
  }
});

it("the wiped node does not count as serving, and gets no replica", async () => {
  const dt = (line: string) =>
    run([...line.split(" "), "--user", "node", "--password-file", RIGHT], {
      env: { DT_ENDPOINTS: cluster.endpoints },
    });
  expect((await dt("cluster nodes")).stdout).toMatch(/^3 .* rejected: DT_RAFT_WRONG_STORE /mu);
  const [config] = JSON.parse((await dt("cluster groups -o json")).stdout) as GroupRow[];
  expect(config).toMatchObject({ nodes: [{ nodeId: 1 }, { nodeId: 2 }], outlook: { spare: 0 } });
  const balanced = await dt("cluster balance --dry-run --timeout 2s");
  expect(balanced.stderr).toContain("DT_SERVER_NODES_AWAY");
  expect(await dt("mq topic create jobs --partitions 3 --replicas 1")).toMatchObject({ code: 0 });
  const groups = JSON.parse((await dt("cluster groups -o json")).stdout) as GroupRow[];
  const partitions = groups.filter(({ wantedReplicas }) => wantedReplicas === 1);
  expect(new Set(partitions.flatMap(({ members }) => members))).toEqual(new Set([1, 2]));
  expect(await dt("cluster remove 3 --yes")).toMatchObject({ code: 0 });
});
