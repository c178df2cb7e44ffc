import { existsSync, readFileSync } from "node:fs";
import { freePorts } from "@dt/raft/testing/internal";
import { QUICK as QUICK_TIMING, TIMEOUT_MS } from "@dt/test-kit";
import { type AtEnd, scratchDirectory } from "@dt/test-kit/scratch";
import { afterAll, expect, onTestFinished } from "vitest";
import {
  startCluster,
  type Cluster,
  type ClusterOptions,
  type NodeSettings,
} from "../../src/index.ts";
import { prepareCluster } from "../../src/local-cluster/start-cluster.ts";

/** Settings for tests that wait for elections. */
export const QUICK: NodeSettings = { raft: QUICK_TIMING };

/** Matches a log line about an internal error, or an error without a code. */
const INTERNAL_ERROR = /"level":[56]0.*"err(?:or)?":\{(?!.*"code":"(?!DT_RAFT_INTERNAL|ERR_))/u;
/** SQLite reports a full disk with an `ERR_` code. */
const DISK_FULL = '"msg":"disk full"';

function internalErrors({ nodes }: Cluster): readonly string[] {
  return nodes
    .filter(({ logFile }) => existsSync(logFile))
    .flatMap(({ logFile }) => readFileSync(logFile, "utf8").split("\n"))
    .filter((line) => INTERNAL_ERROR.test(line) && !line.includes(DISK_FULL));
}

/** Starts a cluster of real processes. When the test ends, stops them and checks that they logged no internal error. */
export function scratchCluster(options: Partial<ClusterOptions> = {}): Promise<Cluster> {
  return withCleanup(startCluster, options, onTestFinished);
}

/** Like `scratchCluster`, for all tests of a file. Call it at the top level. */
export function sharedCluster(options: Partial<ClusterOptions> = {}): Promise<Cluster> {
  return withCleanup(startCluster, options, afterAll);
}

/** Like `scratchCluster`, but no node is started, so the test can edit their configuration first. */
export async function preparedCluster(options: Partial<ClusterOptions> = {}): Promise<Cluster> {
  const [basePort = 0] = await freePorts(options.nodeCount ?? 3);
  return withCleanup(prepareCluster, { basePort, ...options }, onTestFinished);
}

async function withCleanup(
  create: typeof startCluster,
  options: Partial<ClusterOptions>,
  atEnd: AtEnd,
): Promise<Cluster> {
  const cluster = await create({
    directory: scratchDirectory(atEnd),
    settings: QUICK,
    readyTimeoutMs: TIMEOUT_MS,
    ...options,
  });
  atEnd(async () => {
    await cluster.close();
    expect(internalErrors(cluster)).toEqual([]);
  });
  return cluster;
}
