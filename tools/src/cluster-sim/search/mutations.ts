import type { Patch } from "../../exam/patch.ts";
import { explains, type Finding } from "./known-failures.ts";
import { Simulator } from "./simulator.ts";

/** A fault that patches put into the built product. */
export interface Mutation extends Finding {
  readonly patches: readonly Patch[];
}

/** Faults that were fixed, and a few that show that a safety check can fail. */
export const MUTATIONS: readonly Mutation[] = [
  {
    id: "concurrent-joins-remove-a-node",
    patches: [{ file: "raft/node/admin/group-admin.js", find: "options.only", replace: "[]" }],
    failure: /^convergence: \S+ (is not a member|stays an observer)/u,
    focus: ["pods", "keys", "balance"],
    seed: 3,
  },
  {
    id: "dead-name-blocks-healthy-members",
    patches: [
      {
        file: "rpc/socket/shared-lookup.js",
        find: "void share(host, options).prompt",
        replace: "return dns.lookup(host, options, done); void share(host, options).prompt",
      },
    ],
    failure: /^liveness: unavailable during dead-name/u,
    focus: ["keys", "dead-name", "zones"],
    seed: 3,
  },
  {
    id: "one-full-disk-stops-a-topic",
    patches: [
      {
        file: "raft/node/disk/disk-handover.js",
        find: "this.#peers.isLow(nowMs()) && !core.hasSpaceQuorum()",
        replace: "this.#peers.isLow(nowMs())",
      },
    ],
    failure: /^liveness: unavailable during full-disk/u,
    focus: ["messages", "full-disk", "balance"],
    seed: 1,
  },
  {
    id: "interrupted-creation-blocks-the-topic",
    patches: [
      {
        file: "cli/mq/topic-commands.js",
        find: "topics.discardInterrupted(topic.name)",
        replace: "false",
      },
    ],
    failure: /DT_MQ_TOPIC_UNKNOWN/u,
    focus: ["keys", "topic"],
    seed: 1,
  },
  {
    id: "job-fails-without-running",
    patches: [
      { file: "mq/client/worker/take-ids.js", find: "lost: this.#lost", replace: "lost: []" },
    ],
    failure: /^jobs: one-attempt job \S+ failed before its last attempt/u,
    focus: ["jobs", "power", "zones"],
    seed: 19,
  },
  {
    id: "failed-job-is-discarded",
    patches: [
      {
        file: "mq/server/work/plan/work-plan.js",
        find: "isKept = this.keepsFailed",
        replace: "isKept = false",
      },
    ],
    failure: /^jobs: \S+ job \S+ vanished/u,
    focus: ["jobs", "balance"],
    seed: 1,
  },
  {
    id: "retention-deletes-failed-jobs",
    patches: [{ file: "mq/server/retention.js", find: ", firstFailed)", replace: ")" }],
    failure: /^jobs: \S+ job \S+ vanished/u,
    focus: ["jobs", "balance"],
    seed: 29,
  },
  {
    id: "stalled-worker-uses-an-attempt",
    patches: [
      {
        file: "mq/client/worker/worker.js",
        find: "countsStalls: true",
        replace: "countsStalls: false",
      },
    ],
    failure: /^jobs: .* started with fewer attempts left/u,
    focus: ["jobs", "clients", "balance"],
    seed: 1,
  },
  {
    id: "leader-that-cannot-replicate-stays",
    patches: [
      { file: "raft/transport/peers/mtu-probe.js", find: "10 << 10", replace: "0" },
      {
        file: "raft/core/replication/replication.js",
        find: "s.nowMs >= peer.bulkUntilMs",
        replace: "false",
      },
    ],
    failure: /^liveness: unavailable during mtu/u,
    focus: ["keys", "mtu", "zones"],
    seed: 5,
  },
  {
    id: "lost-coordinator-skips-the-backlog",
    patches: [
      {
        file: "cluster/metadata/recovered-groups.js",
        find: "emptiedMs: Date.now()",
        replace: "emptiedMs: 0",
      },
    ],
    failure: /^messages: group-from-latest skipped/u,
    story: /--confirm .*group [2-4]\b.* will start empty/u,
    // On five voters, every survivor has a replica of each coordinator.
    focus: ["observers", "messages", "recover", "reset"],
    seed: 12,
  },
  {
    id: "moved-replica-frees-no-space",
    patches: [
      {
        file: "cluster/groups/group-reconciler.js",
        find: "!this.#mayDelete(replica)",
        replace: "true",
      },
    ],
    failure: /^leftover: \S+ keeps the files of moved/u,
    focus: ["jobs", "resize"],
    seed: 2,
  },
  {
    id: "topic-created-in-restart-lacks-replica",
    patches: [
      {
        file: "cluster/admin/group-admin.js",
        find: "voters, unreachable)",
        replace: "voters, [])",
      },
    ],
    failure: /^replicas: .* since its creation/u,
    focus: ["keys", "topic", "kill"],
    seed: 2,
  },
  {
    id: "empty-majority-elects-a-leader",
    patches: [
      {
        file: "raft/transport/handshake/founding.js",
        find: "return this.#isHeld;",
        replace: "return false;",
      },
    ],
    failure: /^founding: /u,
    focus: ["keys", "unmounted-volume"],
    seed: 15,
  },
  {
    id: "returning-pods-found-an-empty-cluster",
    patches: [
      { file: "server/bootstrap/node-identity.js", find: "former !== null", replace: "false" },
      { file: "server/bootstrap/seed.js", find: "seed === undefined", replace: "true" },
    ],
    failure: /^convergence: .* lead separate clusters/u,
    focus: ["pods", "keys", "recover"],
    seed: 6,
  },
  {
    id: "unreadable-sector-stalls-consumers",
    patches: [{ file: "raft/log/raft-log.js", find: '=== "EIO"', replace: "=== null" }],
    failure:
      /a new consumer cannot read|skipped \d+ messages|vanished|EIO|^convergence: group .* (does not run|lags|has voters)|^command: |^liveness: /u,
    story: /a read of the bad sector fails/u,
    focus: ["messages", "bad-sector", "balance"],
    seed: 2,
  },
  {
    id: "power-loss-removes-a-restore",
    patches: [
      {
        file: "cluster/backup/new-directory.js",
        find: "first !== undefined &&",
        replace: "false &&",
      },
      // A new data directory syncs the same ancestors.
      {
        file: "raft-log-file/directory/data-directory.js",
        find: "dirname(at) !== at;",
        replace: "at === path;",
      },
    ],
    failure: /^convergence: /u,
    focus: ["keys", "restore", "power"],
    seed: 2,
  },
  {
    id: "drain-succeeds-without-draining",
    patches: [
      {
        file: "cluster/admin/drain-checks.js",
        find: "problems.length > 0",
        replace: "false",
      },
    ],
    failure: /^honesty: dt cluster drain succeeded/u,
    focus: ["jobs", "drain", "slow-disk", "power"],
    seed: 2,
  },
  {
    id: "drain-ends-a-quorum",
    patches: [
      { file: "cluster/admin/drain-checks.js", find: "groupIds.length > 0", replace: "false" },
    ],
    failure: /^quorum: /u,
    focus: ["keys", "drain", "kill"],
    seed: 3,
  },
  {
    id: "isolated-node-keeps-kafka-clients",
    patches: [{ file: "server/endpoints/node-kafka.js", find: "&& !isCutOff", replace: "" }],
    failure: /^brokers: /u,
    focus: ["kafka", "partition", "zones"],
    seed: 5,
  },
  {
    id: "rebuild-deletes-acknowledged-entries",
    patches: [
      {
        file: "raft/node/recovery/replica-repair.js",
        find: "copies.length === replies.size",
        replace: "true",
      },
    ],
    failure: /^rebuild: /u,
    focus: ["messages", "corruption", "balance", "reset"],
    seed: 25,
  },
  {
    id: "first-upgraded-node-cannot-return",
    patches: [
      { file: "raft/core/replication/leader.js", find: "config.clusterLevel?.()", replace: "null" },
    ],
    failure: /^level: group \d+ is above/u,
    focus: ["pods", "messages", "level", "reset"],
    seed: 1,
  },
  {
    id: "replica-reads-are-stale",
    patches: [
      { file: "kv/client/client-options.js", find: "? FLAG_REPLICA", replace: "? FLAG_STALE" },
    ],
    failure: /^keys: .* is not linearizable/u,
    focus: ["keys", "partition", "balance"],
    seed: 2,
  },
  {
    id: "permissions-are-ignored",
    patches: [
      {
        file: "cluster/node/node-host.js",
        find: "security.hasAllPermissions(caller)",
        replace: "true",
      },
    ],
    failure: /^permissions: /u,
    focus: ["secured", "permissions", "balance"],
    seed: 1,
  },
  {
    id: "tools-cannot-read-a-database",
    patches: [
      { file: "service/sqlite/offline-store.js", find: "records = recordsOf(db);", replace: "" },
    ],
    failure:
      /\b50\b.*DT_RAFT_SNAPSHOT_MISSING|^honesty: dt backup save --data succeeded, but .*\b50\b/u,
    focus: ["service", "recover"],
    seed: 28,
  },
  {
    id: "a-plan-hides-its-loss",
    patches: [
      {
        file: "cli/cluster/recover-command.js",
        find: "after entry ${index}",
        replace: "after entry ${index + 1000}",
      },
    ],
    failure: /^messages: .*(never read|holds both)/u,
    focus: ["messages", "recover", "reset"],
    seed: 3,
  },
  {
    id: "flush-is-not-synced",
    patches: [
      {
        file: "raft-log-file/append/current-segment.js",
        find: "this.#write(file.durable, this.#onDurable);",
        replace: "this.#write(file.file, this.#onDurable);",
      },
    ],
    failure: /^durability: .* as durable before it is synced/u,
    focus: ["keys", "balance", "reset"],
    seed: 1,
  },
  {
    id: "snapshot-is-published-unsynced",
    patches: [
      {
        file: "raft-log-file/snapshot/snapshot-writer.js",
        find: "        this.#stagedBytes = 0;\n        await syncFile(this.#file);",
        replace: "        this.#stagedBytes = 0;",
      },
      {
        file: "raft-log-file/snapshot/snapshot-writer.js",
        find: "                    await this.#rest(isUrgent);",
        replace:
          "                    await syncFile(this.#file);\n                    await this.#rest(isUrgent);",
      },
    ],
    failure: /^durability: if .* has a corrupt snapshot/u,
    focus: ["keys", "balance", "reset"],
    seed: 1,
  },
  {
    id: "read-round-needs-no-response",
    patches: [
      {
        file: "raft/core/read/reads.js",
        find: "Math.max(reads.confirmedToken, confirmedToken(s))",
        replace: "Math.max(reads.askedToken, confirmedToken(s))",
      },
    ],
    failure: /^raft: .* before a quorum has confirmed/u,
    focus: ["keys", "balance", "reset"],
    seed: 1,
  },
  {
    id: "first-session-call-is-applied-twice",
    patches: [
      {
        file: "raft/node/pipeline/proposal-stage.js",
        find: "        this.#hasCalls = true;\n        handleCall(attempt, handler);",
        replace: "        handleCall(attempt, handler);\n        this.#hasCalls = true;",
      },
    ],
    failure: /^keys: the \w+ of \S+ returned \d+, but was watched at/u,
    focus: ["keys", "locks", "balance", "lost-responses", "transfers"],
    seed: 3,
  },
  {
    id: "vote-ignores-uncommitted-entries",
    patches: [
      {
        file: "raft/core/election/voter.js",
        find: "request.lastIndex >= s.log.lastIndex);",
        replace: "request.lastIndex >= s.commitIndex);",
      },
    ],
    failure: /^raft: .* votes for/u,
    focus: ["keys", "messages", "balance", "kill"],
    seed: 1,
  },
  {
    id: "snapshot-omits-partition-owners",
    patches: [
      {
        file: "mq/group/consumer-group.js",
        find: "            owners: [...this.#owners],\n",
        replace: "",
      },
    ],
    failure: /^divergence: /u,
    focus: ["messages", "balance", "reset"],
    seed: 1,
  },
];

/** Returns the first of `count` seeds that shows the fault, or null. */
export async function searchFor(
  finding: Finding | Mutation,
  count: number,
): Promise<number | null> {
  await using simulator = new Simulator("patches" in finding ? { patches: finding.patches } : {});
  const first = finding.seed ?? 1;
  for (let seed = first; seed < first + count; seed++) {
    const result = await simulator.run({ seed, focus: finding.focus });
    if (result.failures.some((failure) => explains(finding, failure, result))) {
      return seed;
    }
  }
  return null;
}
