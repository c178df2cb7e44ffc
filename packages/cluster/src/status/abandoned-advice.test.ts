import { expect, test } from "vitest";
import type { NodeReport, ReportedGroup } from "../gen/groups.ts";
import { buildClusterStatus } from "./cluster-status.ts";

interface Situation {
  /** The members of the cluster. Only node 1 runs. */
  readonly nodeIds: readonly number[];
  readonly abandoned?: number[];
  readonly members: number[];
  readonly witness?: number;
  readonly own?: Partial<ReportedGroup>;
}

function adviceOn({ nodeIds, abandoned, members, witness, own }: Situation): string | undefined {
  const quiet = { code: "", reason: "", term: 1, leaderId: 0, lag: 0, aloneMs: 0, leaderlessMs: 0 };
  const log = { lastIndex: 1, lastStampMs: 0, heardCommitIndex: 0, witnessFault: "" };
  const named = { groupId: 7, kind: "tree", incarnation: 1, phase: "running", voters: members };
  const report: NodeReport = {
    nodeId: 1,
    revision: 1,
    kinds: [],
    isDrained: false,
    differences: [],
    lacksSpace: false,
    underReplicated: [],
    groups: members.includes(1) ? [{ ...named, ...quiet, ...log, ...own }] : [],
    ...(abandoned && { abandoned: { nodeIds: abandoned } }),
  };
  const entry = { kind: "tree", options: {}, state: "wanted", incarnation: 1 } as const;
  const groups = [{ groupId: 7, entry: { ...entry, members, witness }, revision: 1 }];
  return buildClusterStatus(
    { leaderId: 1, term: 1, lastIndex: 1, leaderlessMs: 0, progress: [] },
    { groups, withoutWitness: new Set(), wantedReplicas: new Map() },
    nodeIds.map((nodeId) => ({ nodeId, report: nodeId === 1 ? report : null, reason: "" })),
  ).groups[1]?.outlook.advice;
}

const FOUR = [1, 2, 3, 4];
const PAIR = { nodeIds: FOUR, abandoned: [2], members: [1, 2], witness: 9 };

test.each<[Situation, RegExp]>([
  [{ nodeIds: [1], members: [2, 3] }, /node 2, 3 was abandoned .* dt cluster recover shows /u],
  [{ nodeIds: [1], members: [1, 2, 3] }, /node 2, 3 was abandoned .* dt cluster recover shows /u],
  [{ nodeIds: FOUR, abandoned: [2, 3], members: [2, 3, 4] }, /node 2, 3 was abandoned/u],
  [{ nodeIds: FOUR, abandoned: [2], members: [1, 2, 3] }, /\. Start node 3$/u],
  [
    { ...PAIR, own: { witnessFault: "behind" } },
    /node 2 was abandoned .* dt cluster recover shows /u,
  ],
  [{ ...PAIR, own: { leaderId: 1, aloneMs: 5000 } }, /node 2 was abandoned, so replace it/u],
])("never advises starting an abandoned node: %j", (situation, expected) => {
  const advice = adviceOn(situation);
  expect(advice).toMatch(expected);
  expect(advice).not.toMatch(/start node [^.]*2/iu);
});
