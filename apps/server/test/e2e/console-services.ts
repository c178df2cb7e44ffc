import { writeFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { ClusterAdmin } from "@dt/cluster";
import type { RaftClient } from "@dt/raft";
import { connect, defineService } from "@dt/service";
import { TIMEOUT_MS, until } from "@dt/test-kit";
import * as z from "zod";
import type { Cluster, ClusterNode } from "../../src/index.ts";
import { LEDGER_GROUP, ledgerOf, versionFile } from "../robustness/ledger.ts";

/** The server with the ledger and the carts. */
export const PROGRAM: string = fileURLToPath(new URL("./console-server.kit.js", import.meta.url));
const CARTS_GROUP = 200;

export function cartsService() {
  return defineService({
    name: "carts",
    groupId: CARTS_GROUP,
    ignoreDivergence: false,
    state: () => ({ count: 0 }),
    methods: ({ write }) => ({
      /** Fails in one process only, so that its replica diverges. */
      add: write(z.int(), (state, pid) => {
        if (pid === process.pid) {
          throw new Error("no such cart");
        }
        state.count++;
      }),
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
  await carts.add(diverged.pid);
  // A replica compares its results when it applies the next entry.
  await carts.add(0);
  return { deployed, diverged };
}
