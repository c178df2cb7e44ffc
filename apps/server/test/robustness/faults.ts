import { appendFileSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { expect } from "vitest";
import type { ClusterNode } from "../../src/index.ts";
import { connectLedger } from "./ledger-load.ts";
import { versionFile } from "./ledger.ts";
import type { SecuredCluster } from "./secured-cluster.ts";
import { GRACE_MS } from "./visitors.ts";

/** How long clients use a node that cannot know the current permissions. */
const ALONE_MS = 3000;
const RESET_INTERVAL_MS = 2000;
/** Roles, as the log shows them. */
const [PRE_CANDIDATE, CANDIDATE] = ["1", "2"];

type End = () => Promise<void> | void;

/** Each function starts a fault at a node, and returns the function that ends it. */
export const FAULTS: Record<
  string,
  (node: ClusterNode, secured: SecuredCluster) => Promise<End> | End
> = {
  "kill -9": async (node) => {
    await node.kill("SIGKILL");
    return () => node.start();
  },

  pause: (node) => {
    node.pause();
    return () => node.resume();
  },

  // First one direction of the node's links, and then all links at once.
  "connection resets": async (node, { cluster }) => {
    const logs = cluster.nodes.map(({ logFile }) => ({ logFile, size: statSync(logFile).size }));
    for (const nodes of [[node], cluster.nodes, cluster.nodes]) {
      nodes.forEach(({ pid }) => process.kill(pid, "SIGUSR2"));
      await pause(RESET_INTERVAL_MS);
    }
    for (const { logFile, size } of logs) {
      const log = readFileSync(logFile).subarray(size).toString();
      expect(log).toMatch(/reset [1-9]\d* connections/u);
      expect(electionsOf(log), `elections after a reset:\n${log}`).toEqual([]);
    }
    return () => {};
  },

  "full disk": (node, secured) => {
    const ballast = join(secured.diskOf(node), "ballast");
    fill(ballast);
    return () => rmSync(ballast);
  },

  // Clients still reach the node, also when its permissions have expired.
  "lagging follower": (node, { cluster }) => {
    cluster.nodes.forEach((other) => cluster.cut(node.nodeId, other.nodeId));
    return async () => {
      await pause(GRACE_MS + ALONE_MS);
      cluster.heal();
    };
  },

  // The node misses the changes of this round, and is the only one that runs for a while.
  "restart of all nodes": async (node, { cluster }) => {
    await node.kill("SIGKILL");
    return async () => {
      await Promise.all(cluster.nodes.map((each) => each.kill("SIGKILL")));
      await node.start();
      await pause(ALONE_MS);
      await cluster.start();
    };
  },

  // One node is rolled back, so later faults meet both versions.
  "deploy of the service": async (node, secured) => {
    await using ledger = await connectLedger(secured);
    for (const each of secured.cluster.nodes) {
      await deploy(each, 2, secured);
    }
    const lastNote = async () => (await ledger.entries()).at(-1)?.note;
    await expect.poll(lastNote, { interval: 500 }).toBeTypeOf("string");
    return () => deploy(node, 1, secured);
  },
};

/** The groups in which a node has won a pre-vote, according to its log. A leadership transfer has no pre-vote. */
function electionsOf(log: string): string[] {
  const roles = new Map<string, string>();
  const changes = log.matchAll(/"groupId":(\d+).*"role":(\d).*"role changed"/gu);
  return [...changes].flatMap(([, group = "", role = ""]) => {
    const hasWon = roles.get(group) === PRE_CANDIDATE && role === CANDIDATE;
    roles.set(group, role);
    return hasWon ? group : [];
  });
}

/** Restarts a node gracefully with a version of the service. */
async function deploy(
  node: ClusterNode,
  version: number,
  { cluster }: SecuredCluster,
): Promise<void> {
  writeFileSync(versionFile(node.configFile), String(version));
  expect(await node.kill("SIGTERM")).toMatchObject({ code: 0 });
  await node.start();
  await cluster.waitUntilServing();
}

/** Grows a file until its disk has no free block. */
function fill(file: string): void {
  const chunk = Buffer.alloc(1 << 20, 1);
  try {
    for (;;) {
      appendFileSync(file, chunk);
    }
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "ENOSPC") {
      throw error;
    }
  }
}
