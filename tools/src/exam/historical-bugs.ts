import type { HistoricalBug } from "./bug.ts";
import { WITNESS_BUGS } from "./witness-bugs.ts";

export const HISTORICAL_BUGS: readonly HistoricalBug[] = [
  {
    id: "P1",
    what: "a reply to an earlier heartbeat round confirms later reads",
    patches: [
      {
        file: "core/replication/leader.js",
        find: "if (reply.readToken > peer.ackedReadToken) {",
        replace: "if (s.reads.newestToken > peer.ackedReadToken) {",
      },
      {
        file: "core/replication/leader.js",
        find: "peer.ackedReadToken = Math.min(reply.readToken, s.reads.newestToken);",
        replace: "peer.ackedReadToken = s.reads.newestToken;",
      },
    ],
    runs: "core",
    focus: "lateAnswers",
    budget: 2000,
    seed: 1,
  },
  {
    id: "P4",
    what: "a node campaigns when it must not (originally with an outdated configuration; here while a lease depends on it)",
    patches: [
      {
        file: "core/election/candidate.js",
        find: "const isFree = s.isLeaderLeaseless || !isLeaderAlive(s);",
        replace: "const isFree = true;",
      },
    ],
    runs: "core",
    focus: "transfer",
    budget: 2000,
    seed: 1,
  },
  {
    id: "H1",
    what: "followers act on a false hint of a crash while the leader has a lease",
    patches: [{ file: "core/election/failover.js", find: "!s.isLeaderLeaseless ||", replace: "" }],
    runs: "core",
    focus: "drift",
    hints: true,
    budget: 2000,
    seed: 1,
  },
  {
    id: "P9",
    what: "a recovered joint configuration counts only its old half",
    patches: [
      {
        file: "core/core-state.js",
        find: "this.activate();",
        replace: "this.activate();\n            this.nextQuorum = 0;",
      },
    ],
    runs: "core",
    focus: "members",
    budget: 2000,
    seed: 10,
  },
  {
    id: "P11",
    what: "the configuration of a removed entry stays active (originally after a snapshot; here after a truncation)",
    patches: [
      {
        file: "core/replication/follower.js",
        find: "isReconfigured = s.configs.truncate(from);",
        replace: "isReconfigured = false;",
      },
    ],
    runs: "core",
    focus: "members",
    budget: 2000,
    seed: 5,
  },
  {
    id: "P12",
    what: "the quorum index is taken from a partly sorted list",
    patches: [
      {
        file: "core/membership/quorum.js",
        find: "while (at >= 0 && values[at] < value) {",
        replace: "while (at >= 1 && values[at] < value) {",
      },
    ],
    runs: "core",
    focus: "slowDisk",
    budget: 500,
    seed: 1,
  },
  {
    id: "P16",
    what: "a follower commits entries that the message did not verify",
    patches: [
      {
        file: "core/replication/follower.js",
        find: "commitTo(s, Math.min(append.commitIndex, verifiedIndex));",
        replace: "commitTo(s, Math.min(append.commitIndex, s.log.lastIndex));",
      },
    ],
    runs: "core",
    focus: "conflict",
    budget: 2000,
    seed: 1,
  },
  {
    id: "P22",
    what: "a vote is granted while its write is in flight, and counts although the write fails",
    patches: [
      {
        file: "core/election/voter.js",
        find: "if (s.writes.isHardStateDurable) {\n        replyToVote(",
        replace: "if (s.vote !== 0) {\n        replyToVote(",
      },
    ],
    runs: "core",
    focus: "diskFailure",
    budget: 500,
    seed: 1,
  },
  {
    id: "P25",
    what: "a failed sync counts as successful",
    patches: [
      {
        file: "node/pipeline/write-stage.js",
        find: "if (error !== null) {",
        replace: "if (error !== null && isNoSpace(error)) {",
      },
    ],
    runs: "group",
    focus: null,
    budget: 200,
    seed: 1,
  },
  {
    id: "P33",
    what: "a node that lost its disk rejoins with its old id and counts toward the quorum",
    patches: [
      {
        file: "transport/handshake/store-check.js",
        find: "if (!sharesOurs && (known === null || known === store)) {",
        replace: "if (!sharesOurs) {",
      },
      {
        file: "transport/handshake/start-check.js",
        find: "known === null || goesOn(known, start)",
        replace: "true",
      },
    ],
    runs: "core",
    focus: "wipe",
    budget: 500,
    seed: 4,
  },
  {
    id: "old copy",
    what: "a node restored from an old copy rejoins and counts toward the quorum",
    patches: [
      {
        file: "transport/handshake/start-check.js",
        find: "known === null || goesOn(known, start)",
        replace: "true",
      },
    ],
    runs: "core",
    focus: "wipe",
    budget: 500,
    seed: 1,
  },
  {
    id: "running copy",
    what: "a candidate whose log ends before the known commit index gets a vote",
    patches: [
      {
        file: "core/replication/heard-commit.js",
        find: "heardCommit !== undefined &&",
        replace: "false &&",
      },
    ],
    runs: "core",
    focus: "rollback",
    budget: 500,
    seed: 1,
  },
  {
    id: "deleted log",
    what: "a voter that deleted its log forgets the entries that it had acknowledged",
    patches: [
      {
        file: "core/replication/heard-commit.js",
        find: "removedEnd !== undefined &&",
        replace: "false &&",
      },
    ],
    runs: "core",
    focus: "removal",
    budget: 500,
    seed: 1,
  },
  {
    id: "less than acknowledged",
    what: "a restarted follower is assumed to have everything that it acknowledged",
    patches: [{ file: "core/replication/leader.js", find: "peer.restarted();", replace: "" }],
    runs: "core",
    focus: "rollback",
    budget: 500,
    seed: 1,
  },
  {
    id: "P36",
    what: "a pending write never completes when its node follows a new leader and receives the entry or a snapshot",
    patches: [
      {
        file: "node/group-loop.js",
        find: "proposals.loseLeadership(wasTransferring, nowMs);",
        replace: "",
      },
    ],
    runs: "snapshots",
    focus: null,
    budget: 200,
    seed: 3,
  },
  {
    id: "P47",
    what: "a leader counts entries that are not durable on its own disk",
    patches: [
      {
        file: "core/replication/commit.js",
        find: "reachedByQuorum(s, s.writes.durableIndex)",
        replace: "reachedByQuorum(s, s.log.lastIndex)",
      },
    ],
    runs: "core",
    focus: "slowDisk",
    budget: 500,
    seed: 1,
  },
  {
    id: "lease",
    what: "a lease starts when the reply arrives instead of when the request was sent",
    patches: [
      {
        file: "core/replication/leader.js",
        find: "const sentAtMs = Math.min(reply.sentAtMs, s.nowMs);",
        replace: "const sentAtMs = s.nowMs;",
      },
    ],
    runs: "core",
    focus: "drift",
    budget: 2000,
    seed: 2,
  },
  {
    id: "last vote",
    what: "a voter removed by an uncommitted entry does not campaign, although only such nodes have the entry",
    patches: [
      {
        file: "core/election/candidate.js",
        find: "s.isVoterUntilCommit;",
        replace: "false;",
      },
    ],
    runs: "core",
    focus: "members",
    budget: 500,
    seed: 1,
  },
  {
    id: "figure 8",
    what: "entries of an earlier term are committed by counting replicas",
    patches: [
      {
        file: "core/replication/commit.js",
        find: "index < s.termStartIndex",
        replace: "index < 1",
      },
    ],
    runs: "core",
    focus: "conflict",
    budget: 500,
    seed: 1,
  },
  {
    id: "late echo",
    what: "a reply to a heartbeat of an earlier term echoes its read token with the current term",
    patches: [
      {
        file: "core/replication/follower.js",
        find: "readToken: isCurrentTerm ? heartbeat.readToken : 0,",
        replace: "readToken: heartbeat.readToken,",
      },
    ],
    runs: "core",
    focus: "lateAnswers",
    budget: 2000,
    seed: 239,
  },
  {
    id: "twice",
    what: "a retried session call is applied twice",
    patches: [
      {
        file: "node/sessions/session-table.js",
        find: "if (session.results.has(call.sequence)) {",
        replace: "if (call.sequence === 0) {",
      },
    ],
    runs: "mix",
    focus: null,
    budget: 200,
    seed: 1,
  },
  ...WITNESS_BUGS,
];
