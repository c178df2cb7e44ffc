import { globSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { fileURLToPath } from "node:url";
import { ClusterAdmin } from "@dt/cluster";
import type { RaftClient } from "@dt/raft";
import { connect, defineService } from "@dt/service";
import { TIMEOUT_MS, until } from "@dt/test-kit";
import type { Cluster, ClusterNode } from "../../src/index.ts";
import { LEDGER_GROUP, ledgerOf, versionFile } from "../robustness/ledger.ts";

/** The server with the ledger and the carts. */
export const PROGRAM: string = fileURLToPath(new URL("./console-server.kit.js", import.meta.url));
const CARTS_GROUP = 200;

export function cartsService() {
  return defineService({
    name: "carts",
    groupId: CARTS_GROUP,
    database: "sqlite",
    migrations: ["CREATE TABLE carts (count INTEGER); INSERT INTO carts VALUES (0)"],
    methods: ({ write }) => ({
      add: write((db) => void db.run`UPDATE carts SET count = count + 1`),
    }),
  });
}

/** Starts both services. Resolves with the one node that has the ledger's next migration, and the one whose carts have diverged. */
export async function startServices(
  cluster: Cluster,
  raft: RaftClient,
): Promise<{ readonly deployed: ClusterNode; readonly diverged: ClusterNode }> {
  const admin = new ClusterAdmin(raft, { timeoutMs: TIMEOUT_MS });
  const members = (await admin.lookAnyway()).nodes.map(({ nodeId }) => nodeId);
  const nodes = cluster.nodes.filter(({ nodeId }) => members.includes(nodeId));
  const [deployed, diverged] = nodes as [ClusterNode, ClusterNode];
  const endpoints = nodes.map(({ host, port }) => `${host}:${port}`).join(",");
  await admin.groups.add({ groupId: LEDGER_GROUP, kind: "ledger", members });
  await admin.groups.add({ groupId: CARTS_GROUP, kind: "carts", members });
  await using ledger = await connect(ledgerOf(1), endpoints, { timeoutMs: TIMEOUT_MS });
  await ledger.append(1);
  writeFileSync(versionFile(deployed.configFile), "2");
  await deployed.kill("SIGKILL");
  await deployed.start();
  await until("another leader", () =>
    admin.transfer(CARTS_GROUP, deployed.nodeId).then(
      () => true,
      () => null,
    ),
  );
  await using carts = await connect(cartsService(), endpoints, { timeoutMs: TIMEOUT_MS });
  await carts.add();
  await until("the row of one replica to be deleted", () =>
    globSync(join(diverged.dataDir, "**/state.db")).some((file) => {
      using db = new DatabaseSync(file, { timeout: TIMEOUT_MS });
      const hasCarts = db.prepare("SELECT 1 FROM sqlite_schema WHERE name = 'carts'").get();
      return hasCarts && db.prepare("DELETE FROM carts WHERE count = 1").run().changes === 1;
    }),
  );
  await carts.add();
  return { deployed, diverged };
}
