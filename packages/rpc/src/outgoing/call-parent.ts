import type { Metadata } from "../wire/metadata.ts";

/** A request on whose behalf calls are made. They inherit its deadline and trace context. */
export interface CallParent {
  /** A performance.now() time, or 0 for no deadline. */
  readonly deadlineMs: number;
  readonly traceparent: string | null;
  /** Asks the peer to attach the note of its command table to the response. */
  readonly asksNote?: boolean;
  /** The metadata of the call itself, unlike the `metadata` that a request has received. @internal */
  readonly outgoingMetadata?: Metadata;
}

/** Returns the parent for a call that sends this metadata. */
export function sending(
  metadata: Metadata | undefined,
  parent: CallParent | null = null,
): CallParent | null {
  if (metadata === undefined) {
    return parent;
  }
  const { deadlineMs = 0, traceparent = null, asksNote = false } = parent ?? {};
  return { deadlineMs, traceparent, asksNote, outgoingMetadata: metadata };
}

/** The parent of a call that asks for a note, and inherits nothing. */
export const ASKS_NOTE: CallParent = { deadlineMs: 0, traceparent: null, asksNote: true };

/** The timeout of a call on behalf of `parent`. Negative if no time is left. */
export function timeWithin(parent: CallParent, timeoutMs: number): number {
  if (parent.deadlineMs === 0) {
    return timeoutMs;
  }
  // 0 would mean no deadline.
  const leftMs = parent.deadlineMs - performance.now() || -1;
  return timeoutMs === 0 ? leftMs : Math.min(timeoutMs, leftMs);
}
