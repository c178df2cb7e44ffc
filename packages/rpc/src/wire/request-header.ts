import type { RequestExtension } from "./extension.ts";

/** The header of a request or one-way message. A connection reuses one object for all frames, so copy it to keep it. */
export interface RequestHeader {
  command: number;
  /** 0 for no group. */
  groupId: number;
  /** 0 for a one-way message. */
  seq: number;
  /** A performance.now() time, or 0 for no deadline. */
  deadlineMs: number;
  frameBytes: number;
  extension: RequestExtension | null;
}

export function emptyHeader(): RequestHeader {
  return { command: 0, groupId: 0, seq: 0, deadlineMs: 0, frameBytes: 0, extension: null };
}
