import type { OwnerShare } from "./owner-shares.ts";

/** Takes the place of a result if the call has only a mark. Compare it by identity. */
export const MARK: Buffer = Buffer.from(new ArrayBuffer(0));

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
  /** Encoded results by sequence number, or `MARK`. */
  readonly results: Map<number, Buffer>;
  /** The checksums of the entries that gave those results, if the group checks retries. */
  readonly checksums: Map<number, number>;
}
