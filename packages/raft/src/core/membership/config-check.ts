import { addressText } from "./address-text.ts";
import type { ConfigRequest } from "./config-request.ts";
import { type Configuration, isSameSet } from "./membership.ts";
import type { NodeId } from "../message.ts";

const MAX_NODE_ID = 0xffff_ffff;
const MAX_PORT = 0xffff;
const MAX_HOST_CHARS = 255;

export type AskedMembers = Pick<
  Extract<ConfigRequest, { action: "prepare" }>,
  "next" | "members" | "mayReturn" | "witnesses"
>;

/** Validates the requested membership and returns every problem. */
export function problemsOf(active: Configuration, request: AskedMembers): string[] {
  const { next, members } = request;
  const problems: string[] = problemsOfWitnesses(active, request);
  if (next.voters.length === 0) {
    problems.push("voters: empty list; a group needs at least one voter");
  }
  const seen = new Set<NodeId>();
  for (const id of [...next.voters, ...next.observers]) {
    if (seen.has(id)) {
      problems.push(`node ${id}: is listed twice`);
    }
    seen.add(id);
    problems.push(...problemsOfMember(active, id, request));
  }
  for (const { nodeId } of members) {
    if (!seen.has(nodeId)) {
      problems.push(`node ${nodeId}: has an address but is neither voter nor observer`);
    }
  }
  problems.push(...problemsOfAddresses(members));
  return [...problems, ...sharedAddresses(active, members, seen)];
}

/** Validates addresses before they reach the log, where an unusable one would be permanent. */
export function problemsOfAddresses(members: Addresses): string[] {
  const problems: string[] = [];
  for (const { nodeId, host, port } of members) {
    if (host === "" || host.length > MAX_HOST_CHARS) {
      problems.push(`node ${nodeId}: the host is empty or too long`);
    }
    if (!Number.isInteger(port) || port < 1 || port > MAX_PORT) {
      problems.push(`node ${nodeId}: the port ${port} is outside the range 1 to ${MAX_PORT}`);
    }
  }
  return problems;
}

type Addresses = readonly {
  readonly nodeId: NodeId;
  readonly host: string;
  readonly port: number;
}[];

/** A witness record represents exactly one vote, and at least one voter must store the log. */
function problemsOfWitnesses(
  active: Configuration,
  { next, witnesses = active.witnesses ?? [] }: AskedMembers,
): string[] {
  const before = active.witnesses ?? [];
  const voting = next.voters.filter((id) => witnesses.includes(id));
  const problems = next.observers
    .filter((id) => witnesses.includes(id))
    .map((id) => `witness ${id}: a witness cannot be an observer`);
  if (voting.length > 1) {
    problems.push(`witnesses ${voting.join(", ")}: a group can have at most one`);
  }
  const isReplica = (id: NodeId): boolean => !voting.includes(id) && !before.includes(id);
  const hasOtherReplicas = !isSameSet(
    active.voters.filter(isReplica),
    next.voters.filter(isReplica),
  );
  if (hasOtherReplicas && !isSameSet(before, voting)) {
    // Otherwise a half without the leader's witness could depend on that leader after it lost its
    // last entries in a crash.
    problems.push("voters: replicas and the witness must be changed in separate steps");
  }
  if (voting.length > 0 && next.voters.length === voting.length) {
    problems.push("voters: a witness cannot be the only voter, because it stores no log");
  }
  return problems;
}

function problemsOfMember(
  active: Configuration,
  id: NodeId,
  { members, mayReturn = false, witnesses = [] }: AskedMembers,
): string[] {
  if (!Number.isInteger(id) || id < 1 || id > MAX_NODE_ID) {
    return [`node ${id}: the id must be from 1 to 2^32-1`];
  }
  // A removed witness can never return, because its record is stale.
  if (active.removed.includes(id) && witnesses.includes(id)) {
    return [`witness ${id}: was a member before and was removed; a new witness needs a new id`];
  }
  if (active.removed.includes(id) && !mayReturn) {
    return [
      `node ${id}: was a member before and was removed; it must rejoin with a new id and an empty log`,
    ];
  }
  const isKnown =
    active.voters.includes(id) ||
    active.observers.includes(id) ||
    witnesses.includes(id) ||
    members.some(({ nodeId }) => nodeId === id);
  return isKnown ? [] : [`node ${id}: is not a member, and the request has no address for it`];
}

function sharedAddresses(
  active: Configuration,
  members: Addresses,
  wanted: ReadonlySet<NodeId>,
): string[] {
  const memberAddresses = new Map<NodeId, string>();
  for (const member of [...active.members, ...members]) {
    if (wanted.has(member.nodeId) && member.host !== "") {
      memberAddresses.set(member.nodeId, addressText(member));
    }
  }
  const owners = new Map<string, NodeId>();
  const problems: string[] = [];
  for (const [nodeId, memberAddress] of memberAddresses) {
    const owner = owners.get(memberAddress);
    if (owner !== undefined) {
      problems.push(`node ${nodeId}: ${memberAddress} is also the address of node ${owner}`);
    }
    owners.set(memberAddress, owner ?? nodeId);
  }
  return problems;
}
