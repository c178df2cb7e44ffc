import type { ReportedGroup } from "../gen/groups.ts";

/** A group whose running nodes have had no leader for this long needs attention. */
const ELECTION_MS = 10_000;

/** What a partition rejects, and why. */
export const NO_SPACE =
  "sends, because too few replicas are running and have disk space; free disks, trim topics, or start nodes that are down";

/** The health of a group at one moment. */
export interface GroupHealth {
  readonly term: number;
  /** The number of entries that the slowest replica has not written to disk. */
  readonly lag: number;
  /** How many more nodes the group can lose. A negative value means that it is already unavailable. */
  readonly spare: number;
  /**
   * For a group with a witness: how long one node has had the only copy of new entries. 0 if both replicas have them.
   */
  readonly aloneMs: number;
  /** How long the group has had no leader. 0 if it has one. */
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
  /** 0 if there is no leader. The leader may be reachable only by its followers. */
  readonly leaderId: number;
  /** The reports of the nodes that run the group. */
  readonly running: readonly NodeFacts[];
  /** The nodes that must never start again. Default: none. */
  readonly abandoned?: readonly number[];
}

export type NodeFacts = {
  readonly nodeId: number;
  readonly isCutOff?: true | undefined;
  readonly isPaused?: true | undefined;
} & Pick<
  ReportedGroup,
  "term" | "lag" | "aloneMs" | "leaderlessMs" | "witnessFault" | "lacksSpace"
>;

export function healthOf(facts: GroupFacts): GroupHealth {
  const { running, leaderId, voters } = facts;
  const leader = running.find(({ nodeId }) => nodeId === leaderId) ?? null;
  const up = running.filter(
    ({ nodeId, isCutOff, isPaused }) => voters.includes(nodeId) && !isCutOff && !isPaused,
  ).length;
  const { aloneMs = 0, lag = 0 } = leader ?? {};
  const term = Math.max(0, ...running.map((each) => each.term));
  if (leader === null && leaderId !== 0) {
    const advice = `the leader does not respond: other nodes can reach node ${leaderId}, but this machine cannot`;
    const spare = Math.max(0, spareOf(facts, up));
    return { term, lag, spare, aloneMs, leaderlessMs: 0, advice };
  }
  const ledSpare = aloneMs > 0 ? 0 : spareOf(facts, up);
  return {
    term,
    lag,
    spare: leader === null ? -1 : ledSpare,
    aloneMs,
    leaderlessMs: leader === null ? Math.max(0, ...running.map((each) => each.leaderlessMs)) : 0,
    advice: leader === null ? adviceOnOutage(facts, up) : adviceOnDegraded(facts, aloneMs),
  };
}

/** The leader that the nodes of a group report for the highest term, or 0. */
export function followedIn(
  reports: readonly { readonly term: number; readonly leaderId: number }[],
): number {
  return reports.toSorted((a, b) => b.term - a.term || b.leaderId - a.leaderId)[0]?.leaderId ?? 0;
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
  const withoutWitness = up - majority;
  // At least one replica with the data must remain.
  return Math.min(
    up - 1,
    hasWitness && withoutWitness < recordSpare ? withoutWitness + 1 : withoutWitness,
  );
}

/** The `recordSpare` of a group whose witness record is lost. */
export const NO_RECORD_SPARE = -1;

/** How many failures among `members` the config group tolerates, if it can lose `spare` of its own voters. */
export function recordSpareOf(
  spare: number,
  configVoters: readonly number[],
  members: readonly number[],
): number {
  return spare >= 0 && !members.some((id) => configVoters.includes(id)) ? Infinity : spare;
}

function adviceOnDegraded(
  { voters, leaderId, running, abandoned = [] }: GroupFacts,
  aloneMs: number,
): string {
  if (running.some(({ lacksSpace }) => lacksSpace)) {
    return `the partition rejects ${NO_SPACE}`;
  }
  const paused = running.flatMap(({ nodeId, isPaused }) => (isPaused ? nodeId : []));
  if (paused.length > 0) {
    return `${nodes(paused)} gets no new messages, because its disk is nearly full. Free its disk, trim topics, or replace the node`;
  }
  if (aloneMs === 0) {
    return "";
  }
  const others = voters.filter((id) => id !== leaderId);
  const missing = others.filter((id) => !running.some(({ nodeId }) => nodeId === id));
  const ifMissing = missing.some((id) => abandoned.includes(id))
    ? `${nodes(missing)} was abandoned, so replace it with dt cluster replace`
    : `start ${nodes(missing)}, or replace it with dt cluster replace`;
  const ifRunning =
    others.length > 0
      ? `${nodes(others)} is catching up`
      : "dt cluster balance adds a second replica";
  const help = missing.length > 0 ? ifMissing : ifRunning;
  return `node ${leaderId} has had the only copy of new entries for ${span(aloneMs)}. If it fails, the group is unavailable until it returns: ${help}`;
}

function adviceOnOutage(facts: GroupFacts, up: number): string {
  const { voters, running, hasWitness, abandoned = [] } = facts;
  const down = voters.filter((id) => !running.some(({ nodeId }) => nodeId === id));
  const gone = down.filter((id) => abandoned.includes(id));
  const missing = down.filter((id) => !gone.includes(id));
  const sinceMs = Math.max(0, ...running.map(({ leaderlessMs }) => leaderlessMs));
  const outage = sinceMs === 0 ? "unavailable" : `unavailable for ${span(sinceMs)}`;
  const recoverHint = "dt cluster recover shows what would be lost";
  const faults = running.map(({ witnessFault }) => witnessFault);
  const isStuck =
    spareOf(facts, up + missing.length) < 0 ||
    (hasWitness && (faults.includes("behind") || faults.includes("absent")));
  if (gone.length > 0 && isStuck && !(hasWitness && faults.includes("silent"))) {
    const cause = faults.includes("absent") ? "the witness record is lost; " : "";
    return `${outage}: ${cause}${nodes(gone)} was abandoned and must stay stopped. ${recoverHint}`;
  }
  if (up === 0) {
    return voters.length === 0 ? "" : `no node of the group responds: start ${nodes(missing)}`;
  }
  if (hasWitness && faults.includes("silent")) {
    const start = missing.length === 0 ? "" : `. Start ${nodes(missing)}`;
    return `${outage}: the config group, which stores the witness, does not respond${start}`;
  }
  const help = missing.length === 0 ? "" : `Start ${nodes(missing)}. If it is permanently lost, `;
  if (hasWitness && faults.includes("absent")) {
    const cause =
      "the witness record is lost; once both nodes are running, dt cluster renew-witnesses creates a new one";
    return `${outage}: ${cause}. ${help}${recoverHint}`;
  }
  if (hasWitness && faults.includes("behind")) {
    const cause = `${nodes(running.map(({ nodeId }) => nodeId))} may lack acknowledged entries`;
    return `${outage}: ${cause}. ${help}${recoverHint}`;
  }
  if (spareOf(facts, up) < 0) {
    return `${outage}: too few nodes of the group are running. Start ${nodes(missing)}`;
  }
  // The quorum can differ from the reported voters during a membership change, for example one that adds the witness.
  const isElecting = running.some(
    ({ nodeId, leaderlessMs }) => voters.includes(nodeId) && leaderlessMs < ELECTION_MS,
  );
  const next = missing.length === 0 ? "See their logs" : `Start ${nodes(missing)}`;
  return isElecting ? "" : `${outage}: the running nodes cannot elect a leader. ${next}`;
}

/** Formats ids as `node 1, 2`. */
function nodes(ids: readonly number[]): string {
  return `node ${ids.join(", ")}`;
}

/** Formats a duration, such as `40 s`, `3 min`, `5 h` or `2 days`. */
export function span(ms: number): string {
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
