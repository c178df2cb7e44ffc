import type { ReportedGroup } from "../gen/groups.ts";

/** How a group stands at one moment. */
export interface GroupHealth {
  readonly term: number;
  /** Entries that the last of its nodes does not have on its disk. */
  readonly lag: number;
  /** How many more nodes the group can lose. Below 0 it is already unavailable. */
  readonly spare: number;
  /** With a witness: for how long one node has had the only copy of what is new; 0 = both have it. */
  readonly aloneMs: number;
  /** For how long its nodes have known no leader; 0 = one leads. */
  readonly leaderlessMs: number;
  /** The problem and how to fix it; empty if no action is needed. */
  readonly advice: string;
}

export interface GroupFacts {
  readonly groupId: number;
  readonly voters: readonly number[];
  readonly hasWitness: boolean;
  /** See `spareOf`. */
  readonly recordSpare: number;
  /** Also one that only its followers can reach; 0 for none. */
  readonly leaderId: number;
  /** What the nodes say that run it. */
  readonly running: readonly NodeFacts[];
}

export type NodeFacts = { readonly nodeId: number } & Pick<
  ReportedGroup,
  "term" | "lag" | "aloneMs" | "leaderlessMs" | "witnessFault"
>;

export function healthOf(facts: GroupFacts): GroupHealth {
  const { running, leaderId, voters } = facts;
  const leader = running.find(({ nodeId }) => nodeId === leaderId) ?? null;
  const up = running.filter(({ nodeId }) => voters.includes(nodeId)).length;
  const { aloneMs = 0, lag = 0 } = leader ?? {};
  const term = Math.max(0, ...running.map((each) => each.term));
  if (leader === null && leaderId !== 0) {
    const advice = `its leader does not answer: other nodes reach node ${leaderId}, and this machine does not`;
    const spare = Math.max(0, spareOf(facts, up));
    return { term, lag, spare, aloneMs, leaderlessMs: 0, advice };
  }
  return {
    term,
    lag,
    spare: leader === null ? -1 : aloneMs > 0 ? 0 : spareOf(facts, up),
    aloneMs,
    leaderlessMs: leader === null ? Math.max(0, ...running.map((each) => each.leaderlessMs)) : 0,
    advice: leader === null ? adviceOnOutage(facts, up) : adviceOnDegraded(facts, aloneMs),
  };
}

/** The leader that the nodes of a group name, by the newest term that one of them knows; 0 for none. */
export function followedIn(
  said: readonly { readonly term: number; readonly leaderId: number }[],
): number {
  return said.toSorted((a, b) => b.term - a.term || b.leaderId - a.leaderId)[0]?.leaderId ?? 0;
}

/**
 * How many more voters a group can lose while `up` of them run. A witness votes only while the config group, which stores
 * its record, is available. That group tolerates `recordSpare` of the same failures.
 */
export function spareOf(
  { voters, hasWitness, recordSpare }: Pick<GroupFacts, "voters" | "hasWitness" | "recordSpare">,
  up: number,
): number {
  const majority = Math.floor((voters.length + (hasWitness ? 1 : 0)) / 2) + 1;
  const alone = up - majority;
  // One of them has to have the data.
  return Math.min(up - 1, hasWitness && alone < recordSpare ? alone + 1 : alone);
}

/** The `recordSpare` of a group whose witness has no record any more. */
export const NO_RECORD_SPARE = -1;

/** How many failures among `members` the config group tolerates, if it can lose `spare` of its own voters. */
export function recordSpareOf(
  spare: number,
  configVoters: readonly number[],
  members: readonly number[],
): number {
  return spare >= 0 && !members.some((id) => configVoters.includes(id)) ? Infinity : spare;
}

function adviceOnDegraded({ voters, leaderId, running }: GroupFacts, aloneMs: number): string {
  if (aloneMs === 0) {
    return "";
  }
  const others = voters.filter((id) => id !== leaderId);
  const missing = others.filter((id) => !running.some(({ nodeId }) => nodeId === id));
  const help =
    missing.length > 0
      ? `start ${nodes(missing)}, or give its place to another node: dt cluster replace`
      : others.length > 0
        ? `${nodes(others)} is catching up`
        : "dt cluster balance gives it a second one";
  return `node ${leaderId} has had the only copy of new entries for ${span(aloneMs)}. If it fails, the group stands still until it is back: ${help}`;
}

function adviceOnOutage(facts: GroupFacts, up: number): string {
  const { groupId, voters, running, hasWitness } = facts;
  const missing = voters.filter((id) => !running.some(({ nodeId }) => nodeId === id));
  const sinceMs = Math.max(0, ...running.map(({ leaderlessMs }) => leaderlessMs));
  const still = sinceMs === 0 ? "it stands still" : `it has stood still for ${span(sinceMs)}`;
  if (up === 0) {
    return voters.length === 0 ? "" : `none of its nodes answers: start ${nodes(missing)}`;
  }
  const faults = running.map(({ witnessFault }) => witnessFault);
  if (hasWitness && faults.includes("silent")) {
    const start = missing.length === 0 ? "" : `. Start ${nodes(missing)}`;
    return `${still}: the cluster's own group, which has a vote in it, does not answer${start}`;
  }
  const giveUp = `dt cluster take-over ${groupId} says what would be lost`;
  const help = missing.length === 0 ? "" : `Start ${nodes(missing)}. If it is gone for good, `;
  if (hasWitness && faults.includes("absent")) {
    const cause =
      "the record of its third vote is gone: once both nodes run, dt cluster renew-witnesses makes one";
    return `${still}: ${cause}. ${help}${giveUp}`;
  }
  if (hasWitness && faults.includes("behind")) {
    const cause = `${nodes(running.map(({ nodeId }) => nodeId))} may lack acknowledged entries`;
    return `${still}: ${cause}. ${help}${giveUp}`;
  }
  return spareOf(facts, up) < 0
    ? `${still}: too few of its nodes run. Start ${nodes(missing)}`
    : "";
}

/** `node 1, 2` */
function nodes(ids: readonly number[]): string {
  return `node ${ids.join(", ")}`;
}

/** For people: `40 s`, `3 min`, `5 h`, `2 days`. */
function span(ms: number): string {
  const seconds = Math.round(ms / 1000);
  if (seconds < 120) {
    return `${seconds} s`;
  }
  const minutes = Math.round(seconds / 60);
  const hours = Math.round(minutes / 60);
  if (minutes < 120) {
    return `${minutes} min`;
  }
  return hours < 48 ? `${hours} h` : `${Math.round(hours / 24)} days`;
}
