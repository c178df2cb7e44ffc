import { type ConfigPayload, decodeConfigPayload } from "../../entry/config-payload.ts";
import type { NodeId } from "../message.ts";

/**
 * The members of a group. If `nextVoters` is not empty, the configuration is joint: commits, elections and
 * read confirmations need a majority of both `voters` and `nextVoters` (Raft paper, section 6). Observers
 * receive the log but never count toward a quorum. No list contains an id twice.
 */
export interface Membership {
  readonly voters: readonly NodeId[];
  readonly observers: readonly NodeId[];
  readonly nextVoters: readonly NodeId[];
  readonly nextObservers: readonly NodeId[];
}

/** A CONFIG entry of a log. */
export interface ConfigEntry {
  readonly index: number;
  readonly term: number;
  /** See `ConfigPayload`. */
  readonly payload: Buffer;
}

/** A membership configuration with the index and term of its log entry. Index 0 is the initial configuration. */
export interface Configuration extends ConfigPayload {
  readonly index: number;
  readonly term: number;
}

/** Decodes a CONFIG entry. Throws a `CodecError` if the payload is invalid. */
export function configurationOf({ index, term, payload }: ConfigEntry): Configuration {
  return { ...decodeConfigPayload(payload), index, term };
}

export function isJoint(membership: Membership): boolean {
  return membership.nextVoters.length > 0;
}

/** Whether the node is a voter in at least one half. */
export function isVoterIn({ voters, nextVoters }: Membership, id: NodeId): boolean {
  return voters.includes(id) || nextVoters.includes(id);
}

export function isMemberOf(membership: Membership, id: NodeId): boolean {
  return (
    isVoterIn(membership, id) ||
    membership.observers.includes(id) ||
    membership.nextObservers.includes(id)
  );
}

/** Returns every member once: voters, then next voters, then observers. */
export function membersOf(membership: Membership): NodeId[] {
  const { voters, nextVoters, observers, nextObservers } = membership;
  return [...new Set([...voters, ...nextVoters, ...observers, ...nextObservers])];
}

export function isSameSet(a: readonly NodeId[], b: readonly NodeId[]): boolean {
  return a.length === b.length && a.every((id) => b.includes(id));
}

export function quorumSize(voterCount: number): number {
  return (voterCount >>> 1) + 1;
}

export function nodeIdOf({ nodeId }: { readonly nodeId: NodeId }): NodeId {
  return nodeId;
}
