import type { RequestExtension } from "./extension.ts";

/** What the frame of a request or one-way says besides its body. A connection has one for all its frames: copy what is kept. */
export interface RequestHeader {
  command: number;
  /** 0 for none. */
  groupId: number;
  /** 0 for a one-way. */
  seq: number;
  /** Of performance.now(); 0 for none. */
  deadlineMs: number;
  frameBytes: number;
  extension: RequestExtension | null;
}

export function emptyHeader(): RequestHeader {
  return { command: 0, groupId: 0, seq: 0, deadlineMs: 0, frameBytes: 0, extension: null };
}
