import type { OwnerShare } from "./owner-shares.ts";

/** The state of an open session. */
export interface Session {
  /** Index of the entry that opened it. */
  readonly id: number;
  readonly secret: bigint;
  /** The owner's usage across all its sessions. */
  readonly share: OwnerShare;
  /** Log time of the last use. */
  usedMs: number;
  /** Calls below this sequence number are acknowledged, and their results are discarded. */
  answered: number;
  /** Encoded results by sequence number. */
  readonly results: Map<number, Buffer>;
}
