import { decodeMessage, encodeMessage, ByteWriter } from "@dt/codec";
import { ConfigPayload as Wire } from "../gen/raft.ts";

/** A member of a group, with the address at which clients and other members reach it. */
export interface Member {
  /** 1 to 2^32-1. */
  readonly nodeId: number;
  readonly host: string;
  readonly port: number;
}

/** The kind of a CONFIG entry, stored in its `bizType`. */
export const ConfigKind = {
  /** Starts a change by entering a joint configuration. */
  prepare: 1,
  /** Completes a change with the new members. */
  commit: 2,
  /** Aborts a change and keeps the old members. */
  abort: 3,
} as const;
export type ConfigKind = (typeof ConfigKind)[keyof typeof ConfigKind];

/** The payload of a CONFIG entry: the complete configuration, which is active from that entry on. */
export interface ConfigPayload {
  /** Every member once, with its address. */
  readonly members: readonly Member[];
  readonly voters: readonly number[];
  readonly observers: readonly number[];
  /** Empty unless the configuration is joint. Commits and elections then need a majority of both voter sets. */
  readonly nextVoters: readonly number[];
  readonly nextObservers: readonly number[];
  /** Index of the joint configuration that this one ends; 0 for a joint one. */
  readonly prepareIndex: number;
  /** Joint configuration only: the leader leaves it automatically once it is committed. */
  readonly leavesByItself: boolean;
  /** Ids of former members. They rejoin only if a change explicitly allows it, because their disks may have changed. */
  readonly removed: readonly number[];
  /** Whether this configuration ends a joint one by reverting to the old members. */
  readonly isAbort: boolean;
  /** The voters that are witnesses and have no log or address. Default none. */
  readonly witnesses?: readonly number[];
  /**
   * The history that began when the members were last forced or restored. Nodes that it left out are in terms below `term`.
   * `startMs` is the time, and orders histories. It is 0 for a history that began below feature level 5.
   */
  readonly history?: { readonly term: number; readonly startMs: number } | undefined;
}

/** Encodes a configuration as the payload of a CONFIG entry. */
export function encodeConfigPayload(config: ConfigPayload): Buffer {
  const writer = new ByteWriter(64 + config.members.length * 32);
  encodeMessage(writer, Wire, {
    members: config.members.map(({ nodeId, host, port }) => ({ nodeId, host, port })),
    voters: [...config.voters],
    observers: [...config.observers],
    nextVoters: [...config.nextVoters],
    nextObservers: [...config.nextObservers],
    prepareIndex: config.prepareIndex,
    leavesByItself: config.leavesByItself,
    removed: [...config.removed],
    isAbort: config.isAbort,
    witnesses: [...(config.witnesses ?? [])],
    history: config.history,
  });
  return Buffer.from(writer.buf.subarray(0, writer.pos));
}

/** Decodes the payload of a CONFIG entry. Throws a `CodecError` if it is invalid. */
export function decodeConfigPayload(payload: Buffer): ConfigPayload {
  const { history, ...config } = decodeMessage(Wire, payload, 0, payload.length);
  return history === undefined ? config : { ...config, history };
}
