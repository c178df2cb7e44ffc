// Assigns each test file to a tier. CONTRIBUTING.md describes the tiers.
import { existsSync, readdirSync } from "node:fs";
import { join, sep } from "node:path";
import { root, workspaces } from "./workspaces.mjs";

/**
 * The folders and files of each tier. A file is named without `.test.ts`, and the most specific entry decides.
 * Files that no entry matches are unit tests. Files start in the order of these lists, so list the slow ones first.
 */
export const TIERS = {
  // `npm test` runs the first two. Unit tests have no side effects, so they share worker processes.
  unit: ["packages/raft/test/sim/", "packages/raft/test/scenario/"],
  integration: [
    "apps/server/test/e2e/cluster",
    "apps/bench/test/open-loop",
    "apps/bench/test/report",
    "apps/cli/test/property/",
    "apps/server/test/dt-error",
    "apps/server/test/property/",
    "packages/cluster/test/",
    "packages/codec/test/",
    "packages/fiber/test/",
    "packages/kv/test/",
    "packages/kv-etcd/test/",
    "packages/mq/test/",
    "packages/mq-kafka/test/",
    "packages/raft/test/",
    "packages/raft-log-file/test/",
    "packages/rpc/test/",
    "packages/service/test/",
    "tools/test/histories/",
    "tools/test/layers/",
    "tools/test/queue-histories/",
    "tools/test/pages",
    "tools/test/references",
    "tools/test/tiers",
    "tools/test/versions",
  ],
  e2e: [
    "packages/raft/test/client/stream-processes",
    "packages/raft-log-file/test/kill",
    "packages/raft-log-file/test/lock",
    "packages/raft-log-file/test/retained-log",
    "packages/raft-log-file/test/clone",
    "packages/raft-log-file/test/removed-groups",
    "packages/raft-log-file/test/repair-cluster",
    "packages/raft-log-file/test/store-cluster",
    "packages/raft/test/server/links",
    "packages/raft/test/store/level-store",
    "packages/kv/test/releases",
    "packages/kv/test/schema-thread",
    "packages/mq/test/worker",
    "packages/mq/test/stored-schedules",
    "packages/mq/test/job-features",
    "packages/cluster/test/backup-and-recovery",
    "packages/cluster/test/readme",
    "packages/service/test/logged-inputs",
    "packages/service/test/deploy",
    "packages/service/test/processes",
    "packages/service/test/operations",
    "packages/service/test/upgrade",
    "packages/service/test/live-reads",
    "packages/service/test/timers",
    "packages/service/test/import-database",
    "packages/cluster/test/replica-directory",
    "packages/rpc/test/examples",
    "packages/mq/test/broker",
    "packages/mq/test/compaction",
    "packages/mq/test/compaction-space",
    "packages/mq/test/job-order",
    "packages/service/test/simulate",
    "apps/cli/test/",
    "apps/server/test/",
    "tools/test/ledger/",
  ],
  interop: [
    "packages/kv-etcd/test/go-client",
    "apps/server/test/e2e/chart",
    "apps/server/test/e2e/kubernetes",
    "apps/server/test/e2e/console",
    "apps/server/test/e2e/console-audit",
    "apps/server/test/e2e/console-jobs",
    "apps/server/test/e2e/console-queue",
    "apps/server/test/e2e/console-secrets",
    "apps/server/test/console-login",
    "apps/server/test/console-tenant",
    "apps/cli/test/completion",
    "tools/test/seats-example",
    "packages/mq-kafka/test/sarama",
    "packages/mq-kafka/test/python",
    "packages/mq-kafka/test/tasks",
    "packages/kv-etcd/test/etcdctl",
    "packages/kv-etcd/test/python",
    "packages/kv-etcd/test/responses",
    "packages/kv-etcd/test/streams",
    "packages/rpc/test/interop/",
  ],
  stress: [
    "packages/rpc/test/fuzz/fuzz.memory",
    "apps/server/test/robustness/",
    "tools/test/exam",
    "packages/service/test/simulate-deploys",
    "apps/server/test/e2e/queue-bounds",
    "packages/raft/test/node/random-group",
    "packages/raft/test/scenario/vote-durability",
    "packages/kv/test/property/simulated",
    "packages/mq/test/queue-model",
    "packages/raft/test/store/random-stores",
    "packages/raft/src/core/exploration/",
    "packages/raft-log-file/test/crash",
    "packages/raft-log-file/test/head",
    "packages/raft-log-file/test/torn-flush",
    "packages/raft-log-file/test/file-loss",
    "packages/raft-log-file/test/unsynced-log",
    "packages/kv/test/limits",
    "packages/kv-etcd/test/limits",
    "packages/kv-etcd/test/history",
    "packages/mq/test/compressed",
    "packages/mq/test/simulated-members",
    "packages/raft-log-file/test/simulated-group",
    "packages/raft-log-file/test/repair-journal",
    "packages/raft-log-file/test/removed-log",
    "packages/raft-log-file/test/journal-power-cut",
    "packages/raft/test/node/random-levels",
    "packages/rpc/test/fuzz/",
    "packages/rpc/test/hostile-peers.memory",
  ],
  release: [
    "tools/test/release/",
    "tools/test/installed-from-git",
    "tools/test/guides",
    "apps/bench/test/released-service",
    "apps/bench/test/released-upgrade",
    "apps/bench/test/",
    "apps/cli/test/released/",
    "packages/raft-log-file/test/bundles",
    "packages/rpc/test/installed",
    "packages/rpc/test/ts-proto",
    "tools/test/",
  ],
};

const ENTRIES = Object.entries(TIERS).flatMap(([tier, paths]) =>
  paths.map((path) => ({ tier, prefix: path.endsWith("/") ? path : `${path}.test.js` })),
);

/**
 * Lists the built test files, as paths from the root, in the order in which they should start.
 * @returns {{ path: string, tier: string }[]}
 */
export function listTests() {
  const tests = workspaces.flatMap(builtTestsOf).map((path) => {
    const source = path.replace("/dist/", "/");
    const entry = ENTRIES.filter(({ prefix }) => source.startsWith(prefix))
      .toSorted((a, b) => b.prefix.length - a.prefix.length)
      .at(0);
    const rank = entry === undefined ? TIERS.unit.length - 1 : ENTRIES.indexOf(entry);
    return { path, tier: entry?.tier ?? "unit", rank };
  });
  return tests.toSorted((a, b) => a.rank - b.rank);
}

function builtTestsOf(workspace) {
  const dist = join(workspace, "dist");
  const files = existsSync(join(root, dist))
    ? readdirSync(join(root, dist), { recursive: true })
    : [];
  return files
    .filter((file) => file.endsWith(".test.js"))
    .map((file) => join(dist, file).replaceAll(sep, "/"))
    .toSorted();
}
