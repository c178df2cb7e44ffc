import { methodId } from "../wire/method-id.ts";
import type { Metadata } from "../wire/metadata.ts";

/** A request on whose behalf calls are made. They inherit its deadline and trace context. */
export interface CallParent {
  /** A performance.now() time, or 0 for no deadline. */
  readonly deadlineMs: number;
  readonly traceparent: string | null;
  /** Asks the peer to attach the note of its command table to the response. */
  readonly asksNote?: boolean;
  /** The metadata of the call itself, unlike the `metadata` that a request has received. @internal */
  readonly outgoingMetadata?: Metadata | undefined;
  /** The method that is called. @internal */
  readonly outgoingMethod?: MethodIdentity | undefined;
}

/** Identifies a method whose command is derived from its name. It is also the parent of a call that inherits nothing. @internal */
export class MethodIdentity implements CallParent {
  readonly deadlineMs: number = 0;
  readonly traceparent: null = null;
  readonly outgoingMethod: MethodIdentity = this;
  readonly name: string;
  readonly id: number;
  /** Another method of its service has the same command, so a peer that does not check ids might run that one. */
  readonly isShared: boolean;

  constructor(name: string, isShared: boolean) {
    this.name = name;
    this.id = methodId(name);
    this.isShared = isShared;
  }
}

/** Returns the parent for a call that sends this metadata and method id. */
export function sending(
  metadata: Metadata | undefined,
  parent: CallParent | null = null,
  method?: MethodIdentity,
): CallParent | null {
  if (metadata === undefined && (parent === null || method === undefined)) {
    return method ?? parent;
  }
  const { deadlineMs = 0, traceparent = null, asksNote = false } = parent ?? {};
  return { deadlineMs, traceparent, asksNote, outgoingMetadata: metadata, outgoingMethod: method };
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
