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

/** Everything that is wrong with the members that a request asks for. */
export function problemsOf(active: Configuration, request: AskedMembers): string[] {
  const { next, members } = request;
  const problems: string[] = problemsOfWitnesses(active, request);
  if (next.voters.length === 0) {
    problems.push("voters: empty; a group has at least one");
  }
  const seen = new Set<NodeId>();
  for (const id of [...next.voters, ...next.observers]) {
    if (seen.has(id)) {
      problems.push(`node ${id}: named twice`);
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

/** Once in the log, an address that nobody can dial stays there. */
export function problemsOfAddresses(members: Addresses): string[] {
  const problems: string[] = [];
  for (const { nodeId, host, port } of members) {
    if (host === "" || host.length > MAX_HOST_CHARS) {
      problems.push(`node ${nodeId}: the host is empty or too long`);
    }
    if (!Number.isInteger(port) || port < 1 || port > MAX_PORT) {
      problems.push(`node ${nodeId}: the port ${port} is not within 1..${MAX_PORT}`);
    }
  }
  return problems;
}

type Addresses = readonly {
  readonly nodeId: NodeId;
  readonly host: string;
  readonly port: number;
}[];

/** One record stands for one vote, and somebody has to have the log. */
function problemsOfWitnesses(
  active: Configuration,
  { next, witnesses = active.witnesses ?? [] }: AskedMembers,
): string[] {
  const before = active.witnesses ?? [];
  const voting = next.voters.filter((id) => witnesses.includes(id));
  const problems = next.observers
    .filter((id) => witnesses.includes(id))
    .map((id) => `node ${id}: a witness votes, it cannot observe`);
  if (voting.length > 1) {
    problems.push(`witnesses ${voting.join(", ")}: a group has one at most`);
  }
  const isReplica = (id: NodeId): boolean => !voting.includes(id) && !before.includes(id);
  const hasOtherReplicas = !isSameSet(
    active.voters.filter(isReplica),
    next.voters.filter(isReplica),
  );
  if (hasOtherReplicas && !isSameSet(before, voting)) {
    // A leader that loses its last entries in a crash could be needed by a half that does not have its witness.
    problems.push("voters: replicas and witness change one after the other");
  }
  if (voting.length > 0 && next.voters.length === voting.length) {
    problems.push("voters: only a witness; somebody has to keep the log");
  }
  return problems;
}

function problemsOfMember(
  active: Configuration,
  id: NodeId,
  { members, mayReturn = false, witnesses = [] }: AskedMembers,
): string[] {
  if (!Number.isInteger(id) || id < 1 || id > MAX_NODE_ID) {
    return [`node ${id}: the id is not within 1..2^32-1`];
  }
  // Its record says what was at the time of its removal.
  const isFinal = !mayReturn || witnesses.includes(id);
  if (active.removed.includes(id) && isFinal) {
    return [
      `node ${id}: was a member before; a node that comes back gets a new id and an empty log`,
    ];
  }
  const isKnown =
    active.voters.includes(id) ||
    active.observers.includes(id) ||
    witnesses.includes(id) ||
    members.some(({ nodeId }) => nodeId === id);
  return isKnown ? [] : [`node ${id}: not a member, and no address is given for it`];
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
      problems.push(`node ${nodeId}: ${memberAddress} is the address of node ${owner} too`);
    }
    owners.set(memberAddress, owner ?? nodeId);
  }
  return problems;
}
