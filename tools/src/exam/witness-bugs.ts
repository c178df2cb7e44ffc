import type { HistoricalBug } from "./bug.ts";
import type { Patch } from "./patch.ts";

/** Bugs in groups of two replicas and a witness. */
export const WITNESS_BUGS: readonly HistoricalBug[] = [
  bug("counted early", "a witness counts before its swap is confirmed", [
    witnessing(
      "witness.wanted(s.nowMs, s.options.electionTimeoutMaxMs);",
      "witness.wanted(s.nowMs, s.options.electionTimeoutMaxMs);\n" +
        "witness.isFollowing = true; updateWitnessProgress(s); advanceCommit(s);",
    ),
  ]),
  bug("lost response", "a lost response from the witness store counts as success", [
    witnessing(
      "if (response.state === null) {",
      "if (response.state === null) {\n        onSwapped(s, peer, witness);",
    ),
  ]),
  bug("vote for less", "a witness votes for a log that ends before the record", [
    witnessing(
      "return lastTerm > term || (lastTerm === term && lastIndex >= index);",
      "return true;",
    ),
  ]),
  bug(
    "counted late",
    "a witness counts until its release is confirmed instead of until it is requested",
    [
      witnessing(
        "witness.released(s.nowMs, s.log.lastIndex);",
        "witness.released(s.nowMs, s.log.lastIndex);\n        witness.isFollowing = true;",
      ),
      witnessing(
        "witness.aim = WitnessAim.nothing;\n    if (s.role !== Role.leader) {",
        "witness.aim = WitnessAim.nothing;\n    witness.isFollowing = false;\n    updateWitnessProgress(s);\n" +
          "    if (s.role !== Role.leader) {",
      ),
    ],
  ),
  bug("vote of the past", "a witness counts because it voted for the leader in an earlier term", [
    witnessing(
      "const isFollowing = peer.hasGranted;",
      "const isFollowing = peer.hasGranted || peer.witness.followingSinceMs > 0;",
    ),
  ]),
  bug("unchanged", "an unchanged record is taken as proof that the release failed", [
    witnessing(
      "    else {\n        proceed(s, peer, witness);\n    }\n}\n/** Performs the next step",
      "    else if (witness.aim === WitnessAim.release && s.role === Role.leader) {\n" +
        "        witness.aim = WitnessAim.nothing;\n        witness.follow(s.nowMs);\n" +
        "        updateWitnessProgress(s);\n    }\n" +
        "    else {\n        proceed(s, peer, witness);\n    }\n}\n/** Performs the next step",
    ),
  ]),
  bug("old term", "a restarted leader continues in its old term", [
    {
      file: "core/election/candidate.js",
      find: "enterTerm(s, s.term + 1, s.id);",
      replace: "enterTerm(s, s.vote === s.id ? s.term : s.term + 1, s.id);",
    },
  ]),
  bug("volatile ack", "a replica acknowledges entries that are not durable yet", [
    {
      file: "core/replication/follower.js",
      find: "s.acks.release(s.writes.durableSequence)",
      replace: "s.acks.release(Infinity)",
    },
  ]),
  bug("wiped replica", "a replica that has lost its disk stays a member", [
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
    {
      file: "../testing/random/run-profile.js",
      find: "return Math.floor((voterCount - 1) / 2);",
      replace: "return 1;",
    },
    {
      file: "../testing/random/faults/faults.js",
      find: "witness: [",
      replace: "witness: [wipe, ",
    },
  ]),
  bug("term of the record", "a vote does not raise the record's term", [
    witnessing(
      "witness.call(peer.id, ownRecord(s, Infinity))",
      "witness.call(peer.id, { ...ownRecord(s, Infinity), term: record.term })",
    ),
  ]),
  bug("restored store", "the witness store is restored from a backup", [
    store(
      "this.states.set(witness, { record: swap.record,",
      "this.backup ??= this.follows === 2 ? this.states.get(witness)?.record : undefined;\n" +
        "        this.states.set(witness, { record: swap.record,",
    ),
    store(
      "this.#cut.clear();",
      "this.#cut.clear();\n" +
        "        const { record, version } = this.states.get(this.id);\n" +
        "        this.states.set(this.id, { record: this.backup ?? record, version: version + 1 });",
    ),
  ]),
  bug("new record", "the record of a witness that has voted is recreated", [
    store(
      "this.#cut.clear();",
      "this.#cut.clear();\n" +
        "        const { version } = this.states.get(this.id);\n" +
        "        this.states.set(this.id, { record: NEW_WITNESS, version: version + 1 });",
    ),
  ]),
  bug(
    "index of the peer",
    "a witness is released at the other replica's match index",
    [
      witnessing(
        "witness.released(s.nowMs, s.log.lastIndex);",
        "witness.released(s.nowMs, Math.min(...s.peers.filter((each) => each.witness === null)" +
          ".map((each) => each.matchIndex)));",
      ),
    ],
    80,
  ),
];

function bug(id: string, what: string, patches: readonly Patch[], seed = 1): HistoricalBug {
  return { id, what, patches, runs: "core", focus: "witness", budget: 2000, seed };
}

function witnessing(find: string, replace: string): Patch {
  return { file: "core/witness/witnessing.js", find, replace };
}

function store(find: string, replace: string): Patch {
  return { file: "../testing/sim/sim-witness.js", find, replace };
}
