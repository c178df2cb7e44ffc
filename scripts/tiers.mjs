// Assigns each test file to a tier. CONTRIBUTING.md describes the tiers.
import { globSync } from "node:fs";
import { join } from "node:path";
import { root } from "./workspaces.mjs";

/**
 * The folders and files of each tier. A file is named without `.test.ts`, and the most specific entry decides.
 * Files that no entry matches are unit tests. Files start in the order of these lists, so list the slow ones first.
 */
export const TIERS = {
  // `npm test` runs the first two. Only unit tests run from the source.
  integration: [
    "apps/server/test/e2e/cluster",
    "packages/raft/test/sim/",
    // These depend on the paths of the build.
    "apps/server/src/http/node-view",
    "packages/kv/src/releases/schemas/json-schema",
    "packages/cluster/src/groups/free-files",
    "packages/raft/src/entry/batch-memory",
    "packages/raft/src/transport/wire/golden-messages",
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
  unit: [],
  e2e: [
    "apps/server/test/e2e/replica-faults",
    "apps/cli/test/log-after-crash",
    "apps/cli/test/zones",
    "apps/cli/test/",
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
    "packages/cluster/test/recovery-of-lost-files",
    "packages/cluster/test/readme",
    "packages/service/test/logged-inputs",
    "packages/service/test/deploy",
    "packages/service/test/slow-calls",
    "packages/service/test/export",
    "packages/service/test/processes",
    "packages/service/test/operations",
    "packages/service/test/upgrade",
    "packages/service/test/live-reads",
    "packages/service/test/timers",
    "packages/service/test/import-database",
    "packages/service/test/migration-messages",
    "packages/cluster/test/replica-directory",
    "packages/rpc/test/examples",
    "packages/mq/test/aging",
    "packages/mq/test/broker",
    "packages/mq/test/compaction",
    "packages/mq/test/compaction-space",
    "packages/mq/test/job-order",
    "packages/mq/test/new-history",
    "packages/mq-kafka/test/new-history",
    "packages/service/test/simulate",
    "apps/server/test/",
    "tools/test/ledger/",
  ],
  interop: [
    "apps/server/test/e2e/applications",
    "packages/kv-etcd/test/go-client",
    "apps/server/test/e2e/chart",
    "apps/server/test/e2e/kubernetes",
    "apps/server/test/e2e/console",
    "apps/server/test/e2e/console-audit",
    "apps/server/test/e2e/console-jobs",
    "apps/server/test/e2e/console-queue",
    "apps/server/test/e2e/console-secrets",
    "apps/server/test/e2e/console-team",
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
    "tools/test/cluster-sim/",
    "tools/test/exam",
    "packages/service/test/simulate-deploys",
    "apps/server/test/e2e/queue-bounds",
    "packages/raft/test/node/random-group",
    "packages/raft/test/scenario/vote-durability",
    "packages/kv/test/property/simulated",
    "packages/mq/test/queue-model",
    "packages/mq/test/year",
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
    "apps/bench/test/released-recovery",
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

/**
 * The files of these tiers share worker processes, which saves a second or two of loading for each file.
 * The listed ones get their own process, because they change or observe its timers, warnings, memory or other global state.
 */
export const SHARED_EXCEPT = {
  unit: ["packages/cluster/src/audit/report-filters"],
  integration: [
    "packages/cluster/test/start-node",
    "packages/codec/test/property/garbage",
    "packages/kv-etcd/test/batches",
    "packages/kv/test/held-leases",
    "packages/mq-kafka/test/limits",
    "packages/mq/test/client",
    "packages/mq/test/embedded",
    "packages/mq/test/group-delivery",
    "packages/mq/test/group-handover",
    "packages/mq/test/handlers",
    "packages/mq/test/job-retention",
    "packages/mq/test/outage",
    "packages/mq/test/property/batches",
    "packages/mq/test/tracing",
    "packages/raft-log-file/test/journal-growth",
    "packages/raft-log-file/test/shared-journal",
    "packages/raft-log-file/test/write-failure",
    "packages/raft/test/client/memory-budget",
    "packages/rpc/test/close",
    "packages/rpc/test/hostile-peers",
    "packages/rpc/test/malformed",
    "packages/rpc/test/property/frames",
    "packages/rpc/test/reconnect",
    "packages/rpc/test/throttle",
    "packages/rpc/test/tls",
    "packages/rpc/test/wrong-arguments",
    "packages/service/test/http",
  ],
  e2e: [
    "apps/cli/test/one-follower",
    "apps/server/test/etcd-reload",
    "apps/server/test/exports",
    "apps/server/test/http-limits",
    "apps/server/test/one-address",
    "packages/mq/test/aging",
    "packages/mq/test/broker",
    "packages/mq/test/job-features",
  ],
};

/** `.ci/run` omits these files without `--full`. They test the tooling, the release's artifacts and old releases, compile Go, or soak. Each entry is the start of a path. */
export const FULL_ONLY = [
  "apps/bench/test/compare-",
  "apps/bench/test/loads",
  "apps/bench/test/released-recovery",
  "apps/bench/test/released-service",
  "apps/bench/test/service-bench",
  "apps/bench/test/workloads",
  "apps/server/test/e2e/chart",
  "apps/server/test/e2e/queue-bounds",
  "apps/server/test/robustness/disaster",
  "apps/server/test/robustness/robustness",
  "packages/kv-etcd/test/go-client",
  "packages/mq-kafka/test/sarama",
  "packages/mq/test/year",
  "packages/rpc/test/fuzz/fuzz.memory",
  "tools/test/checkout",
  "tools/test/exam",
  "tools/test/installed-from-git",
  "tools/test/pack",
  "tools/test/release/",
  "tools/test/released-manual",
];

const ENTRIES = Object.entries(TIERS).flatMap(([tier, paths]) =>
  paths.map((path) => ({ tier, prefix: path.endsWith("/") ? path : `${path}.test.ts` })),
);

/**
 * Lists the test files and their builds, as paths from the root, in the order in which they should start.
 * @param {readonly string[]} workspaces
 * @returns {{ path: string, built: string, tier: string, isIsolated: boolean }[]}
 */
export function listTests(workspaces) {
  const tests = workspaces.flatMap((workspace) =>
    testsOf(workspace).map((file) => {
      const path = `${workspace}/${file}`;
      const built = `${workspace}/dist/${file.replace(/ts$/, "js")}`;
      const entry = ENTRIES.filter(({ prefix }) => path.startsWith(prefix))
        .toSorted((a, b) => b.prefix.length - a.prefix.length)
        .at(0);
      const rank = entry === undefined ? ENTRIES.length : ENTRIES.indexOf(entry);
      const tier = entry?.tier ?? "unit";
      const isIsolated = SHARED_EXCEPT[tier]?.includes(path.replace(".test.ts", "")) ?? true;
      return { path, built, tier, isIsolated, rank };
    }),
  );
  // Vitest keeps a worker only if the next file can share it.
  return tests.toSorted((a, b) => b.isIsolated - a.isIsolated || a.rank - b.rank);
}

function testsOf(workspace) {
  return globSync("{src,test,testing}/**/*.test.ts", { cwd: join(root, workspace) }).toSorted();
}
