import type { NodeId } from "../../core/message.ts";

/** A bundle on its way: the items in `[start, end)` of `buf`, valid during the call that gets it. */
export interface Bundle {
  /** Of its sender's, and never used again. */
  readonly number: number;
  readonly buf: Buffer;
  readonly start: number;
  readonly end: number;
}

/** The entries of the bundle are durable at the sender of this, and all before them; but for those of the `refused` groups. */
export interface BundleReply {
  readonly number: number;
  readonly refused: readonly number[];
}

/** Carries bundles and their replies between nodes. Both may be lost. */
export interface BundleLink {
  /** The node is connected and takes bundles. */
  knowsBundles(id: NodeId): boolean;
  /** Behind the appends that were sent before. False when it was dropped at once. */
  sendBundle(to: NodeId, bundle: Bundle): boolean;
  sendBundleReply(to: NodeId, reply: BundleReply): void;
}
